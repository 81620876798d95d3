// SPDX-License-Identifier: Apache-2.0
//
// [[object]]: what is replicated, by whom, on what.
#include <algorithm>
#include <map>

#include "apps/assembly/numbering.h"
#include "apps/host/deployment/reading.h"
#include "apps/host/languages/languages.h"
#include "apps/text/units.h"
#include "core/api/call.h"
#include "core/api/configuration.h"
#include "core/api/presence.h"
#include "core/base/limits.h"

namespace parley {
namespace {

class ObjectsSection {
 public:
  explicit ObjectsSection(Reading& reading) : reading_(reading) {}

  void read(TableReader& table) {
    ObjectEntry object{.line = reading_.line_of(table.place())};
    object.name = table.text("name");
    claim_instance_name(table);
    object.instance = read_instance_number(table, object.name);
    // All three are read, so that one's errors do not hide another's.
    const TomlEntry* type = table.entry("type");
    const bool has_object = type != nullptr && names_ado(reading_, type->value)
                                ? need_languages(reading_, type->value.span) &&
                                      reading_.languages->read_ado_type(table, object)
                                : read_plugin_key(table, "type", object.object);
    const bool has_store = read_plugin_key(table, "store", object.store);
    read_members(table, object);
    const bool has_backend = read_backend(table, object);
    const std::string master = table.text("configuration");
    if (const std::int64_t quota = table.integer("memory_quota"); quota > 0)
      reading_.object_quotas[object.name] = static_cast<std::uint64_t>(quota);
    if (!has_object || !has_backend || !has_store) {
      if (reading_.options.observes) without_code_.push_back(std::move(object));
      return;
    }
    if (const TomlEntry* entry = table.entry("configuration");
        entry != nullptr && !object.is_byzantine()) {
      masters_.try_emplace(reading_.deployment.objects.size(), Named{master, entry->value.span});
    }
    places_.push_back(table.place());
    entries_.push_back({*table.entry("backend"), *table.entry("store")});
    const TomlEntry* members = table.entry("members");
    reading_.object_places.push_back(members == nullptr ? table.place() : members->value.span);
    reading_.deployment.objects.push_back(std::move(object));
  }

  /// Effect: what objects need of each other and of their backends is there, or said.
  void finish(TableReader& root) {
    supply_oracle(root);
    supply_master();
    for (const auto& [position, named] : masters_) wire_master(position, named);
    for (std::size_t i = 0; i < reading_.deployment.objects.size(); ++i) check_needs(i);
    std::ranges::move(without_code_, std::back_inserter(reading_.deployment.objects));
  }

 private:
  struct Named {
    std::string name;
    SourceSpan place;
  };
  struct Entries {
    TomlEntry backend;
    TomlEntry store;
  };

  void read_members(TableReader& table, ObjectEntry& object) {
    Membership& membership = object.membership;
    membership.epoch = Epoch{1};
    if (const TomlEntry* entry = table.entry("members")) {
      table.record("members", entry);
      membership.order = resolve_list(reading_, "members", entry->value);
      membership.members = set_of(membership.order);
    }
    membership.learners = read_others(table, "learners", membership.members, "a learner");
    object.standby =
        read_others(table, "standby", membership.members | membership.learners, "a standby");
    object.clients = read_others(table, "clients", {}, "a client");
    // Such a standby may not take calls, so it hosts nothing until a handover makes it a member.
    if (object.is_byzantine()) object.standby.clear();
    override_members(object);
  }

  void override_members(ObjectEntry& object) const {
    const Numbering* const numbering = reading_.options.numbering;
    if (numbering == nullptr || !numbering->members.contains(object.name)) return;
    const PrincipalSet hosts = object.hosts();
    Membership& membership = object.membership;
    membership.order = numbering->members.at(object.name);
    membership.members = set_of(membership.order);
    membership.learners -= membership.members;
    if (!object.is_byzantine()) object.standby = hosts - membership.members - membership.learners;
  }

  /// One that is a program has constants, of which it may assume something.
  bool read_backend(TableReader& table, ObjectEntry& object) {
    const TomlEntry* entry = table.entry("backend");
    std::optional<std::uint64_t> guarantees;
    if (entry != nullptr && names_backend_program(reading_, entry->value)) {
      if (!need_languages(reading_, entry->value.span)) return false;
      guarantees = reading_.languages->read_backend(table, object);
    } else if (read_plugin_key(table, "backend", object.backend)) {
      guarantees = reading_.plugins.find(PARLEY_KIND_BACKEND, object.backend.name)->guarantees;
    }
    if (!guarantees) return false;
    check_byzantine_keys(table, object, (*guarantees & PARLEY_GUARANTEE_BYZANTINE) != 0);
    return true;
  }

