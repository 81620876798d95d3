// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/refinement/decided_epochs.h"

#include <algorithm>

#include "core/api/configuration.h"
#include "core/objects/session_object.h"

namespace parley {
namespace {

std::size_t all_commit(std::size_t members) {
  return members;
}
std::size_t one_commits(std::size_t /*members*/) {
  return 1;
}

auto commits_of(const Config& backend) {
  const auto key = backend.values().find("write_quorum");
  const auto* word =
      key == backend.values().end() ? nullptr : std::get_if<std::string>(&key->second);
  if (word != nullptr && *word == "majority") return &majority;
  return word != nullptr && *word == "one" ? &one_commits : &all_commit;
}

/// What the master answers to whoever asks of the instance. nullopt: nothing sound.
std::optional<ConfigurationAnswer> ask(const Object& state, InstanceId instance) {
  const Bytes question = encode_configuration(ConfigurationCall{.instance = instance});
  const bool wrapped = dynamic_cast<const SessionObject*>(&state) != nullptr;
  return decode_configuration_answer(
      state.clone()->apply(wrapped ? plain_method(question) : question));
}

}  // namespace

std::vector<MasteredInstance> mastered_instances(const Tables& tables) {
  std::vector<MasteredInstance> found;
  for (const InstanceRoute& route : tables.instances) {
    // Programs ask an Oracle as well, but nobody elects or commits in a hierarchy.
    if (tables.deployment.object(route.id) == nullptr) continue;
    for (const Wire& wire : route.wires) {
      if (wire.from != port_configuration || tables.instance(wire.to) == nullptr) continue;
      const ObjectEntry& object = *tables.deployment.object(route.id);
      found.push_back({route.id, wire.to, tables.initial_state(wire.to), route.membership,
                       commits_of(object.backend.config)});
    }
  }
  return found;
}

void DecidedEpochs::add(const std::vector<MasteredInstance>& mastered) {
  for (const MasteredInstance& facts : mastered) {
    if (rule_of(facts.instance) != nullptr) continue;
    masters_.try_emplace(facts.master, *facts.initial);
    const std::uint64_t epoch = facts.first->epoch.value;
    TimedRule rule;
    const PrincipalSet& members = facts.first->members;
    rule.configure(epoch, members, facts.commits(members.size()));
    mastered_.push_back({facts, std::make_shared<const TimedRule>(std::move(rule)), epoch});
  }
}

bool DecidedEpochs::on_decide(const NodeOutput::Decided& decided) {
  const auto found = masters_.find(decided.instance);
  if (found == masters_.end()) return false;
  bool is_new = false;
  found->second.on_decide(decided, [&](ByteView /*method*/) {
    for (Mastered& mastered : mastered_) {
      if (mastered.facts.master != decided.instance) continue;
      is_new = learn(mastered, found->second.state()) || is_new;
    }
  });
  return is_new;
}

/// Effect: the rule knows every epoch of the instance. Returns whether one is new.
bool DecidedEpochs::learn(Mastered& mastered, const Object& state) const {
  const std::optional<ConfigurationAnswer> answer = ask(state, mastered.facts.instance);
  if (!answer || answer->epochs.empty()) return false;
  if (answer->epochs.back().epoch.value <= mastered.latest) return false;
  TimedRule rule = *mastered.rule;
  for (const Membership& epoch : answer->epochs) {
    if (epoch.epoch.value <= mastered.latest) continue;
    rule.configure(epoch.epoch.value, epoch.members, mastered.facts.commits(epoch.members.size()));
  }
  mastered.latest = answer->epochs.back().epoch.value;
  mastered.rule = std::make_shared<const TimedRule>(std::move(rule));
  return true;
}

std::shared_ptr<const QuorumRule> DecidedEpochs::rule_of(InstanceId instance) const {
  const auto found = std::find_if(mastered_.begin(), mastered_.end(), [&](const Mastered& each) {
    return each.facts.instance == instance;
  });
  return found == mastered_.end() ? nullptr : found->rule;
}

void DecidedEpochs::encode(Bytes& out) const {
  Writer writer{out};
  for (const Mastered& mastered : mastered_) mastered.rule->encode(writer);
  for (const auto& [id, master] : masters_) master.encode(writer);
}

}  // namespace parley
