// SPDX-License-Identifier: Apache-2.0
#include "apps/service/partitions/partition_import.h"

#include "apps/service/encoded_call.h"
#include "apps/service/partitions/partition_pages.h"
#include "apps/service/partitions/partition_upkeep.h"
#include "core/base/digest.h"

namespace parley {
namespace {

constexpr Duration import_stall_max = 60s;
constexpr Duration import_report_interval = 1s;
/// An import stops if its client has not asked for this long.
constexpr Duration import_client_silence_max = 10s;
constexpr Duration import_version_wait = 5s;
constexpr std::size_t import_window_bytes = std::size_t{2} << 20;
constexpr std::size_t import_round_charge = std::size_t{8} << 10;
constexpr std::size_t sessions_size_typical = 256;

ServiceAnswer import_answer(const UploadAnswer& answer) {
  return {SharedBytes{encode_outcome({.value = encode(answer)})}};
}

ServiceAnswer import_failure(OutcomeKind kind, const std::string& why = {}) {
  return {SharedBytes{encode_outcome({.kind = kind, .value = to_bytes(why)})}};
}

ServiceAnswer import_refusal(const std::string& why) {
  return import_failure(OutcomeKind::Stale, why + "; nothing was changed");
}

}  // namespace

void PartitionImport::take(const StatePiece& piece, const BranchAnswered& answered) {
  if (stage_ == Stage::Collecting || piece.upload == upload_id_)
    asked_at_ = objects_.driver().now();
  if (stage_ == Stage::Collecting) progressed_at_ = asked_at_;
  Bytes kept;
  encode(piece, kept);
  objects_.submit(
      {object_, port_await_version, {}, import_version_wait, cluster_version_waits},
      [weak = weak_from_this(), kept = std::move(kept), answered](const ServiceAnswer& answer) {
        if (const auto why = resp::value_if(CallResultKind::NotSupported, answer.view()))
          return answered(import_refusal(std::string{text_of(*why)}));
        const std::shared_ptr<PartitionImport> self = weak.lock();
        if (self == nullptr || !resp::value_if(CallResultKind::Ok, answer.view()))
          return answered(import_failure(OutcomeKind::NoQuorum));
        self->collect(decode_state_piece(kept).value(), answered);
      });
}

void PartitionImport::collect(const StatePiece& piece, const BranchAnswered& answered) {
  if (stage_ != Stage::Collecting) {
    if (piece.upload != upload_id_ && stage_ != Stage::Ended)
      return answered(import_refusal("this node is still writing another import"));
    if (piece.upload != upload_id_ || (stage_ == Stage::Ended && !result_))
      return answered(import_failure(OutcomeKind::Preempted));
    if (result_) return answered(*std::exchange(result_, std::nullopt));
    if (answered_) answered_(import_answer({UploadAnswer::Kind::More, size_}));
    answered_ = answered;
    return;
  }
  if (!objects_.driver().membership(object_)->members.contains(objects_.self()))
    return answered(import_failure(OutcomeKind::Preempted));
  ClusterSettings settings;
  settings.apply(
      SettingsChange{objects_.cluster_version(object_),
                     {QuotaProposal::Kind::Set, objects_.supervisor_of(object_)->memory_quota()}});
  const WatchedCall call{upkeep_.initial().watch(), PluginEvent::Copy};
  const std::unique_ptr<Object> whole = upkeep_.initial().inner().clone();
  whole->set_cluster_version(settings.version());
  if (auto* const managed = dynamic_cast<ManagedObject*>(whole.get()))
    managed->set_memory_quota(settings.quota());
  // StateUpload takes upload 0 for one that it has installed.
  const UploadAnswer taken = piece.upload == 0 ? UploadAnswer{UploadAnswer::Kind::Refused}
                                               : upload_.take(piece, *whole, settings);
  if (taken.kind != UploadAnswer::Kind::Done) return answered(import_answer(taken));
  answered_ = answered;
  upload_id_ = piece.upload;
  size_ = piece.size;
  if (const std::optional<ServiceAnswer> refusal = split(*whole)) return end(*refusal);
  stage_ = Stage::Listing;
  read_partition_pages(objects_.driver(), object_, [weak = weak_from_this()](const auto& page) {
    const std::shared_ptr<PartitionImport> self = weak.lock();
    if (self != nullptr) self->on_page(page);
    return self != nullptr && self->stage_ == Stage::Listing;
  });
}

/// Fills `states_`, or returns why the backend cannot hold them.
std::optional<ServiceAnswer> PartitionImport::split(const Object& whole) {
  auto parts = dynamic_cast<const PartitionedObject&>(whole).split_partitions();
  if (!parts) return import_refusal(parts.error().message);
  const PartitionedBackend& backend = upkeep_.backend();
  std::uint64_t charged = 0;
  for (; !parts->empty(); parts->erase(parts->begin())) {
    const auto& [name, state] = *parts->begin();
    const std::optional<std::uint64_t> charge = backend.charge_for(name.size() + 1, state.size());
    if (!charge) {
      return import_refusal(
          "a key of " + std::to_string(state.size()) +
          " bytes is not supported, because it exceeds one register of the backend");
    }
    charged += *charge;
    states_.emplace_hint(states_.end(), SessionPartitions::data_prefix + name, SharedBytes{state});
  }
  const std::uint64_t quota = objects_.supervisor_of(object_)->memory_quota();
  if (charged <= quota) return std::nullopt;
  return import_answer({UploadAnswer::Kind::OverQuota, quota});
}

void PartitionImport::on_page(const std::optional<PartitionPage>& page) {
  if (!page) return end(import_refusal("too few of its members respond"));
  progressed_at_ = objects_.driver().now();
  const SessionObject& initial = upkeep_.initial();
  const SharedBytes empty{initial.clone()->apply(read_state_method())};
  for (const auto& [partition, old] : page->states) {
    if (!partition.starts_with(SessionPartitions::data_prefix)) continue;
    // A partition holds the pieces of its new state beside the old one, and the quota must have
    // room for every partition that grows.
    const auto next = states_.find(partition);
    if (next != states_.end() && next->second.size() <= method_piece_size &&
        old.size() <= next->second.size() + sessions_size_typical) {
      continue;
    }
    if (upkeep_.rules().vacancy_of(partition, old).from_ms > 0)
      ready_.push_back({partition, empty});
  }
  if (!page->next.empty()) return;
  stage_ = Stage::Emptying;
  id_ = objects_.driver().draw_number() | 1;
  advance();
}

void PartitionImport::advance() {
  if (stage_ == Stage::Ended) return;
  const auto is_drained = [&] {
    return ready_.empty() && failed_.empty() && in_flight_bytes_ == 0;
  };
  if (stage_ == Stage::Emptying && is_drained()) {
    stage_ = Stage::Writing;
    id_ += 2;
    for (const auto& [partition, state] : std::exchange(states_, {}))
      ready_.push_back({partition, state});
  }
  if (is_drained()) return end(import_answer({UploadAnswer::Kind::Done, size_}));
  // After a failure, the next round of the supervisor goes on.
  for (; !ready_.empty() && failed_.empty() && in_flight_bytes_ < import_window_bytes;
       ready_.pop_front())
    send(ready_.front());
}

void PartitionImport::send(const Job& job) {
  in_flight_bytes_ += import_round_charge + job.state.size();
  Fingerprint sum;
  sum.add(job.state.view());
  const ByteView rest = job.state.view().subspan(job.offset);
  const StatePiece piece{id_, sum.value(), job.state.size(), job.offset,
                         rest.first(std::min(rest.size(), method_piece_size))};
  const auto answered = [weak = weak_from_this(), job](const ServiceAnswer& answer) {
    if (const std::shared_ptr<PartitionImport> self = weak.lock()) self->on_sent(job, answer);
  };
  call_on_branch(objects_, object_, replace_state_method(piece), answered, view_of(job.partition));
}

void PartitionImport::on_sent(Job job, const ServiceAnswer& answer) {
  in_flight_bytes_ -= import_round_charge + job.state.size();
  const std::optional<Outcome> pushed = successful_outcome(answer);
  const auto taken = pushed ? decode_upload_answer(pushed->value) : std::nullopt;
  if (taken && taken->kind == UploadAnswer::Kind::Done) {
    progressed_at_ = objects_.driver().now();
  } else if (taken && taken->kind == UploadAnswer::Kind::More && taken->have < job.state.size()) {
    job.offset = taken->have;
    ready_.push_front(std::move(job));
  } else {
    failed_.push_back(std::move(job));
  }
  advance();
}

bool PartitionImport::poll() {
  const Duration now = objects_.driver().now();
  const bool has_stalled = now - progressed_at_ > import_stall_max;
  if (stage_ == Stage::Collecting) return !has_stalled;
  if (has_stalled && stage_ != Stage::Ended) {
    end(import_failure(
        OutcomeKind::Stale,
        "no key could be written for a minute, for lack of a quorum, memory or disk space"));
  }
  if (answered_ && now - asked_at_ > import_report_interval) {
    asked_at_ = now;
    std::exchange(answered_, nullptr)(import_answer({UploadAnswer::Kind::More, size_}));
  }
  if (now - asked_at_ > import_client_silence_max) return false;
  if (stage_ == Stage::Ended) return result_.has_value();
  if (failed_.empty()) return true;
  for (Job& job : std::exchange(failed_, {})) ready_.push_back(std::move(job));
  advance();
  return true;
}

void PartitionImport::end(const ServiceAnswer& answer) {
  stage_ = Stage::Ended;
  if (answered_) return std::exchange(answered_, nullptr)(answer);
  result_ = answer;
}

}  // namespace parley