  /// An optional list, none of whom may be among those listed before.
  PrincipalSet read_others(TableReader& table, std::string_view key, const PrincipalSet& before,
                           std::string_view what) {
    const TomlEntry* entry = table.entry(key);
    table.record(key, entry);
    if (entry == nullptr) return {};
    const TomlValue& value = entry->value;
    // "No learners" may be said.
    if (value.kind == TomlValue::Kind::Array && value.items.empty()) return {};
    const PrincipalSet others = set_of(resolve_list(reading_, key, value));
    const PrincipalSet both = others & before;
    if (!both.empty()) {
      reading_.diagnostics.error(
          codes::listed_twice, value.span,
          "principal '" + reading_.deployment.principals[both.members().front().value].name +
              "' is both a member and " + std::string{what});
    }
    return others;
  }

  bool has(parley_kind kind, const PluginUse& use, parley_guarantee guarantee) const {
    const PluginSchema* schema = reading_.plugins.find(kind, use.name);
    return schema != nullptr && schema->has(guarantee);
  }

  /// Whether something has the name, right or faulty.
  bool is_claimed(std::string_view name) const {
    const auto& names = reading_.instances;
    return std::find(names.begin(), names.end(), name) != names.end();
  }

  std::vector<std::size_t> without_master() const {
    std::vector<std::size_t> without;
    for (std::size_t i = 0; i < places_.size(); ++i) {
      if (needs_master(i) && !masters_.contains(i)) without.push_back(i);
    }
    return without;
  }

  /// Effect: objects that need a configuration master and name none share one that
  /// is added as if the file had it, at the line of the first one's backend. So a
  /// backend is changed in one line.
  void supply_master() {
    const std::vector<std::size_t> without = without_master();
    if (without.empty()) return;
    if (is_claimed(oracle_name) && !has_oracle_) return report_without_master(without);
    if (!has_oracle_ && !add_object(master_table(without))) return;  // Why not is said.
    for (const std::size_t each : without) {
      masters_.emplace(each, Named{std::string{oracle_name}, places_[each]});
    }
  }

  /// Effect: reads a table that is not in the file as if it were its last [[object]].
  bool add_object(const TomlValue& table) {
    TableReader reader{reading_,     table,      "object[" + std::to_string(places_.size()) + ']',
                       "[[object]]", table.span, core_schema::table("object").fields};
    const std::size_t before = places_.size();
    read(reader);
    reader.finish();
    return places_.size() > before;
  }

  /// Effect: [oracle] becomes an object that everybody hosts. It is there without being named
  /// where programs run on a hierarchy, for somebody has to say who is in it.
  void supply_oracle(TableReader& root) {
    const TomlEntry* given = root.entry("oracle");
    const TomlEntry* detector = nullptr;
    TomlValue table{.kind = TomlValue::Kind::Table};
    if (given != nullptr) table.span = given->key_span;
    read_table(reading_, root, "oracle", [&](TableReader& keys) {
      reading_.static_members = keys.boolean("static");
      if (reading_.static_members) refuse_keys_beside_static(given->value);
      detector = keys.entry("detector");
      for (const char* key : {"members", "backend", "store", "configuration"}) {
        const TomlEntry* entry = keys.entry(key);
        keys.record(key, entry);
        if (entry != nullptr) table.entries.push_back(*entry);
      }
      reading_.domain = static_cast<std::size_t>(keys.integer("domain"));
      table.entries.push_back({"type", table.span, oracle_type(keys)});
    });
    const SourceSpan program = first_on_topology(root);
    has_hierarchy_ = program != SourceSpan{};
    const bool is_wanted = given != nullptr || program != SourceSpan{};
    if (reading_.static_members || !is_wanted || current_principals(reading_.deployment).empty())
      return;
    if (given == nullptr && is_claimed(oracle_name)) return report_hidden_oracle(program);
    if (given == nullptr) table.span = program;
    const bool names_members = table.find("members") != nullptr;
    complete_oracle(table);
    has_oracle_ = add_object(table);
    if (has_oracle_) reading_.deployment.objects.back().has_implied_standbys = true;
    if (has_oracle_) reading_.deployment.objects.back().has_implied_members = !names_members;
    if (has_oracle_ && detector != nullptr) check_lease(detector->value.span);
    if (has_oracle_ && reading_.domain > 0) add_domain_oracles(table);
  }

