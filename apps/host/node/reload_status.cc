// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/reload_status.h"

#include <chrono>
#include <map>

#include "apps/host/os/log.h"

namespace parley {
namespace {

double unix_time_now() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration<double>{now}.count();
}

template <class Accepted>
std::set<std::uint64_t> epochs_in(const Accepted& accepted) {
  std::set<std::uint64_t> epochs;
  for (const auto& [epoch, mechanism] : accepted) epochs.insert(epoch);
  return epochs;
}

}  // namespace

ReloadStatus::ReloadStatus(const Tables& tables, PrincipalId self, const Keys& keys)
    : tables_(tables), self_(self), loaded_at_(unix_time_now()) {
  on_keys(keys);
}

void ReloadStatus::on_reload(bool applied) {
  ++(applied ? applied_ : refused_);
  last_applied_ = applied;
  if (applied) loaded_at_ = unix_time_now();
}

void ReloadStatus::on_keys(const Keys& keys) {
  const std::set<std::uint64_t> before = epochs_in(std::exchange(accepted_, {}));
  const std::uint64_t epoch_before = std::exchange(epoch_, tables_.deployment.key_epoch);
  const auto add = [&](std::uint64_t epoch, const Mechanism& mechanism) {
    if (mechanism.factory->key_material() == KeyMaterial::None) return;
    accepted_.emplace(epoch, mechanism.name);
  };
  for (const Mechanism& mechanism : tables_.mechanisms) add(epoch_, mechanism);
  for (const Keys::OtherEpoch& other : keys.other_epochs()) {
    add(other.epoch, tables_.mechanisms[other.mechanism]);
  }
  const std::set<std::uint64_t> epochs = epochs_in(accepted_);
  const bool unchanged = epochs == before && epoch_ == epoch_before;
  if (unchanged || epochs.empty() || (epochs.size() == 1 && before.size() <= 1)) return;
  std::string line = "uses key epoch " + std::to_string(epoch_) + " and accepts";
  for (const std::uint64_t epoch : epochs) line += ' ' + std::to_string(epoch);
  const std::string& name = tables_.deployment.principals[self_.value].name;
  if (*epochs.begin() == epoch_) return log_info(name, line);
  log_warning(name, line + "; once all nodes use the new epoch, retire the old keys with `parley " +
                        "keys rotate FILE --step retire`");
}

void ReloadStatus::add_metrics(MetricsText& out) const {
  for (const auto& [result, count] : {std::pair{"applied", applied_}, {"refused", refused_}}) {
    out.counter("parley_config_reloads_total", "Reloads of the deployment file, by result.",
                {{"result", result}}, static_cast<double>(count));
  }
  out.gauge("parley_config_last_reload_successful", "0 if the latest reload was refused.", {},
            last_applied_ ? 1 : 0);
  out.gauge("parley_config_last_reload_success_timestamp_seconds",
            "When the active configuration was loaded, by a start or a reload.", {}, loaded_at_);
  out.gauge("parley_key_epoch", "The key epoch that the node seals with.", {},
            static_cast<double>(epoch_));
  out.gauge("parley_key_epochs_accepted", "Key epochs that the node accepts; 2 during a rotation.",
            {}, static_cast<double>(epochs_in(accepted_).size()));
  for (const auto& [epoch, mechanism] : accepted_) {
    out.gauge("parley_accepted_keys_info", "The keys that the node accepts.",
              {{"mechanism", mechanism}, {"epoch", std::to_string(epoch)}}, 1);
  }
  std::map<std::string, bool> seals;
  for (const Tables::CoveredAuthentication& rule : tables_.authentication_rules) {
    for (const std::uint8_t index : rule.route.accepts) {
      seals[tables_.mechanisms[index].name] |= index == rule.route.seals;
    }
  }
  for (const auto& [mechanism, is_first] : seals) {
    out.gauge("parley_mechanism_info", "The mechanisms of the active rules.",
              {{"mechanism", mechanism}, {"use", is_first ? "seal" : "accept"}}, 1);
  }
}

}  // namespace parley
