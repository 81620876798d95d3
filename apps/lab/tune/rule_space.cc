// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/tune/rule_space.h"

#include <algorithm>
#include <map>
#include <span>

#include "apps/text/json_writer.h"
#include "apps/text/suggestion.h"
#include "apps/text/units.h"

namespace parley::tune {
namespace {

bool declares(const Plugin& plugin, std::uint64_t guarantee) {
  return (plugin.descriptor->guarantees & guarantee) != 0;
}

/// Null if the plugin can be used by its name alone.
const parley_field* required_field(const Plugin& plugin) {
  const std::span fields{plugin.descriptor->fields, plugin.descriptor->fields_count};
  const auto found = std::ranges::find(fields, 1U, &parley_field::required);
  return found == fields.end() ? nullptr : &*found;
}

/// Whether it relies on a private link or on other nodes.
bool adds_assumption(const Plugin& plugin) {
  return declares(plugin, PARLEY_GUARANTEE_NEEDS_PRIVATE_LINK) || required_field(plugin) != nullptr;
}

/// Empty if the principal or group exists, and has a size that the field permits.
std::string problem_with(const Deployment& deployment, const parley_field& field,
                         const std::string& whom) {
  const auto group = deployment.groups.find(whom);
  const auto size = group != deployment.groups.end()
                        ? static_cast<std::int64_t>(group->second.size())
                        : std::ranges::count(deployment.principals, whom, &PrincipalEntry::name);
  if (size == 0) return "a principal or group of the deployment, found '" + whom + "'";
  if (field.min == field.max || (field.min <= size && size <= field.max)) return {};
  return std::string{field.name} + " with " + std::to_string(std::max<std::int64_t>(field.min, 1)) +
         " to " + std::to_string(field.max) + " principals, found " + std::to_string(size) +
         " in '" + whom + "'";
}

Status check_allowed(const Tables& tables, const Allowed& allowed) {
  const Catalogue& catalogue = *tables.catalogue;
  std::vector<std::string> names;
  for (const Plugin* plugin : catalogue.of_kind(PARLEY_KIND_AUTHENTICATOR)) {
    if (adds_assumption(*plugin)) names.emplace_back(plugin->descriptor->name);
  }
  for (const auto& [name, whom] : allowed) {
    std::string problem;
    if (std::ranges::find(names, name) == names.end()) {
      problem.append(listed(names)).append(", found '").append(name).append("'");
    } else if (const parley_field* field =
                   required_field(*catalogue.find(PARLEY_KIND_AUTHENTICATOR, name));
               (field == nullptr) != whom.empty()) {
      problem.append(name);
      if (field != nullptr) problem.append("=NAME, with the name of its ").append(field->name);
      if (field == nullptr) problem.append(" without a name");
    } else if (field != nullptr) {
      problem = problem_with(tables.deployment, *field, whom);
    }
    if (!problem.empty()) return Error{ErrorCode::Configuration, "--allow: expected " + problem};
  }
  return {};
}

/// The mechanism as TOML, with the value of its required field if it has one.
std::string use_text(const std::string& name, const parley_field* field, const std::string& value) {
  if (field == nullptr) return json_quoted(name);
  return "{ use = " + json_quoted(name) + ", " + field->name + " = " + value + " }";
}

/// A signature is never cheaper than a MAC, so [[authentication]] is offered none.
std::vector<Option> mechanism_options(const Catalogue& catalogue, const Allowed& allowed,
                                      bool for_auditors,
                                      const std::map<std::string, std::string>& in_use = {}) {
  std::vector<Option> options;
  for (const Plugin* plugin : catalogue.of_kind(PARLEY_KIND_AUTHENTICATOR)) {
    const std::string name = plugin->descriptor->name;
    if (declares(*plugin, PARLEY_GUARANTEE_EXPLORATION_ONLY) ||
        declares(*plugin, PARLEY_GUARANTEE_CONVINCES_AUDITORS) != for_auditors ||
        (adds_assumption(*plugin) && !allowed.contains(name))) {
      continue;
    }
    const parley_field* field = required_field(*plugin);
    std::string use = use_text(name, field, field == nullptr ? "" : json_quoted(allowed.at(name)));
    // Stored proofs stay valid only while their mechanism is accepted.
    for (const auto& [other, text] : in_use) {
      if (other != name) use.append(", ").append(text);
    }
    options.push_back({name, use.insert(0, "mechanisms = [").append("]\n")});
  }
  std::ranges::stable_partition(options, [](const Option& option) {
    return option.name == "hmac_sha256" || option.name == "ed25519";
  });
  return options;
}

class StageOptions {
 public:
  StageOptions(const Tables& tables, const InstanceRoute& instance, const Environment& environment)
      : tables_(tables), instance_(instance), environment_(environment) {
    Duration longest{};
    for (const PrincipalId from : instance.hosts.members()) {
      instance.hosts.for_each([&](PrincipalId to) {
        if (from != to) longest = std::max(longest, environment.links[from.value][to.value].delay);
      });
    }
    // A stage that ends before its statement can have had an effect only adds traffic.
    patience_ =
        "escalate_after = " + json_quoted(duration_text(std::max<Duration>(50ms, 12 * longest)));
    if (tables.deployment.object(instance.id) != nullptr) {
      target_ = ", target = \"leader\"";
    } else if (program_source().contains("DEFINE PRIMARY")) {
      target_ = ", target = \"PRIMARY\"";
    }
  }

