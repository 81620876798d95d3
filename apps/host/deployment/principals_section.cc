// SPDX-License-Identifier: Apache-2.0
//
// [principals] and [groups]: who there is.
#include <algorithm>
#include <functional>
#include <map>

#include "apps/assembly/numbering.h"
#include "apps/host/deployment/address.h"
#include "apps/host/deployment/address_book.h"
#include "apps/host/deployment/reading.h"
#include "apps/service/frontend/frontend_settings.h"
#include "apps/text/suggestion.h"
#include "core/base/limits.h"

namespace parley {
namespace {

void check_advertised_address(Reading& reading, const PrincipalEntry& principal,
                              const TomlEntry* entry) {
  if (entry == nullptr || !has_wildcard_host(principal.address)) return;
  const std::string port = port_suffix(principal.address);
  reading.diagnostics
      .warning(codes::wildcard_address, entry->value.span,
               principal.name + ".address: nodes on other machines cannot connect to " +
                   principal.address)
      .suggest("address = \"HOST" + port + "\", listen = \"" + principal.address + '"');
}

/// The number that the name already has, or else the next one.
PrincipalId place_of_principal(Reading& reading, const std::string& name) {
  if (const Numbering* const known = reading.options.numbering) {
    const auto found = std::find(known->principals.rbegin(), known->principals.rend(), name);
    if (found != known->principals.rend())
      return PrincipalId{static_cast<std::uint32_t>(known->principals.rend() - found - 1)};
  }
  reading.deployment.principals.emplace_back();
  return PrincipalId{static_cast<std::uint32_t>(reading.deployment.principals.size() - 1)};
}

/// "host:port", or for a client port also "unix:PATH". Empty after an error.
std::string decode_port_address(Reading& reading, const std::string& key, const TomlValue& value,
                                bool may_be_unix) {
  if (may_be_unix && value.kind == TomlValue::Kind::String && is_unix_address(value.text)) {
    TomlValue path = value;
    path.text.erase(0, unix_address_prefix.size());
    const parley_field field{key.c_str(), core_schema::type_path, 0, "", 0, 0, ""};
    const std::optional<ConfigValue> decoded = decode_field(reading, field, path);
    if (!decoded) return "";
    // A socket address has 107 bytes, and a long folder is replaced by its descriptor in /proc.
    constexpr std::size_t socket_name_max = 80;
    const std::string& file = std::get<std::string>(*decoded);
    const std::size_t name_size = file.size() - (file.rfind('/') + 1);
    if (name_size > 0 && name_size <= socket_name_max)
      return std::string{unix_address_prefix} + file;
    reading.diagnostics.error(codes::bad_address, value.span,
                              key + ": expected a socket whose file name has 1 to " +
                                  std::to_string(socket_name_max) + " bytes, found " +
                                  std::to_string(name_size));
    return "";
  }
  const parley_field field{key.c_str(), core_schema::type_address, 0, "", 0, 0, ""};
  const std::optional<ConfigValue> decoded = decode_field(reading, field, value);
  return decoded ? std::get<std::string>(*decoded) : "";
}

/// Returns the address for other nodes, and notes those of client ports.
std::string read_listen(TableReader& table, PrincipalId node) {
  Reading& reading = table.reading();
  const TomlEntry* const listen = table.entry("listen");
  if (listen == nullptr || listen->value.kind != TomlValue::Kind::Table)
    return table.text("listen");
  table.record("listen", listen);
  std::string link;
  for (const TomlEntry& each : listen->value.entries) {
    const bool is_link = each.key == link_port_name;
    std::string address = decode_port_address(reading, "listen." + each.key, each.value, !is_link);
    if (is_link) {
      link = std::move(address);
    } else if (!address.empty()) {
      reading.port_addresses.push_back({each.key, node, address, each.value.span, false});
    }
  }
  return link;
}

void read_announce(TableReader& table, PrincipalId node) {
  Reading& reading = table.reading();
  const TomlEntry* const announce = table.entry("announce");
  if (announce == nullptr) return;
  table.record("announce", announce);
  if (announce->value.kind != TomlValue::Kind::Table) {
    report_type(reading, "announce", "a table of addresses by port", announce->value)
        .suggest("announce = { resp = \"HOST:PORT\" }");
    return;
  }
  for (const TomlEntry& each : announce->value.entries) {
    const std::string key = "announce." + each.key;
    const std::string address = decode_port_address(reading, key, each.value, false);
    if (address.empty()) continue;
    if (has_wildcard_host(address)) {
      reading.diagnostics
          .error(codes::bad_address, each.value.span,
                 key + ": clients cannot connect to " + address)
          .suggest("give the host and the port that clients use");
    }
    reading.port_addresses.push_back({each.key, node, address, each.value.span, true});
  }
}

void read_principal(Reading& reading, const TomlEntry& entry, AddressBook& addresses) {
  const std::string title = "principal '" + entry.key + '\'';
  check_name(reading, "principal", entry.key, entry.key_span);
  if (entry.value.kind != TomlValue::Kind::Table) {
    report_type(reading, title, "a table", entry.value)
        .suggest(entry.key + " = { address = \"127.0.0.1:7101\" }");
    reading.rules_doubtful = true;
    return;
  }
  const PrincipalId id = place_of_principal(reading, entry.key);
  reading.names.add(entry.key, {{id}, entry.key_span, false});
  TableReader reader{reading, entry.value,    "principals." + entry.key,
                     title,   entry.key_span, core_schema::table("principals").fields};
  PrincipalEntry principal{.name = entry.key,
                           .address = reader.text("address"),
                           .metrics = reader.text("metrics"),
                           .resp = reader.text("resp"),
                           .listen = read_listen(reader, id)};
  read_announce(reader, id);
  check_advertised_address(reading, principal, reader.entry("address"));
  addresses.add(principal, id, reader);
  reader.finish();
  reading.deployment.principals[id.value] = std::move(principal);
}

/// Groups may name groups, in any order.
class GroupResolver {
 public:
  GroupResolver(Reading& reading, const TomlValue& table) : reading_(reading), table_(table) {
    for (const TomlEntry& entry : table_.entries) entries_.emplace(entry.key, &entry);
  }