  void refuse_keys_beside_static(const TomlValue& oracle) {
    for (const TomlEntry& entry : oracle.entries) {
      if (entry.key == "static") continue;
      reading_.diagnostics
          .error(codes::contradiction, entry.key_span,
                 "[oracle] has '" + entry.key + "', but 'static' disables the Oracle")
          .suggest("remove one of the two keys");
    }
  }

  void report_hidden_oracle(SourceSpan program) {
    reading_.diagnostics
        .error(codes::name_taken, program,
               "this program needs an Oracle, but another object already has the name 'oracle'")
        .suggest(
            "if that object is of type 'oracle', remove it: one Oracle serves both objects and "
            "programs");
  }

  /// A component asks its Oracle a few times in a lease, and its clock are the heartbeats.
  /// Precondition: the Oracle was added last.
  void check_lease(SourceSpan place) {
    constexpr std::int64_t beats_min = 3;
    const auto& values = reading_.deployment.objects.back().object.config.values();
    const auto lease = values.find("lease");
    const auto heartbeat = values.find("heartbeat");
    if (lease == values.end() || heartbeat == values.end()) return;  // One is wrong by itself.
    const Duration least = beats_min * std::get<Duration>(heartbeat->second);
    if (std::get<Duration>(lease->second) >= least) return;
    reading_.diagnostics
        .error(codes::out_of_range, place,
               "lease: expected at least three heartbeats, which is " + duration_text(least) +
                   ", found " + duration_text(std::get<Duration>(lease->second)))
        .label("components would be paused most of the time");
  }

  /// The plugin and its own keys, as [oracle] has them.
  TomlValue oracle_type(TableReader& keys) {
    TomlValue type{.kind = TomlValue::Kind::Table, .span = keys.place()};
    const TomlValue name{.kind = TomlValue::Kind::String, .span = keys.place(), .text = "oracle"};
    type.entries.push_back({"use", keys.place(), name});
    if (const TomlEntry* domain = keys.entry("domain")) type.entries.push_back(*domain);
    const TomlEntry* detector = keys.entry("detector");
    if (detector == nullptr) return type;
    if (detector->value.kind != TomlValue::Kind::Table) {
      report_type(reading_, "detector", "a table", detector->value)
          .suggest("detector = { heartbeat = \"200ms\" }");
      return type;
    }
    const std::vector<TomlEntry>& own = detector->value.entries;
    type.entries.insert(type.entries.end(), own.begin(), own.end());
    return type;
  }

  /// Effect: every domain with a node has an Oracle, on its first three principals.
  void add_domain_oracles(const TomlValue& above) {
    constexpr std::size_t replicas = 3;
    const auto& principals = reading_.deployment.principals;
    const auto text = [&](std::string words) {
      return TomlValue{
          .kind = TomlValue::Kind::String, .span = above.span, .text = std::move(words)};
    };
    for (std::size_t first = 0; first < principals.size(); first += reading_.domain) {
      TomlValue table = above;
      std::erase_if(table.entries, [](const TomlEntry& entry) {
        return entry.key != "type" && entry.key != "backend" && entry.key != "store";
      });
      TomlValue members{.kind = TomlValue::Kind::Array, .span = above.span};
      TomlValue standby = members;
      const std::size_t end = std::min(first + reading_.domain, principals.size());
      for (std::size_t i = first; i < end; ++i) {
        if (principals[i].removed) continue;
        (members.items.size() < replicas ? members : standby)
            .items.push_back(text(principals[i].name));
      }
      if (members.items.empty()) continue;  // All nodes of the domain have been removed.
      const std::string name =
          std::string{oracle_name} + '_' + std::to_string(first / reading_.domain + 1);
      table.entries.push_back({"name", above.span, text(name)});
      table.entries.push_back({"members", above.span, std::move(members)});
      table.entries.push_back({"standby", above.span, std::move(standby)});
      if (!add_object(table)) return;
      reading_.deployment.objects.back().has_implied_standbys = true;
      reading_.domain_oracles.push_back(reading_.deployment.objects.size() - 1);
    }
  }

  /// Where the file's first program with a topology stands.
  static SourceSpan first_on_topology(TableReader& root) {
    const TomlEntry* programs = root.entry("program");
    if (programs == nullptr) return {};
    for (const TomlValue& program : programs->value.items) {
      if (program.find("topology") != nullptr) return program.span;
    }
    return {};
  }

