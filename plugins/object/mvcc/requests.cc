// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/mvcc/requests.h"

#include "core/base/digest.h"
#include "plugins/object/mvcc/wire/changes.h"

namespace parley::mvcc {
namespace {

/// A page of changes ends with the first revision that reaches one of these.
constexpr std::size_t page_size = std::size_t{512} << 10;
constexpr std::uint64_t page_work = 20'000;

Code run_compact(std::int64_t revision, History& history) {
  if (revision > history.revision()) return Code::FutureRevision;
  if (revision == 0 && history.compacted() == 0) return Code::Ok;
  if (revision <= history.compacted()) return Code::Compacted;
  history.compact(revision);
  return Code::Ok;
}

/// A counter would repeat after a restore, and the holder of a lost lease would renew another's.
std::int64_t unused_lease_id(const State& state) {
  Fingerprint sum;
  sum.add(static_cast<std::uint64_t>(state.applied));
  sum.add(static_cast<std::uint64_t>(state.leases.clock().logged_ms));
  for (std::uint64_t attempt = 0;; ++attempt) {
    sum.add(attempt);
    // Clients print an id in hexadecimal, and expect 16 digits.
    const auto id = static_cast<std::int64_t>(sum.value() >> 2 | std::uint64_t{1} << 62);
    if (state.leases.find(id) == nullptr) return id;
  }
}

Code run_grant(const Message& grant, State& state, const Allowance& allowance,
               std::string& response) {
  if (grant.number(1) > Leases::ttl_seconds_max) return Code::TtlTooLarge;
  if (state.leases.find(grant.number(2)) != nullptr) return Code::LeaseExists;
  if (!allowance.has_room(state, Leases::charge)) return Code::NoSpace;
  const std::int64_t id = grant.number(2) != 0 ? grant.number(2) : unused_lease_id(state);
  const std::int64_t ttl_seconds = std::max(grant.number(1), Leases::ttl_seconds_min);
  state.leases.start(id, ttl_seconds);
  response = numbers_message(2, {id, ttl_seconds});
  return Code::Ok;
}

void run_keep_alive(std::int64_t id, Leases& leases, std::string& response) {
  const Lease* const lease = leases.find(id);
  const std::int64_t ttl_seconds = lease == nullptr ? 0 : lease->ttl_seconds;
  if (lease != nullptr) leases.start(id, ttl_seconds);
  response = numbers_message(2, {id, ttl_seconds});
}

void run_time_to_live(const Message& request, const State& state, std::string& response) {
  const Lease* const lease = state.leases.find(request.number(1));
  if (lease == nullptr) {
    response = numbers_message(2, {request.number(1), -1});
    return;
  }
  response =
      numbers_message(2, {lease->id, state.leases.remaining_seconds(*lease), lease->ttl_seconds});
  if (!request.flag(2)) return;
  MessageWriter out{response};
  for (const Version& each : state.history.keys_of_lease(lease->id)) add_text(out, 5, each.key());
}

/// The requests whose fields are one or two numbers.
Code run_simple(const Request& request, State& state, Allowance& allowance, std::string& response) {
  const Message in{request.message, "nn"};
  if (!in.is_valid()) return Code::Malformed;
  switch (request.op) {
    case Op::Compact:
      return run_compact(in.number(1), state.history);
    case Op::Grant:
      return run_grant(in, state, allowance, response);
    case Op::Revoke:
      if (state.leases.find(in.number(1)) == nullptr) return Code::LeaseNotFound;
      allowance.work += state.revoke(in.number(1));
      return Code::Ok;
    case Op::KeepAlive:
      run_keep_alive(in.number(1), state.leases, response);
      return Code::Ok;
    case Op::TimeToLive:
      run_time_to_live(in, state, response);
      return response.size() > allowance.reply_size_max() ? Code::ReplyTooLarge : Code::Ok;
    case Op::Leases:
      for (auto at = state.leases.from(INT64_MIN); at; at.next())
        MessageWriter{response}.add_message(2, numbers_message(1, {at->id}));
      return Code::Ok;
    default:
      return Code::Malformed;
  }
}

Text encode_pair(const Version* version, std::string& buffer) {
  buffer.clear();
  MessageWriter out{buffer};
  if (version != nullptr) version->write_pair(out);
  return buffer;
}

/// Without an error, the page has all changes up to the revision of the result.
Reply read_changes(const ChangesRequest& request, const History& history, Allowance& allowance,
                   Bytes& page) {
  Reply reply{Op::Changes, Code::Ok, history.revision()};
  if (request.first < history.compacted()) return {Op::Changes, Code::Compacted, reply.revision};
  const std::uint64_t work_max = allowance.work + page_work;
  std::int64_t revision = 0;
  std::size_t size_before = 0;  // Without that revision.
  std::string pair;
  std::string previous;
  history.visit_changes(request.first, request.keys, [&](const Version& each) {
    const bool is_full =
        each.revision() != revision && (page.size() >= page_size || allowance.work >= work_max);
    if (std::exchange(revision, each.revision()) != each.revision()) size_before = page.size();
    ++allowance.work;
    if (!is_full && request.keys.contains(each.key())) {
      const bool has_previous = request.wants_previous && revision > history.compacted();
      append_change(
          page, {revision, each.is_deletion(), each.key(), encode_pair(&each, pair),
                 encode_pair(has_previous ? history.value_before(each.key(), revision) : nullptr,
                             previous)});
    }
    if (!is_full && page.size() <= allowance.reply_size_max()) return true;
    page.resize(size_before);
    reply.revision = revision - 1;
    if (revision == request.first) reply.code = Code::ReplyTooLarge;
    return false;
  });
  reply.body = text_of(page);
  return reply;
}

}  // namespace

void run_request(const Request& request, bool may_write, State& state, Allowance& allowance,
                 Bytes& result) {
  Code code = Code::Ok;
  std::string response;
  if (request.op == Op::Changes) {
    Bytes page;
    if (const std::optional<ChangesRequest> changes = ChangesRequest::decode(request.message))
      return append_reply(result, read_changes(*changes, state.history, allowance, page));
    code = Code::Malformed;
  } else if (is_operation(request.op)) {
    Operation operation;
    code = parse_operation(request, operation);
    if (code == Code::Ok && !may_write && reach_of(operation).writes) code = Code::Malformed;
    if (code == Code::Ok) code = run_operation(operation, state, allowance, response);
  } else {
    const bool is_allowed = may_write || !reach_of(request, code).writes;
    code = is_allowed ? run_simple(request, state, allowance, response) : Code::Malformed;
  }
  append_reply(result,
               {request.op, code, state.history.revision(), code == Code::Ok ? response : Text{}});
}

}  // namespace parley::mvcc