  void resolve_all() {
    for (const TomlEntry& entry : table_.entries) {
      check_name(reading_, "group", entry.key, entry.key_span);
      const Names::Known* taken = reading_.names.find(entry.key);
      if (taken != nullptr && !taken->group) {
        reading_.diagnostics
            .error(codes::name_taken, entry.key_span,
                   "group '" + entry.key + "' has the name of a principal")
            .relate(taken->place, "the principal");
        continue;
      }
      reading_.values.push_back(
          {"groups." + entry.key, toml_text(entry.value), entry.key_span.begin.line});
      resolve_group(entry);
    }
  }

 private:
  /// Depth is bounded by the number of groups on the path; a cycle ends it.
  void resolve_group(const TomlEntry& entry) {
    if (reading_.names.find(entry.key) != nullptr) return;
    if (path_.size() == group_depth_max) {
      reading_.diagnostics.error(
          codes::too_many, entry.key_span,
          "expected groups nested at most " + std::to_string(group_depth_max) + " deep");
      reading_.rules_doubtful = true;
      reading_.names.add(entry.key, {{}, entry.key_span, true});
      return;
    }
    path_.push_back(&entry);
    for (const TomlValue* item : items_of(entry.value)) {
      if (item->kind != TomlValue::Kind::String) continue;  // Reported by resolve_list.
      const auto named = entries_.find(item->text);
      if (named == entries_.end() || !is_group(*named->second)) continue;
      const TomlEntry* inner = named->second;
      if (std::find(path_.begin(), path_.end(), inner) != path_.end()) {
        report_cycle(*inner, item->span);
      } else {
        resolve_group(*inner);
      }
    }
    path_.pop_back();
    std::vector<PrincipalId> members =
        resolve_list(reading_, "group '" + entry.key + '\'', entry.value);
    reading_.names.add(entry.key, {std::move(members), entry.key_span, true});
    reading_.deployment.groups[entry.key] = set_of(reading_.names.find(entry.key)->members);
  }

  bool is_group(const TomlEntry& entry) const {
    const Names::Known* known = reading_.names.find(entry.key);
    return known == nullptr || known->group;
  }

  static std::vector<const TomlValue*> items_of(const TomlValue& value) {
    std::vector<const TomlValue*> items;
    if (value.kind == TomlValue::Kind::String) items.push_back(&value);
    for (const TomlValue& item : value.items) items.push_back(&item);
    return items;
  }

  void report_cycle(const TomlEntry& inner, SourceSpan span) {
    std::string circle;
    const auto from = std::find(path_.begin(), path_.end(), &inner);
    for (auto at = from; at != path_.end(); ++at) circle += (*at)->key + " -> ";
    reading_.diagnostics
        .error(codes::group_cycle, span, "a group contains itself: " + circle + inner.key)
        .relate(inner.key_span, "the cycle starts here");
    reading_.rules_doubtful = true;
    // Its members are not known; without this its name would seem unknown as well.
    reading_.names.add(inner.key, {{}, inner.key_span, true});
  }

  static constexpr std::size_t group_depth_max = 64;

