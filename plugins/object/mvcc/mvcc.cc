// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/mvcc.h"

#include "core/api/command.h"
#include "plugins/object/mvcc/requests.h"
#include "plugins/object/mvcc/words.h"

namespace parley::mvcc {
namespace {

/// A method defers its remaining requests once it has reached one of these, so that the node's
/// other work gets a turn.
constexpr std::size_t method_result_size = std::size_t{2} << 20;
constexpr std::uint64_t method_work = 50'000;
constexpr std::uint64_t readable_events_max = 4'096;
/// No snapshot begins with this byte.
constexpr std::uint8_t description_prefix = '=';

Request request_of(Text word) {
  return word.empty() ? Request{} : Request{static_cast<Op>(word.front()), word.substr(1)};
}

}  // namespace

Bytes VersionedStore::apply(ByteView method) {
  Bytes result;
  const std::optional<CommandView> command = decode_command_view(method);
  if (!command || (command->words[0] != read_word && command->words[0] != write_word)) {
    append_reply(result, {.code = Code::Malformed});
    append_progress(result, progress());
    return result;
  }
  const bool writes = command->words[0] == write_word;
  const std::int64_t revision = state_.history.revision();
  if (writes) state_.begin_method(command->stamp_ms);
  const std::size_t versions = state_.history.versions_count();
  Allowance allowance{quota_};
  for (const Text word : std::span{command->words}.subspan(1)) {
    const Request request = request_of(word);
    if (result.size() < method_result_size && allowance.work < method_work) {
      run_request(request, writes, state_, allowance, result);
    } else {
      append_reply(result, {request.op, Code::Deferred});
    }
  }
  if (writes) state_.end_method(keep_history_ / 1ms, state_.history.versions_count() - versions);
  if (state_.history.revision() != revision) ++events_.sequence;
  append_progress(result, progress());
  return result;
}

Progress VersionedStore::progress() const {
  const History::Bounds& bounds = state_.history.bounds();
  return {.applied = state_.applied,
          .revision = bounds.revision,
          .compacted = bounds.compacted,
          .freed = std::max<std::int64_t>(bounds.unswept.revision - 1, 0),
          .used_bytes = static_cast<std::int64_t>(state_.charged_bytes()),
          .quota_bytes = std::cmp_less(quota_, counter_max) ? static_cast<std::int64_t>(quota_) : 0,
          .upkeep = state_.upkeep()};
}

void VersionedStore::replace_state(State state) {
  retire(std::exchange(state_, std::move(state)).history);
}

void VersionedStore::retire(History history) {
  if (retired_ != nullptr && !history.dismantle_slice()) retired_->push_back(std::move(history));
}

bool VersionedStore::defragment(Bytes& /*cursor*/,
                                const std::function<bool(const void*)>& /*should_move*/) const {
  if (retired_ == nullptr) retired_ = std::make_shared<std::vector<History>>();
  if (!retired_->empty() && retired_->back().dismantle_slice()) retired_->pop_back();
  return !retired_->empty();
}

bool VersionedStore::reads_only(ByteView method) const {
  Reader in{method};
  in.varint();
  in.varint();
  return in.text() != write_word;
}

bool VersionedStore::adds_data(ByteView method) const {
  const std::optional<CommandView> command = decode_command_view(method);
  return command && std::ranges::any_of(std::span{command->words}.subspan(1), [](Text word) {
           Code code = Code::Ok;
           return reach_of(request_of(word), code).adds_data;
         });
}

void VersionedStore::on_writes_lost() {
  state_.leave_behind(state_);
  ++events_.sequence;
}

void VersionedStore::on_uncommitted_kept(const StoreObject& committed) {
  state_.renumber_after(static_cast<const VersionedStore&>(committed).state_.history.revision());
}

std::uint64_t VersionedStore::logged_time_ms() const {
  return static_cast<std::uint64_t>(state_.leases.clock().logged_ms);
}

Bytes VersionedStore::tick_method(std::uint64_t stamp_ms) const {
  return encode_command({stamp_ms, {std::string{write_word}}});
}

void VersionedStore::snapshot(Bytes& out) const {
  Bytes cursor;
  snapshot_part(cursor, SIZE_MAX, out);
}

bool VersionedStore::snapshot_part(Bytes& cursor, std::size_t size, Bytes& out) const {
  if (cursor.empty()) write_head(state_, extent_, out);
  if (write_records(state_, extent_, cursor, size, out)) return true;
  end_records(out);
  return false;
}

bool VersionedStore::restore_parts(const NextPart& next) {
  PartReader in{next};
  State read = read_head(in);
  read_records(in, read);
  if (!in.finished()) return false;
  replace_state(std::move(read));
  events_ = {std::make_shared<char>()};
  return true;
}

std::unique_ptr<Object> VersionedStore::clone_for_export() const {
  auto copy = std::make_unique<VersionedStore>(*this);
  copy->extent_ = Extent::CurrentKeys;
  return copy;
}

ImportResult VersionedStore::import_parts(const NextPart& next) {
  PartReader in{next};
  State read = read_head(in);
  read_records(in, read, quota_);
  if (read.charged_bytes() > quota_) return ImportResult::OverQuota;
  // The successor's own snapshots must stay within counter_max.
  if (!in.finished() || std::max(read.applied, read.history.revision()) > counter_max / 2)
    return ImportResult::Malformed;
  read.leave_behind(state_);
  replace_state(std::move(read));
  ++events_.sequence;
  return ImportResult::Done;
}

std::unique_ptr<Object> VersionedStore::clone_without_parts() const {
  auto core = std::make_unique<VersionedStore>(*this);
  core->state_.history = History{state_.history.bounds()};
  core->state_.leases = Leases{state_.leases.clock()};
  return core;
}

bool VersionedStore::write_part(Bytes& cursor, std::size_t size, Bytes& out) const {
  const bool has_more = write_records(state_, Extent::History, cursor, size, out);
  end_records(out);
  return has_more;
}

bool VersionedStore::absorb_part(ByteView part) {
  const NextPart next = single_part(part);
  PartReader in{next};
  read_records(in, state_);
  return in.finished();
}

void VersionedStore::adopt_state(const Object& copy) {
  replace_state(static_cast<const VersionedStore&>(copy).state_);
  ++events_.sequence;
}

bool VersionedStore::read_events(const EventCursor& cursor,
                                 const std::function<void(const ObjectEvent&)>& visit) const {
  if (cursor.history != events_.history || cursor.sequence > events_.sequence ||
      events_.sequence - cursor.sequence > readable_events_max)
    return false;
  for (std::uint64_t at = cursor.sequence; at < events_.sequence; ++at)
    visit({.kind = ObjectEvent::Kind::KeyChanged});
  return true;
}

std::optional<Bytes> VersionedStore::parse_method(std::string_view words) const {
  return method_of_words(words);
}

std::string VersionedStore::describe(ByteView result) const {
  return describe_result(result);
}

std::optional<std::string> VersionedStore::refusal_for_client(ByteView result) const {
  return error_of_result(result);
}

void VersionedStore::snapshot_to_describe(Bytes& out) const {
  out.push_back(description_prefix);
  Writer{out}.raw(view_of(describe_state(state_)));
}

std::string VersionedStore::describe_snapshot(ByteView snapshot) const {
  if (Reader{snapshot}.u8() == description_prefix) return std::string{text_of(snapshot.subspan(1))};
  VersionedStore read;
  return read.restore(snapshot) ? describe_state(read.state_) : "(not understood)";
}

}  // namespace parley::mvcc