  std::vector<Option> of(const PrincipalSet& senders) const {
    std::vector<Option> options{{"direct", ""}};
    const bool is_quorum = senders.size() > 2;
    for (const Plugin* plugin : tables_.catalogue->of_kind(PARLEY_KIND_DISSEMINATOR)) {
      const std::string name = plugin->descriptor->name;
      const bool takes_target = declares(*plugin, PARLEY_GUARANTEE_TAKES_TARGET);
      if (name == "via") {
        if (is_quorum || senders == instance_.hosts) continue;
        const std::string& relay = tables_.deployment.principals[best_relay(senders).value].name;
        options.push_back(stage(name, ", target = " + json_quoted(relay)));
        options.back().name.append(" ").append(relay);
      } else if (takes_target && !target_.empty()) {
        options.push_back(stage(name, target_));
      } else if (!takes_target && name != "unicast" && required_field(*plugin) == nullptr &&
                 (is_quorum || (name != "optimistic_quorum" && name != "gossip"))) {
        options.push_back(stage(name, ""));
      }
    }
    if (is_quorum && instance_.layout != nullptr &&
        tables_.catalogue->find(PARLEY_KIND_TOPOLOGY, "star") != nullptr) {
      options.push_back(
          {"collect", "collect = { use = \"star\"" + target_ + ", " + patience_ + " }\n"});
    }
    return options;
  }

 private:
  std::string_view program_source() const {
    return tables_.catalogue->program(tables_.deployment.program(instance_.id)->program.name)
        ->source();
  }

  Option stage(const std::string& name, const std::string& keys) const {
    return {name, "stages = [{ use = " + json_quoted(name) + keys + ", " + patience_ + " }]\n"};
  }

  /// The host that is closest to the senders and to all other hosts, for a packet of 1,500 bytes.
  PrincipalId best_relay(const PrincipalSet& senders) const {
    const auto distance = [&](PrincipalId relay) {
      Duration total{};
      (instance_.hosts - PrincipalSet{relay}).for_each([&](PrincipalId other) {
        const LinkSpeed& link = senders.contains(other)
                                    ? environment_.links[other.value][relay.value]
                                    : environment_.links[relay.value][other.value];
        total += link.delay + Duration{12'000'000'000'000 / link.bits_per_second};
      });
      return total;
    };
    return std::ranges::min((instance_.hosts - senders).members(), {}, distance);
  }

