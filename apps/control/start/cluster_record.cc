// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/cluster_record.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <sstream>
#include <utility>

#include "apps/assembly/numbering.h"
#include "apps/control/code/frozen_marker.h"
#include "apps/control/records/record.h"
#include "core/kernel/program_lineage.h"
#include "core/text/text.h"
#include "oracle/hierarchy/hierarchy_route.h"

namespace parley {
namespace {

records::Record cluster_file(const FilePath& directory) {
  return {directory, records::Kind::Cluster};
}

std::string in_quotes(const std::string& text) {
  return '"' + text + '"';
}

/// The text in quotes at the start of `rest`, which is moved behind it.
std::optional<std::string> take_quoted(std::string_view& rest) {
  if (rest.empty() || rest.front() != '"') return std::nullopt;
  const std::size_t end = rest.find('"', 1);
  if (end == std::string_view::npos) return std::nullopt;
  std::string text{rest.substr(1, end - 1)};
  rest.remove_prefix(end + 1);
  return text;
}

bool skip(std::string_view& rest, std::string_view expected) {
  if (!rest.starts_with(expected)) return false;
  rest.remove_prefix(expected.size());
  return true;
}

std::optional<std::string> take_value(std::string_view& rest, std::string_view before) {
  return skip(rest, before) ? take_quoted(rest) : std::nullopt;
}

Error unfit(const FilePath& directory, const std::string& why) {
  return {ErrorCode::Configuration,
          directory.string() + ": " + why +
              ". The directory may hold the last copy of its data, so do not delete it. If the "
              "other nodes serve this node's objects, or if you mean to start a new cluster, point "
              "data_dir elsewhere or rename the directory: mv " +
              shell_word(directory.string()) + ' ' + shell_word(directory.string() + ".old")};
}

/// The data is this node's own, and may be the last copy.
Error edited(const FilePath& directory, const std::string& why) {
  return {ErrorCode::Configuration,
          directory.string() + ": " + why +
              ". Keep the directory: start the node with the previous file, and make the change "
              "with `parley apply`. If this node has never been ready, you may rename its "
              "directory instead, and start it again"};
}

/// What was written under another deployment can be carried over.
Error portable(const std::string& object, Error error) {
  const std::string words = ' ' + object + ' ' + object + ".state";
  error.message +=
      "\n"
      "To migrate the data, export it with the deployment file that wrote it, then import it with "
      "this one:\n"
      "  parley objects export OLD.toml" +
      words + "\n  parley objects import NEW.toml" + words;
  return error;
}

std::string in_words(const ClusterRecord::Written& object) {
  return object.type + " with backend " + object.backend + " and store " + object.store;
}

std::string another_program(const std::string& object, const ClusterRecord::Written& wanted,
                            const ClusterRecord::Written& written) {
  return "object " + object + ": expected data of its backend, " + wanted.backend +
         ", found data of " + written.backend +
         ". Only the source and the constants that wrote a log can read it, so restore them, or "
         "name that source in the new one with SUCCEEDS";
}

bool is_ado(const ClusterRecord::Written& object) {
  return object.type.find('@') != std::string::npos;
}

std::string another_ado(const std::string& object, const ClusterRecord::Written& wanted,
                        const ClusterRecord::Written& written) {
  return "object " + object + ": expected data of " + wanted.type + ", found data of the ADO " +
         written.type +
         ". Only the code and the constants that wrote a log can read it, so restore them and run "
         "`parley objects freeze` before you change them";
}

std::optional<std::uint16_t> take_number(std::string_view& rest, std::string_view before) {
  std::uint16_t number = 0;
  if (!skip(rest, before)) return std::nullopt;
  const auto [end, failure] = std::from_chars(rest.data(), rest.data() + rest.size(), number);
  if (failure != std::errc{}) return std::nullopt;
  rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
  return number;
}

/// Names have no spaces.
std::string joined(const Deployment& deployment, const std::vector<PrincipalId>& ids) {
  std::string names;
  for (const PrincipalId id : ids) {
    names.append(names.empty() ? "" : " ").append(base_name(deployment.principals[id.value].name));
  }
  return names;
}

/// Whether the first list is the second, or begins with it.
bool continues(const std::string& names, const std::string& earlier) {
  return (names + ' ').starts_with(earlier + ' ');
}

/// Whether the object's backend is the program that wrote its data, or succeeds that program.
bool reads_program(const ClusterRecord& wanted, const std::string& object,
                   const std::string& written) {
  // A record may have a program's digest without its constants.
  const auto matches = [&](const std::string& backend) { return continues(backend, written); };
  const auto earlier = wanted.earlier_backends.find(object);
  return written.starts_with("program ") && (matches(wanted.objects.at(object).backend) ||
                                             (earlier != wanted.earlier_backends.end() &&
                                              std::ranges::any_of(earlier->second, matches)));
}

std::string encode_stores(const std::map<std::string, std::string>& stores) {
  std::string words;
  for (const auto& [name, number] : stores) {
    words += (words.empty() ? "" : " ") + name + ' ' + number;
  }
  return words;
}

std::map<std::string, std::string> decode_stores(const std::string& words) {
  std::map<std::string, std::string> stores;
  std::istringstream in{words};
  for (std::string name, number; in >> name >> number;) stores[name] = number;
  return stores;
}

std::string encode_fingerprints(const std::set<std::string>& fingerprints) {
  std::string words;
  for (const std::string& one : fingerprints) words += (words.empty() ? "" : " ") + one;
  return words;
}

std::set<std::string> decode_fingerprints(const std::string& words) {
  std::istringstream in{words};
  return {std::istream_iterator<std::string>{in}, {}};
}

/// Whether the node has a secret that it had when the record was written. Without
/// secrets there is nothing that tells clusters of the same deployment apart.
bool same_secrets(const ClusterRecord& wanted, const ClusterRecord& found) {
  return found.fingerprints.empty() ||
         std::any_of(found.fingerprints.begin(), found.fingerprints.end(),
                     [&](const std::string& one) { return wanted.fingerprints.contains(one); });
}

/// Why the object's data means something else under the deployment; empty: it does not.
std::string misread_because(const ClusterRecord::Written& wanted,
                            const ClusterRecord::Written& written) {
  if (wanted.instance != written.instance) {
    return "expected object number " + std::to_string(wanted.instance) +
           " as in the deployment file, found number " + std::to_string(written.instance) +
           "; set instance = " + std::to_string(written.instance) + " in its table";
  }
  if (wanted.members == written.members) return {};
  return "expected initial members " + wanted.members + ", found " + written.members +
         "; restore the previous `members`, and change membership with `parley objects members`";
}

/// The object whose data the wanted one would find, because it has its number; null: none.
const std::string* predecessor_of(const std::string& name, const ClusterRecord::Written& wanted,
                                  const ClusterRecord& found) {
  if (found.objects.contains(name)) return nullptr;
  const auto same =
      std::find_if(found.objects.begin(), found.objects.end(),
                   [&](const auto& object) { return object.second.instance == wanted.instance; });
  return same == found.objects.end() ? nullptr : &same->first;
}

/// Whether a store's directory in it has something in it.
bool holds_data(const FilePath& directory) {
  return std::ranges::any_of(directory.readable_entries(), [](const FilePath& entry) {
    if (records::outlives_recovery(records::entry_name(entry))) return false;
    const auto inner = entry.entries();
    return !inner || !inner->empty();
  });
}

/// Whether the data is this node's, of this cluster, and names principals as the
/// deployment does.
Status check_owner(const FilePath& directory, const ClusterRecord& wanted,
                   const ClusterRecord& found) {
  if (found.deployment != wanted.deployment || found.node != wanted.node) {
    const std::string name = wanted.objects.empty() ? "NAME" : wanted.objects.begin()->first;
    return portable(
        name, unfit(directory, "expected data of node " + wanted.node + " of deployment '" +
                                   wanted.deployment + "', found node " + found.node + " of '" +
                                   found.deployment + "'"));
  }
  if (!same_secrets(wanted, found)) {
    Error error = unfit(directory,
                        "expected data written with one of this node's keys, found data of "
                        "another cluster whose deployment has the same name.\n"
                        "If the keys are the wrong ones, restore this cluster's keys.\n"
                        "Otherwise the data is the wrong one");
    error.message +=
        "\n"
        "If the data does belong to this cluster and all keys were replaced since the last start, "
        "remove the line 'fingerprints' from " +
        cluster_file(directory).path().string();
    return error;
  }
  if (continues(wanted.principals, found.principals)) return {};
  return edited(directory, "expected principals " + wanted.principals + ", found " +
                               found.principals +
                               "; keep the principals in their order and add new ones last");
}

void add_signatures(const Tables& tables, const InstanceRoute& route, PrincipalId self,
                    ClusterRecord& record) {
  const std::size_t types = route.layout == nullptr ? 0 : route.layout->records.size();
  for (const PrincipalId issuer : (route.hosts - PrincipalSet{self}).members()) {
    for (std::size_t type = 0; type < types; ++type) {
      const AuthenticationRoute* rule = tables.authentication(
          issuer, self, route.id, true, StatementType{static_cast<std::uint16_t>(type)});
      if (rule == nullptr) continue;
      record.signatures.insert(tables.mechanisms[rule->seals].name);
      for (const std::uint8_t accepted : rule->accepts) {
        record.accepted_signatures.insert(tables.mechanisms[accepted].name);
      }
    }
  }
}

/// Replicas that reject each other's stored proofs serve calls, but cannot replace their leader.
Status check_signatures(const FilePath& directory, const ClusterRecord& wanted,
                        const ClusterRecord& found) {
  const auto dropped = std::ranges::find_if(found.signatures, [&](const std::string& name) {
    return !wanted.accepted_signatures.contains(name);
  });
  if (wanted.signatures.empty() || dropped == found.signatures.end()) return {};
  return Error{
      ErrorCode::Configuration,
      directory.string() + ": the stored proofs are signed with '" + *dropped +
          "', which [[non_repudiation]] no longer accepts; keep it after the new mechanism, as in "
          "mechanisms = [\"" +
          *wanted.signatures.begin() + "\", \"" + *dropped + "\"]"};
}

struct ClusterTexts {
  std::optional<std::string> text;
  std::optional<std::string> spare;
};

ClusterTexts read_cluster_texts(const FilePath& directory) {
  const auto content_of = [](const FilePath& copy) {
    Result<std::string> text = copy.read();
    return text ? std::optional{std::move(*text)} : std::nullopt;
  };
  const std::vector<FilePath> copies = cluster_file(directory).copies();
  return {content_of(copies.front()), content_of(copies.back())};
}

/// A name that a new object has taken is cleaned only when the directory first learns of that. The
/// record of an instance's code stays as long as its log.
void drop_records_of_deleted(const FilePath& directory, const ClusterRecord& current) {
  if (current.deleted.empty()) return;
  const ClusterRecord before = read_cluster_record(directory).value_or(ClusterRecord{});
  std::set<std::string> keys;
  for (const InstanceId id : current.deleted) keys.insert(std::to_string(id.value));
  for (const auto& [name, log] : current.objects) {
    keys.erase(std::to_string(log.instance));
    const std::string base{base_name(name)};
    const auto earlier = before.objects.find(base);
    const bool is_news =
        earlier != before.objects.end() && earlier->second.instance == log.instance;
    if (base != name && (is_news || !current.objects.contains(base))) keys.insert(base);
  }
  for (const records::Record& record : records::records_in(directory)) {
    const std::string_view owner = record.row().key_name();
    if ((owner == "OBJECT" || owner == "INSTANCE") && keys.contains(record.key())) record.discard();
  }
}

/// A new instance may take the name of a deleted one whose data has yet to be erased. A log that
/// only another cluster's revision deleted gets its name back when the right one is restored.
void free_deleted_names(ClusterRecord& record, const std::vector<InstanceId>& deleted) {
  const auto before = std::exchange(record.objects, {});
  for (const auto& [name, object] : before) {
    const std::string base{base_name(name)};
    const bool is_deleted = std::ranges::count(deleted, InstanceId{object.instance}) > 0;
    const bool is_taken = base != name && (before.contains(base) || record.objects.contains(base));
    record.objects[is_deleted || is_taken ? base + '#' + std::to_string(object.instance) : base] =
        object;
  }
}

/// The wanted record with what the file's adds to it, or why the two do not go together.
Result<ClusterRecord> merged_record(const FilePath& directory, const ClusterRecord& wanted,
                                    const std::string& text) {
  auto found = decode_cluster_record(text);
  if (!found) return unfit(directory, "cluster.toml is damaged");
  if (Status ours = check_owner(directory, wanted, *found); !ours) return ours.error();
  ClusterRecord kept = wanted;
  kept.stores = found->stores;
  kept.guard_store = found->guard_store;
  free_deleted_names(*found, wanted.deleted);
  for (const auto& [name, object] : wanted.objects) {
    const std::string* before = predecessor_of(name, object, *found);
    if (before == nullptr) continue;
    return edited(directory, "object " + name +
                                 ": expected an unused object number, found the data of " +
                                 *before + " under number " + std::to_string(object.instance) +
                                 "; keep " + *before + " in its position and add new objects last");
  }
  for (auto [name, written] : found->objects) {
    const auto object = wanted.objects.find(name);
    kept.objects.emplace(name, written);
    if (object != wanted.objects.end() && reads_program(wanted, name, written.backend)) {
      written.backend = object->second.backend;
    }
    // Another version of an ADO may start from a frozen snapshot.
    if (object != wanted.objects.end() && is_ado(written) && is_ado(object->second) &&
        is_marked_frozen(directory, name)) {
      written.type = object->second.type;
    }
    if (object == wanted.objects.end() || object->second == written) continue;
    if (const std::string why = misread_because(object->second, written); !why.empty()) {
      return edited(directory, "object " + name + ": " + why);
    }
    if (object->second.backend.starts_with("program ") &&
        object->second.backend != written.backend) {
      return portable(name, edited(directory, another_program(name, object->second, written)));
    }
    if (object->second.type != written.type && is_ado(written)) {
      return portable(name, edited(directory, another_ado(name, object->second, written)));
    }
    return portable(name,
                    edited(directory, "object " + name + ": expected " + in_words(object->second) +
                                          ", found " + in_words(written)));
  }
  if (Status valid = check_signatures(directory, wanted, *found); !valid) return valid.error();
  return kept;
}

struct AcceptedRecord {
  Result<ClusterRecord> record;
  bool is_of_spare = false;
};

/// The spare copy takes the place of a file that is missing or does not fit.
AcceptedRecord accepted_record(const FilePath& directory, const ClusterRecord& wanted,
                               const ClusterTexts& found) {
  const auto& [text, spare] = found;
  Result<ClusterRecord> first = wanted;
  if (text) first = merged_record(directory, wanted, *text);
  if (spare && spare != text && (!text || !first)) {
    Result<ClusterRecord> second = merged_record(directory, wanted, *spare);
    if (second || (!text && holds_data(directory))) return {std::move(second), true};
  }
  if (text || !holds_data(directory)) return {std::move(first)};
  return {
      unfit(directory, "the directory holds data, but no cluster.toml that identifies its owner")};
}

}  // namespace

/// A source may move to another folder, or be compiled, without changing what its log means.
std::string backend_identity(const ObjectEntry& object) {
  if (!object.program_digest.empty()) return "program " + object.program_digest;
  const std::string& name = object.backend.name;
  return name.ends_with(".mommie") ? file_stem(name) : name;
}

ClusterRecord cluster_record(const Tables& tables, PrincipalId self,
                             std::set<std::string> fingerprints) {
  const std::string node{base_name(tables.deployment.principals[self.value].name)};
  ClusterRecord record{.deployment = tables.deployment.name,
                       .node = node,
                       .principals = {},
                       .fingerprints = std::move(fingerprints),
                       .stores = {},
                       .objects = {},
                       .deleted = tables.deployment.deleted};
  if (tables.deployment.revision == 0 && !is_numbered_by_position(tables.deployment)) {
    for (const InstanceRoute& route : tables.instances)
      record.numbers[route.name] = std::to_string(route.id.value);
  }
  for (const PrincipalEntry& principal : tables.deployment.principals) {
    record.principals.append(record.principals.empty() ? "" : " ")
        .append(base_name(principal.name));
  }
  for (const ObjectEntry& object : tables.deployment.objects) {
    if (!object.hosts().contains(self)) continue;
    record.objects[object.storage_name()] = {
        .instance = object.instance.value,
        .members = joined(tables.deployment, object.membership.order),
        .type = object.object.name,
        .backend = backend_identity(object),
        .store = object.store.name};
    if (object.lineage != nullptr) {
      for (const ProgramLineage::Earlier& program : object.lineage->earlier) {
        record.earlier_backends[object.storage_name()].push_back("program " + program.digest);
      }
    }
    if (object.is_byzantine() && !object.clients.contains(self)) {
      add_signatures(tables, *tables.instance(object.instance), self, record);
    }
  }
  for (const ProgramEntry& program : tables.deployment.programs) {
    const InstanceRoute& route = *tables.instance(program.instance);
    if (!route.hosts.contains(self) || route.store.name.empty()) continue;
    record.objects[route.name] = {
        .instance = route.id.value,
        // Who is in a hierarchy its Oracle knows.
        .members = has_open_membership(tables, route)
                       ? ""
                       : joined(tables.deployment, route.membership->order),
        .type = "program",
        .backend = file_stem(program.program.name),
        .store = route.store.name};
  }
  return record;
}

std::string encode_cluster_record(const ClusterRecord& record) {
  std::ostringstream out;
  out << "# Written by parley: whose data this directory holds. Do not edit.\n"
      << "deployment = " << in_quotes(record.deployment) << "\nnode = " << in_quotes(record.node)
      << "\nprincipals = " << in_quotes(record.principals)
      << "\nfingerprints = " << in_quotes(encode_fingerprints(record.fingerprints))
      << "\nstores = " << in_quotes(encode_stores(record.stores));
  if (!record.signatures.empty()) {
    out << "\nsignatures = " << in_quotes(encode_fingerprints(record.signatures));
  }
  if (!record.numbers.empty()) out << "\nnumbers = " << in_quotes(encode_stores(record.numbers));
  if (!record.guard_store.empty()) out << "\nguard_store = " << in_quotes(record.guard_store);
  out << "\n[objects]\n";
  for (const auto& [name, object] : record.objects) {
    out << in_quotes(name) << " = { instance = " << object.instance
        << ", members = " << in_quotes(object.members) << ", type = " << in_quotes(object.type)
        << ", backend = " << in_quotes(object.backend) << ", store = " << in_quotes(object.store)
        << " }\n";
  }
  return out.str();
}

std::optional<ClusterRecord> decode_cluster_record(std::string_view text) {
  const std::size_t comment_end = text.find('\n');
  if (!text.starts_with('#') || comment_end == std::string_view::npos) return std::nullopt;
  text.remove_prefix(comment_end + 1);
  const auto deployment = take_value(text, "deployment = ");
  const auto node = take_value(text, "\nnode = ");
  const auto principals = take_value(text, "\nprincipals = ");
  // Records of older versions, and those that an operator was told to edit, lack them.
  const auto fingerprints = take_value(text, "\nfingerprints = ");
  const auto stores = take_value(text, "\nstores = ");
  const auto signatures = take_value(text, "\nsignatures = ");
  const auto numbers = take_value(text, "\nnumbers = ");
  const auto guard_store = take_value(text, "\nguard_store = ");
  if (!deployment || !node || !principals || !skip(text, "\n[objects]\n")) return std::nullopt;
  ClusterRecord record{.deployment = *deployment,
                       .node = *node,
                       .principals = *principals,
                       .fingerprints = decode_fingerprints(fingerprints.value_or("")),
                       .stores = decode_stores(stores.value_or("")),
                       .objects = {},
                       .signatures = decode_fingerprints(signatures.value_or("")),
                       .numbers = decode_stores(numbers.value_or("")),
                       .guard_store = guard_store.value_or("")};
  while (!text.empty()) {
    const auto name = take_quoted(text);
    const auto instance = take_number(text, " = { instance = ");
    const auto members = take_value(text, ", members = ");
    const auto type = take_value(text, ", type = ");
    const auto backend = take_value(text, ", backend = ");
    const auto store = take_value(text, ", store = ");
    const bool whole = name && instance && members && type && backend && store;
    if (!whole || !skip(text, " }\n")) return std::nullopt;
    record.objects[*name] = {*instance, *members, *type, *backend, *store};
  }
  return record;
}

Status write_cluster_record(const FilePath& directory, const ClusterRecord& record) {
  return cluster_file(directory).write(view_of(encode_cluster_record(record)));
}

std::optional<ClusterRecord> read_cluster_record(const FilePath& directory) {
  const records::Read<std::string> found = cluster_file(directory).read();
  const std::string* const text = std::get_if<std::string>(&found);
  return text == nullptr ? std::nullopt : decode_cluster_record(*text);
}

std::optional<ClusterRecord> read_intact_record(const FilePath& directory) {
  const auto [text, spare] = read_cluster_texts(directory);
  const std::optional<ClusterRecord> first = decode_cluster_record(text.value_or(""));
  const std::optional<ClusterRecord> second = decode_cluster_record(spare.value_or(""));
  if (first && second && first != second) return std::nullopt;
  return first ? first : second;
}

std::vector<ClusterRecord> local_records(const FilePath& data_dir, const Deployment& deployment) {
  std::vector<ClusterRecord> found;
  for (const PrincipalEntry& node : deployment.principals) {
    const auto [text, spare] = read_cluster_texts(data_dir / node.name);
    for (const std::optional<std::string>& copy : {text, spare}) {
      std::optional<ClusterRecord> record = decode_cluster_record(copy.value_or(""));
      if (!record || record->deployment != deployment.name) continue;
      found.push_back(*std::move(record));
      break;
    }
  }
  return found;
}

Numbering recorded_numbering(const FilePath& data_dir, const Deployment& deployment) {
  Numbering found;
  const auto add = [&](const std::string& name, std::uint16_t number) {
    if (number > 0 && number <= instance_number_max)
      found.instances.emplace(name, InstanceId{number});
  };
  for (const ClusterRecord& record : local_records(data_dir, deployment)) {
    for (const auto& [name, object] : record.objects) add(name, object.instance);
    for (const auto& [name, text] : record.numbers) {
      std::string_view digits = text;
      add(name, take_number(digits, "").value_or(0));
    }
  }
  return found;
}

Status check_directory(const FilePath& directory, const ClusterRecord& wanted) {
  const Result<ClusterRecord> kept =
      accepted_record(directory, wanted, read_cluster_texts(directory)).record;
  return kept ? Status{} : kept.error();
}

Result<ClusterRecord> claim_directory(const FilePath& directory, const ClusterRecord& wanted,
                                      const Warn& warn) {
  const ClusterTexts found = read_cluster_texts(directory);
  const auto& [text, spare] = found;
  const auto [kept, is_of_spare] = accepted_record(directory, wanted, found);
  if (!kept) return kept;
  drop_records_of_deleted(directory, *kept);
  if (text == spare && text == encode_cluster_record(*kept)) return kept;
  if (Status written = write_cluster_record(directory, *kept); !written) return written.error();
  if (text != spare) {
    warn(cluster_file(directory).copies().at(is_of_spare || !text ? 0 : 1).string() +
         " was damaged, missing or out of date; the node has written the record again");
  }
  return kept;
}

}  // namespace parley
