// SPDX-License-Identifier: Apache-2.0
//
// What the engine does for its host: it brings the cluster version and the memory quota into the
// log, and carries the reports that hosts exchange outside the log.
#include <algorithm>
#include <utility>

#include "core/api/replica_status.h"
#include "core/base/limits.h"
#include "core/objects/engine.h"
#include "core/objects/engine_notes.h"

namespace parley {

Bytes encode_engine_settings(const QuotaProposal& quota, std::uint32_t offered_version,
                             std::uint32_t agreed_version, const PrincipalSet& absent) {
  Bytes value;
  Writer out{value};
  write_change(out, {agreed_version, quota});
  if (offered_version <= cluster_version_baseline) return value;
  out.varint(offered_version);
  if (!absent.empty()) out.principals(absent);
  return value;
}

Bytes encode_engine_hosts(const PrincipalSet& hosts) {
  Bytes value;
  Writer{value}.principals(hosts);
  return value;
}

Bytes encode_host_clock(std::uint64_t now_ms, bool probes) {
  Bytes value;
  Writer out{value};
  out.varint(now_ms);
  out.flag(probes);
  return value;
}

void append_host_report(Bytes& value, PrincipalId to, ByteView report) {
  Writer out{value};
  out.varint(to.value);
  out.bytes(report);
}

void ObjectEngine::on_settings(const Submit& submit, Effects& effects) {
  Reader in{submit.value};
  const SettingsChange given = read_change(in);
  const std::uint64_t asked = in.remaining() > 0 ? in.varint() : cluster_version_baseline;
  const PrincipalSet absent =
      in.remaining() > 0 ? in.principals(limits::principals_count_max) : PrincipalSet{};
  if (in.finished() && spec_.memoises && asked >= cluster_version_baseline &&
      given.version <= spec_.version_supported) {
    const auto offered =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(asked, spec_.version_supported));
    if (std::exchange(offered_version_, offered) != offered) {
      announced_epoch_.reset();
      version_checks_ = 0;
    }
    if (std::exchange(absent_, absent) != absent && !absent.empty()) announced_epoch_.reset();
    settings_ =
        SettingsChange{std::max(settings_.value_or(given).version, given.version), given.quota};
  } else {
    effects.push_back(Note{&engine_notes::malformed, {self_.value}});
  }
  if (has_to_announce()) {
    if (life_ == 0) return draw_life(submit, effects);
    open_session(effects);
  }
  effects.push_back(Reply{submit.request, {}});
}

bool ObjectEngine::has_to_announce() const {
  if (!settings_ || !takes_calls() || opening_ || announced_epoch_ == members_->epoch) return false;
  if (offered_version_ > cluster_version()) return true;
  // A node that was rolled back withdraws what the later release announced, even without clients.
  const SessionObject* const state = committed_state();
  return state != nullptr && state->settings().announced_by(self_) > offered_version_;
}

void ObjectEngine::on_hosts(const Submit& submit, Effects& effects) {
  Reader in{submit.value};
  const PrincipalSet hosts = in.principals(limits::principals_count_max);
  if (in.finished()) {
    spec_.hosts |= hosts;
  } else {
    effects.push_back(Note{&engine_notes::malformed, {self_.value}});
  }
  effects.push_back(Reply{submit.request, {}});
}

void ObjectEngine::on_mark(const Submit& submit, Effects& effects) {
  if (life_ == 0) return draw_life(submit, effects);
  add({.asker = {.request = submit.request},
       .mode = CallMode::AtMostOnce,
       .attempts_left = 1,
       .ticks_left = 4 * forward_ticks + disk_ticks_,
       .method = submit.port == port_engine_freeze ? to_bytes(submit.value)
                                                   : mark_method(Reader{submit.value}.u64()),
       .memoised = false,
       .wrapped = true},
      effects);
}

void ObjectEngine::on_reports(const Submit& submit, Effects& effects) {
  for (Reader in{submit.value}; in.remaining() > 0;) {
    const std::uint64_t to = in.varint();
    const ByteView report = in.bytes();
    if (!in.ok() || to >= limits::principals_count_max) break;
    const PrincipalId peer{static_cast<std::uint32_t>(to)};
    if (peer == self_ || !spec_.hosts.contains(peer)) continue;
    effects.push_back(Send{peer, type_host_report, SharedBytes{report}});
  }
  effects.push_back(Reply{submit.request, {}});
}

void ObjectEngine::on_report(const Deliver& deliver, Effects& effects) {
  if (deliver.record.size() > host_report_size_max) {
    return effects.push_back(Note{&engine_notes::malformed, {deliver.issuer.value}});
  }
  reports_[deliver.issuer] = SharedBytes{deliver.record};
}

std::optional<PrincipalId> ObjectEngine::principal_named(std::string_view name) const {
  const auto* reporter = dynamic_cast<const ReplicaReporter*>(backend_.get());
  if (name != "leader" || reporter == nullptr) return backend_->principal_named(name);
  const ReplicaStatus status = reporter->replica_status();
  return status.leads ? self_ : status.follows;
}

const SessionObject* ObjectEngine::committed_state() const {
  if (observed_ == nullptr) return nullptr;
  return dynamic_cast<const SessionObject*>(observed_->committed_state());
}

std::uint32_t ObjectEngine::cluster_version() const {
  const SessionObject* const state = committed_state();
  return std::max(settings_ ? settings_->version : 1,
                  state == nullptr ? 1 : state->settings().version());
}

std::optional<std::uint64_t> ObjectEngine::memory_used() const {
  if (observed_ != nullptr && spec_.partitions) return observed_->partitions_bytes();
  const SessionObject* const state = committed_state();
  if (state == nullptr || state->managed() == nullptr) return std::nullopt;
  return state->managed()->memory_used();
}

std::uint64_t ObjectEngine::memory_quota() const {
  const SessionObject* const state = committed_state();
  const std::uint64_t logged = state == nullptr ? no_memory_quota : state->settings().quota();
  return settings_ ? settings_->quota.applied_to(logged) : logged;
}

/// The change that the next method has to carry; nullopt if the log is known to have it.
std::optional<SettingsChange> ObjectEngine::pending_change() const {
  if (!settings_) return std::nullopt;
  SettingsChange change = *settings_;
  if (spec_.partitions && change.quota.kind != QuotaProposal::Kind::None) {
    const std::uint64_t quota = change.quota.bytes;
    change.quota = {QuotaProposal::Kind::Headroom,
                    quota - std::min(quota, memory_used().value_or(0))};
  }
  const SessionObject* const state = committed_state();
  if (state != nullptr && !state->settings().is_changed_by(change)) return std::nullopt;
  return change;
}

Bytes ObjectEngine::with_settings(Bytes method) const {
  const std::optional<SettingsChange> change = pending_change();
  if (!change) return method;
  return method_with_settings(*change, method);
}

/// A method that a caller invokes on its own branch carries the settings like any other.
void ObjectEngine::on_invoke(const Submit& submit, Effects& effects) {
  std::optional<InvokeCall> call = pending_change() ? decode_invoke(submit.value) : std::nullopt;
  if (!call) return pass(submit, effects);
  call->method = with_settings(std::move(call->method));
  pass(Submit{submit.request, submit.port, encode_call(*call)}, effects);
}

}  // namespace parley