  const Tables& tables_;
  const InstanceRoute& instance_;
  const Environment& environment_;
  std::string patience_;
  std::string target_;  ///< Empty if the protocol names no leader.
};

/// The hosts, divided by role. A host with several roles counts for the first.
std::vector<std::pair<std::string, PrincipalSet>> senders_of(const Tables& tables,
                                                             const InstanceRoute& instance) {
  std::vector<std::pair<std::string, PrincipalSet>> groups;
  PrincipalSet rest = instance.hosts;
  const auto add = [&](std::string name, const PrincipalSet& members) {
    if (!(members & rest).empty()) groups.emplace_back(std::move(name), members & rest);
    rest -= members;
  };
  for (const RoleMembers& role : instance.roles) add(role.name, role.members);
  if (tables.deployment.object(instance.id) != nullptr) {
    add("clients", tables.deployment.object(instance.id)->clients);
  }
  add("replicas", PrincipalSet{rest});
  return groups;
}

}  // namespace

Result<RuleSpace> RuleSpace::make(const Tables& tables, const InstanceRoute& instance,
                                  const Environment& environment, const Allowed& allowed) {
  if (Status fits = check_allowed(tables, allowed); !fits) return fits.error();
  RuleSpace space;
  space.deployment_ = tables.deployment;
  space.instance_ = instance.name;
  space.hosts_ = instance.hosts;
  const auto add = [&](Aspect aspect, std::vector<Option> options) {
    if (options.empty()) return;
    space.dimensions.push_back(
        {aspect, aspect_names[static_cast<std::size_t>(aspect)], std::move(options)});
  };
  const bool is_program = instance.layout != nullptr;
  if (is_program && !tables.deployment.non_repudiation.empty()) {
    std::map<std::string, std::string> in_use;
    for (const AuthenticationRule& rule : tables.deployment.non_repudiation) {
      for (const PluginUse& use : rule.mechanisms) {
        const parley_field* field =
            required_field(*tables.catalogue->find(PARLEY_KIND_AUTHENTICATOR, use.name));
        const bool names_nodes = field != nullptr && field->type == PARLEY_FIELD_GROUP;
        in_use.emplace(use.name,
                       use_text(use.name, names_nodes ? field : nullptr,
                                names_nodes ? space.names_of(use.config.group(field->name)) : ""));
      }
    }
    add(Aspect::NonRepudiation, mechanism_options(*tables.catalogue, allowed, true, in_use));
  }
  add(Aspect::Batch, {{"none", ""},
                      {"0ms", "batch = { delay = \"0ms\" }\n"},
                      {"1ms", "batch = { delay = \"1ms\" }\n"}});
  const StageOptions stages{tables, instance, environment};
  for (const auto& [name, senders] : senders_of(tables, instance)) {
    add(Aspect::Dissemination, stages.of(senders));
    space.dimensions.back().name.append(" from ").append(name);
    space.dimensions.back().senders = senders;
  }
  if (is_program)
    add(Aspect::References, {{"nested", ""}, {"digest", "references = \"digest\"\n"}});
  add(Aspect::Compress, {{"off", ""}, {"on", "compress = true\n"}});
  add(Aspect::Authentication, mechanism_options(*tables.catalogue, allowed, false));
  return space;
}

std::vector<std::size_t> RuleSpace::sizes() const {
  std::vector<std::size_t> counts;
  counts.reserve(dimensions.size());
  for (const Dimension& dimension : dimensions) counts.push_back(dimension.options.size());
  return counts;
}

std::string RuleSpace::names_of(const PrincipalSet& set) const {
  if (set.size() == deployment_.principals.size()) return "\"*\"";
  for (const auto& [name, members] : deployment_.groups) {
    if (members == set) return json_quoted(name);
  }
  std::string list;
  set.for_each([&](PrincipalId member) {
    list.append(list.empty() ? "[" : ", ");
    list.append(json_quoted(deployment_.principals[member.value].name));
  });
  return list + ']';
}

std::string RuleSpace::rule(std::string_view table, const PrincipalSet& from,
                            std::string_view keys) const {
  return "[[" + std::string{table} + "]]\nfrom = " + names_of(from) + "\nto = " + names_of(hosts_) +
         "\ntypes = [" + json_quoted(instance_) + "]\n" + std::string{keys} + '\n';
}

std::string RuleSpace::toml(const Choice& choice) const {
  std::string text;
  std::string for_all_senders;
  std::map<std::string, PrincipalSet> senders_by_stages;
  for (std::size_t i = dimensions.size(); i-- > 0;) {
    const Dimension& dimension = dimensions[i];
    const std::string& keys = dimension.options[choice[i]].toml;
    if (dimension.aspect <= Aspect::NonRepudiation) {
      text += rule(dimension.name, hosts_, keys);
    } else if (dimension.aspect == Aspect::Dissemination) {
      senders_by_stages[keys] |= dimension.senders;
    } else {
      for_all_senders.insert(0, keys);
    }
  }
  for (const auto& [stages, senders] : senders_by_stages) {
    const std::string keys = stages + for_all_senders;
    // An empty rule is needed only to hide those of the file.
    if (keys.empty() && deployment_.dissemination.empty()) continue;
    text += rule("dissemination", senders, keys);
  }
  return text;
}

}  // namespace parley::tune