  Reading& reading_;
  const TomlValue& table_;
  std::map<std::string_view, const TomlEntry*> entries_;
  std::vector<const TomlEntry*> path_;
};

}  // namespace

void read_principals(Reading& reading, TableReader& root) {
  const TomlEntry* entry = root.entry("principals");
  if (entry == nullptr) return;  // Reported by the root.
  if (entry->value.kind != TomlValue::Kind::Table) {
    report_type(reading, "[principals]", "a table", entry->value);
    reading.rules_doubtful = true;
    return;
  }
  const auto& entries = entry->value.entries;
  if (entries.empty()) {
    reading.diagnostics
        .error(codes::empty_list, entry->key_span, "[principals] is empty: expected at least one")
        .suggest("r1 = { address = \"127.0.0.1:7101\" }");
    reading.rules_doubtful = true;
  }
  if (entries.size() > limits::principals_count_max) {
    reading.diagnostics.error(codes::too_many, entry->key_span,
                              "expected at most " + std::to_string(limits::principals_count_max) +
                                  " principals, found " + std::to_string(entries.size()));
    reading.rules_doubtful = true;
    return;
  }
  if (const Numbering* const known = reading.options.numbering) {
    for (std::size_t i = 0; i < known->principals.size(); ++i) {
      PrincipalEntry& unlisted = reading.deployment.principals.emplace_back();
      unlisted.name = std::string{base_name(known->principals[i])} + '#' + std::to_string(i);
      unlisted.removed = true;
    }
  }
  AddressBook addresses{reading};
  for (const TomlEntry& principal : entries) read_principal(reading, principal, addresses);
}

void read_groups(Reading& reading, TableReader& root) {
  const TomlEntry* entry = root.entry("groups");
  if (entry == nullptr) return;
  if (entry->value.kind != TomlValue::Kind::Table) {
    report_type(reading, "[groups]", "a table", entry->value);
    reading.rules_doubtful = true;
    return;
  }
  GroupResolver{reading, entry->value}.resolve_all();
}

bool valid_name(std::string_view name) {
  const auto letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  };
  return !name.empty() && name.size() <= 63 && name.front() != '-' &&
         std::all_of(name.begin(), name.end(), [&](char c) { return letter(c) || c == '-'; });
}

void check_name(Reading& reading, std::string_view what, std::string_view name, SourceSpan span) {
  if (valid_name(name)) return;
  reading.diagnostics
      .error(
          codes::bad_name, span,
          std::string{what} + ": expected a name, found '" + std::string{name.substr(0, 80)} + '\'')
      .suggest("a name has at most 63 letters, digits, '_' and '-'");
}

std::optional<std::vector<PrincipalId>> resolve(Reading& reading, const std::string& name,
                                                SourceSpan span) {
  if (name == "*") return current_principals(reading.deployment);
  if (const Names::Known* known = reading.names.find(name)) return known->members;
  reading.unknown_names[name].push_back(span);
  reading.rules_doubtful = true;
  return std::nullopt;
}

std::vector<PrincipalId> resolve_list(Reading& reading, std::string_view what,
                                      const TomlValue& value) {
  std::vector<const TomlValue*> items;
  if (value.kind == TomlValue::Kind::Array) {
    for (const TomlValue& item : value.items) items.push_back(&item);
  } else {
    items.push_back(&value);
  }
  if (items.empty()) {
    reading.diagnostics.error(codes::empty_list, value.span,
                              std::string{what} + ": expected at least one name, found none");
    reading.rules_doubtful = true;
  }
  std::vector<PrincipalId> members;
  PrincipalSet seen;
  std::map<std::string_view, SourceSpan> named;
  for (const TomlValue* item : items) {
    if (item->kind != TomlValue::Kind::String) {
      report_type(reading, what, "the name of a principal or group", *item);
      reading.rules_doubtful = true;
      continue;
    }
    // Groups may overlap; the same name again is a slip, and one member less than it looks.
    if (const auto [first, is_new] = named.try_emplace(item->text, item->span); !is_new) {
      reading.diagnostics
          .error(codes::name_repeated, item->span,
                 std::string{what} + ": '" + item->text.substr(0, 80) + "' is listed twice")
          .relate(first->second, "the first");
      continue;
    }
    for (const PrincipalId id :
         resolve(reading, item->text, item->span).value_or(std::vector<PrincipalId>{})) {
      if (seen.insert(id)) members.push_back(id);
    }
  }
  return members;
}

std::vector<PrincipalId> current_principals(const Deployment& deployment) {
  std::vector<PrincipalId> found;
  for (std::uint32_t id = 0; id < deployment.principals.size(); ++id) {
    if (!deployment.principals[id].removed) found.emplace_back(id);
  }
  return found;
}

PrincipalSet set_of(std::span<const PrincipalId> members) {
  PrincipalSet set;
  for (const PrincipalId member : members) set.insert(member);
  return set;
}

void report_unknown_names(Reading& reading) {
  const std::vector<std::string> known = reading.names.all();
  for (auto& [name, places] : reading.unknown_names) {
    // [oracle] may be read more than once.
    places.erase(std::unique(places.begin(), places.end()), places.end());
    Diagnostic& error =
        reading.diagnostics.error(codes::unknown_name, places.front(),
                                  "no principal or group is named '" + name.substr(0, 80) + '\'');
    constexpr std::size_t related_max = 3;
    for (std::size_t i = 1; i < places.size() && i <= related_max; ++i) {
      error.relate(places[i], "also here");
    }
    error.suggest(did_you_mean(name, known));
    if (!known.empty()) error.note("known: " + listed(known));
  }
}

}  // namespace parley