  /// What [oracle] leaves out. One replica is enough for trying programs, but an object stops
  /// without its Oracle, so schema 2 gives the Oracle the members of the objects that need it.
  void complete_oracle(TomlValue& table) {
    const auto text = [&](std::string_view words) {
      return TomlValue{
          .kind = TomlValue::Kind::String, .span = table.span, .text = std::string{words}};
    };
    const auto add = [&](const char* key, TomlValue value) {
      if (table.find(key) == nullptr) table.entries.push_back({key, table.span, std::move(value)});
    };
    add("name", text(oracle_name));
    if (const std::vector<std::size_t> served = without_master();
        reading_.schema >= 2 && !served.empty())
      add("members", master_table(served).find("members")->value);
    const PrincipalId first = current_principals(reading_.deployment).front();
    add("members", text(reading_.deployment.principals[first.value].name));
    add("backend", text("multi_paxos"));
    add("store", text("journal"));
    const PrincipalSet members =
        set_of(resolve_list(reading_, "members", table.find("members")->value));
    TomlValue others{.kind = TomlValue::Kind::Array, .span = table.span};
    for (std::uint32_t i = 0; i < reading_.deployment.principals.size(); ++i) {
      if (members.contains(PrincipalId{i}) || reading_.deployment.principals[i].removed) continue;
      others.items.push_back(text(reading_.deployment.principals[i].name));
    }
    add("standby", std::move(others));
  }

  void report_without_master(const std::vector<std::size_t>& positions) {
    for (const std::size_t each : positions) {
      const ObjectEntry& object = reading_.deployment.objects[each];
      reading_.diagnostics
          .error(codes::needs_configuration, places_[each],
                 "object '" + object.name + "': backend '" + object.backend.name +
                     "' needs a configuration master to choose its members, but none is named")
          .note("none can be added automatically, because another object has the name 'oracle'")
          .suggest("add configuration = \"NAME\", an object of type 'oracle'");
    }
  }

  /// All members of these objects decide; who only hosts one of them learns.
  TomlValue master_table(const std::vector<std::size_t>& served) const {
    const Entries& first = entries_[served.front()];
    const SourceSpan place = first.backend.key_span;
    const auto text = [&](std::string words) {
      return TomlValue{.kind = TomlValue::Kind::String, .span = place, .text = std::move(words)};
    };
    TomlValue members{.kind = TomlValue::Kind::Array, .span = place};
    TomlValue learners = members;
    PrincipalSet deciding;
    PrincipalSet hosts;
    for (const std::size_t each : served) {
      const ObjectEntry& object = reading_.deployment.objects[each];
      hosts |= object.hosts();
      for (const PrincipalId member : object.membership.order) {
        if (deciding.contains(member)) continue;
        deciding.insert(member);
        members.items.push_back(text(reading_.deployment.principals[member.value].name));
      }
    }
    (hosts - deciding).for_each([&](PrincipalId learner) {
      learners.items.push_back(text(reading_.deployment.principals[learner.value].name));
    });
    TomlValue table{.kind = TomlValue::Kind::Table, .span = place};
    table.entries = {
        {"name", place, text(std::string{oracle_name})}, {"type", place, text("oracle")},
        {"members", place, std::move(members)},          {"learners", place, std::move(learners)},
        {"backend", place, text("multi_paxos")},         first.store};
    return table;
  }

  bool needs_master(std::size_t position) const {
    return has(PARLEY_KIND_BACKEND, reading_.deployment.objects[position].backend,
               PARLEY_GUARANTEE_NEEDS_CONFIGURATION);
  }

  /// As many as there are objects: there is none.
  std::size_t position_of(std::string_view name) const {
    const auto& objects = reading_.deployment.objects;
    const auto found = std::find_if(objects.begin(), objects.end(),
                                    [&](const ObjectEntry& each) { return each.name == name; });
    return static_cast<std::size_t>(found - objects.begin());
  }

  /// Whether it is its own configuration master, or that of its master, and so on.
  bool decides_on_itself(std::size_t position) const {
    std::size_t at = position;
    for (std::size_t steps = 0; steps < masters_.size(); ++steps) {
      const auto named = masters_.find(at);
      if (named == masters_.end() || !needs_master(at)) return false;
      at = position_of(named->second.name);
      if (at == position) return true;
    }
    return false;
  }

