// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/service.h"

#include "core/base/digest.h"

namespace parley::etcd {
namespace {

/// Kubernetes decides by this number whether it can trust the answers to progress requests.
constexpr Text announced_version = "3.6.0";
constexpr std::int64_t alarm_activation = 1;

}  // namespace

std::int64_t id_of_name(Text name) {
  return name.empty() ? 0 : static_cast<std::int64_t>(fingerprint(view_of(name)) | 1);
}

void Service::on_opened(Rpc& rpc) const {
  if (port_.is_leaderless && rpc.needs_leader()) rpc.fail(mvcc::Code::NoLeader);
}

void Service::on_closed(const Rpc& rpc) {
  if (rpc.route().handling == Handling::Watch) watches_.on_closed(rpc);
}

void Service::on_message(const SharedRpc& rpc, Text message) {
  const std::int64_t revision = store_.floor().revision;
  switch (rpc->route().handling) {
    case Handling::Store:
    case Handling::KeepAlive:
      return call_store(rpc, message);
    case Handling::Watch:
      return watches_.on_request(rpc, message);
    case Handling::Status:
      return after_read(
          rpc, false, [this, rpc](const mvcc::Reply& reply, const mvcc::Progress& at) {
            reply.code == mvcc::Code::Ok ? answer_status(*rpc, at) : rpc->fail(reply.code);
          });
    case Handling::MemberList:
      return answer_members(*rpc);
    case Handling::Alarm:
      if (mvcc::Message{message, "n"}.number(1) != alarm_activation)
        return rpc->reply(revision, {});
      return rpc->fail({status_unimplemented, "Parley has no alarms; see `parley status`"});
    case Handling::Defragment:
      return rpc->reply(revision, {});
    case Handling::Version: {
      const std::string quoted = '"' + std::string{announced_version} + '"';
      return rpc->reply_page(200, "{\"etcdserver\":" + quoted + ",\"etcdcluster\":" + quoted + '}');
    }
    case Handling::Health:
    case Handling::Liveness:
      return answer_health(rpc);
  }
}

void Service::call_store(const SharedRpc& rpc, Text message) {
  const mvcc::Op op = rpc->route().op;
  host_.note(*rpc->route().note);
  mvcc::Code code = mvcc::Code::Ok;
  const mvcc::Reach reach = mvcc::reach_of({op, message}, code);
  if (code == mvcc::Code::Ok && reach.writes && message.size() > mvcc::request_size_max)
    code = mvcc::Code::RequestTooLarge;
  if (code != mvcc::Code::Ok) return rpc->fail(code);
  if (!rpc->reserve(message.size())) return rpc->fail(mvcc::Code::TooManyRequests);
  std::int64_t awaited = 0;
  if (op == mvcc::Op::Compact) {
    const mvcc::Message compaction{message, "nn"};
    awaited = compaction.flag(2) ? compaction.number(1) : 0;
  }
  Job job{
      op, std::string{message}, rpc,
      [this, rpc, awaited, size = message.size()](const mvcc::Reply& reply, const mvcc::Progress&) {
        rpc->release(size);
        if (reply.code != mvcc::Code::Ok) return rpc->fail(reply.code);
        if (awaited > 0) return compactions_.push_back({rpc, awaited, reply.revision});
        rpc->reply(reply.revision, reply.body);
        rpc->finish_if_answered();
      }};
  if (reach.writes) return store_.write(std::move(job), reach.adds_data);
  store_.read(std::move(job), !reach.is_serializable);
}

void Service::after_read(const SharedRpc& rpc, bool is_linearizable, Job::Done answer) {
  if (!rpc->reserve(0)) return rpc->fail(mvcc::Code::TooManyRequests);
  const auto done = [rpc, kept = std::move(answer)](const mvcc::Reply& reply,
                                                    const mvcc::Progress& progress) {
    rpc->release(0);
    kept(reply, progress);
  };
  store_.read(revision_job(rpc, done), is_linearizable);
}

void Service::answer_status(Rpc& rpc, const mvcc::Progress& progress) const {
  const FrontendStatus node = host_.status();
  const bool has_leader = !node.leader.empty() && !port_.is_leaderless;
  // etcdctl divides by the size.
  const std::int64_t size = std::max<std::int64_t>(progress.used_bytes, 1);
  std::string response = mvcc::numbers_message(
      3, {size, has_leader ? id_of_name(node.leader) : 0, progress.applied,
          std::max<std::int64_t>(static_cast<std::int64_t>(node.term), 1), progress.applied});
  mvcc::MessageWriter out{response};
  mvcc::add_text(out, 2, announced_version);
  if (!has_leader) mvcc::add_text(out, 8, mvcc::status_of(mvcc::Code::NoLeader).message);
  mvcc::add_number(out, 9, size);
  mvcc::add_number(out, 12, progress.quota_bytes);
  rpc.reply(progress.revision, response);
}

/// Clients use the list to find endpoints, so it has the nodes with this port, whether they vote or
/// not.
void Service::answer_members(Rpc& rpc) const {
  const FrontendStatus node = host_.status();
  const std::string scheme = node.has_tls ? "https://" : "http://";
  std::string response;
  mvcc::MessageWriter out{response};
  for (const auto& [name, address] : node.addresses) {
    mvcc::MessageWriter member{out, 2};
    mvcc::add_number(member, 1, id_of_name(name));
    mvcc::add_text(member, 2, name);
    mvcc::add_text(member, 4, scheme + address);
  }
  rpc.reply(store_.floor().revision, response);
}

void Service::answer_health(const SharedRpc& rpc) {
  const auto answer = [rpc](mvcc::Code code) {
    const bool is_healthy = code == mvcc::Code::Ok;
    rpc->reply_page(is_healthy ? 200 : 503,
                    std::string{R"({"health":")"} + (is_healthy ? "true" : "false") +
                        R"(","reason":")" + std::string{mvcc::status_of(code).message} + "\"}");
  };
  if (rpc->route().handling == Handling::Liveness) return answer(mvcc::Code::Ok);
  if (port_.is_leaderless) return answer(mvcc::Code::NoLeader);
  after_read(rpc, true,
             [answer](const mvcc::Reply& reply, const mvcc::Progress&) { answer(reply.code); });
}

bool Service::advance() {
  bool has_more = store_.flush();
  // The answers to watches' requests, and the pages, are then sent in this same turn.
  if (watches_.advance()) {
    store_.flush();
    has_more = true;
  }
  std::erase_if(compactions_, [&](const Compaction& each) {
    if (store_.floor().freed >= each.compacted) each.rpc->reply(each.revision, {});
    return !each.rpc->is_open();
  });
  return has_more;
}

}  // namespace parley::etcd