  /// Effect: the object's questions about its members go to the object named.
  void wire_master(std::size_t position, const Named& named) {
    ObjectEntry& object = reading_.deployment.objects[position];
    const auto& objects = reading_.deployment.objects;
    const auto error = [&](const std::string& text) -> Diagnostic& {
      return reading_.diagnostics.error(codes::bad_configuration, named.place,
                                        "object '" + object.name + "': " + text);
    };
    const auto master = objects.begin() + static_cast<std::ptrdiff_t>(position_of(named.name));
    if (master == objects.end() && is_claimed(named.name))
      return;  // What is wrong with it is said.
    if (master == objects.end() || master->object.name != "oracle") {
      error("expected an object of type 'oracle', found '" + named.name + '\'')
          .suggest("add an [[object]] of that type and name it here");
      return;
    }
    if (decides_on_itself(position)) {
      error("backend '" + object.backend.name +
            "' needs a configuration master, and an object cannot be its own master")
          .suggest("use a backend that manages its own membership, such as \"multi_paxos\"");
      return;
    }
    const PrincipalSet without = object.hosts() - master->hosts();
    if (!without.empty()) {
      error("'" + named.name + "' must be hosted by every node of this object, but '" +
            reading_.deployment.principals[without.members().front().value].name +
            "' does not host it")
          .suggest("add it to the learners of '" + named.name + '\'');
      return;
    }
    if (!needs_master(position) && !check_caretaker(object, named, error)) return;
    object.wires.push_back({.from = needs_master(position) ? port_configuration : port_presence,
                            .to = master->instance,
                            .port = port_call});
  }

  /// Where the backend decides on its members, who is gone has to be known from a hierarchy.
  bool check_caretaker(const ObjectEntry& object, const Named& named, const auto& error) const {
    if (!has(PARLEY_KIND_BACKEND, object.backend, PARLEY_GUARANTEE_RECONFIGURES)) {
      error("backend '" + object.backend.name + "' does not support membership changes")
          .suggest("remove `configuration`, or use backend \"multi_paxos\"");
      return false;
    }
    if (reading_.domain > 0) {
      error("expected a single Oracle, found one per domain")
          .suggest("remove `domain` from [oracle], or `configuration` from this object");
      return false;
    }
    if (!has_hierarchy_ || named.name != oracle_name) {
      error("no program uses '" + named.name + "', so it cannot detect failed nodes")
          .suggest("add a [[program]] with a topology, and name its Oracle, 'oracle'");
      return false;
    }
    return true;
  }

  void check_needs(std::size_t position) {
    const ObjectEntry& object = reading_.deployment.objects[position];
    check_ado_backend(reading_, object, places_[position]);
    const bool is_program = object.layout != nullptr;  // Every program keeps a log.
    if (has(PARLEY_KIND_OBJECT, object.object, PARLEY_GUARANTEE_NEEDS_LOG) && !is_program &&
        !has(PARLEY_KIND_BACKEND, object.backend, PARLEY_GUARANTEE_LOG)) {
      reading_.diagnostics
          .error(codes::needs_log, places_[position],
                 "object '" + object.name + "': type '" + object.object.name +
                     "' needs a log of methods, but backend '" + object.backend.name +
                     "' commits only one method")
          .suggest("use a backend that keeps a log, such as \"multi_paxos\"");
    }
  }

  Reading& reading_;
  bool has_oracle_ = false;               ///< That [oracle] or a program asked for.
  bool has_hierarchy_ = false;            ///< Some program runs on one.
  std::map<std::size_t, Named> masters_;  ///< By position of the object that names one.
  std::vector<SourceSpan> places_;        ///< Of each object.
  std::vector<Entries> entries_;          ///< Likewise.
  /// For ReadOptions::observes. They follow the others, and have no Reading::object_places.
  std::vector<ObjectEntry> without_code_;
};

}  // namespace

void read_objects(Reading& reading, TableReader& root) {
  const TomlEntry* entry = root.entry("object");
  if (entry != nullptr && entry->value.items.size() > limits::instances_count_max) {
    reading.diagnostics.error(codes::too_many, entry->key_span,
                              "expected at most " + std::to_string(limits::instances_count_max) +
                                  " objects, found " + std::to_string(entry->value.items.size()));
    reading.rules_doubtful = true;
    return;
  }
  ObjectsSection section{reading};
  read_array(reading, root, "object", [&](TableReader& table) { section.read(table); });
  section.finish(root);
}

}  // namespace parley
