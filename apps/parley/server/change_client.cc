// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/change_client.h"

#include <fmt/format.h>

#include <charconv>
#include <thread>

#include "apps/control/revision/running_change.h"
#include "apps/host/admin/admin_socket.h"
#include "apps/host/deployment/read_deployment.h"
#include "apps/host/http/http_client.h"
#include "apps/host/http/http_parser.h"
#include "core/text/text.h"

namespace parley {
namespace {

using revision::ChangeView;

Result<HttpAnswer> ask_at_socket(const std::filesystem::path& socket, const HttpQuestion& question,
                                 Duration patience) {
  const Result<int> fd = connect_admin_socket(socket);
  if (!fd) return Error{ErrorCode::Unavailable, fd.error().message};
  return ask_http_over(*fd, socket.string(), question, patience);
}

template <class Answer = ChangeView>
Result<Answer> ask_for_change(const std::filesystem::path& socket, const HttpQuestion& question,
                              Duration patience) {
  const Result<HttpAnswer> answer = ask_at_socket(socket, question, patience);
  if (!answer) return Error{ErrorCode::Unavailable, answer.error().message};
  if (answer->status == 409) return Error{ErrorCode::Configuration, answer->body};
  if (answer->status == 503) return Error{ErrorCode::Unavailable, answer->body};
  const auto view = revision::decode_fields<Answer>(view_of(answer->body));
  if (answer->status == 200 && view) return *view;
  return Error{ErrorCode::Configuration,
               socket.string() + ": the node runs another release; upgrade all nodes first"};
}

}  // namespace

ChangeClient::ChangeClient(const Deployment& deployment, const std::string& node)
    : data_dir_(deployment.data_dir) {
  for (std::uint32_t i = 0; i < deployment.principals.size(); ++i) {
    const PrincipalEntry& each = deployment.principals[i];
    if (each.removed || (!node.empty() && each.name != node)) continue;
    sockets_.push_back(admin_socket_path(deployment, PrincipalId{i}));
  }
}

Result<ChangeView> ChangeClient::current() {
  Result<ChangeView> best =
      Error{ErrorCode::Unavailable, "no node of the file answers at an administration socket in " +
                                        data_dir_ + "/run; run this command on the host of a " +
                                        "node that stays in the cluster, and as its user. If the " +
                                        "cluster has never run, start all nodes, and then run " +
                                        "`parley apply --found`"};
  for (std::filesystem::path& socket : sockets_) {
    Result<ChangeView> view =
        ask_for_change(socket, {.method = "GET", .path = "/revision?details"}, 5s);
    if (!view && (best || view.error().code == ErrorCode::Unavailable)) continue;
    best = std::move(view);
    std::swap(socket, sockets_.front());
    if (best && best->is_trusted) break;
  }
  return best;
}

Result<ChangeView> ChangeClient::request(std::string_view action, std::string_view body) {
  if (body.size() > http_body_size_max) {
    return Error{ErrorCode::Configuration,
                 "expected at most 1 MiB of deployment file and sources, found " +
                     std::to_string(body.size()) + " bytes"};
  }
  const std::string path = "/revision/" + std::string{action};
  const auto post = [&](const std::string& to) {
    return ask_for_change(sockets_.front(), {.method = "POST", .path = to, .body = body}, 60s);
  };
  const auto patient_until = std::chrono::steady_clock::now() + 20s;
  Result<ChangeView> before = current();
  if (!before) return before;
  for (int attempts_left = 2;;) {
    Result<ChangeView> answer = post(path);
    if (answer || answer.error().code != ErrorCode::Unavailable) return answer;
    // A node also proposes changes by itself, such as a renewal after a loss. Only the text of
    // that refusal tells it from others with status 503, so the text is part of the protocol.
    const bool waits = answer.error().message == revision::is_proposing_message &&
                       std::chrono::steady_clock::now() < patient_until;
    if (waits) std::this_thread::sleep_for(100ms);
    // Otherwise the request may have lost to a routine decision, such as one on the voters.
    const Result<ChangeView> after = current();
    if (!after || (!waits && (attempts_left-- == 0 || after->version == before->version)))
      return answer;
    // A later revision may be another operator's. The request goes on only if it asks for the same.
    if (after->number != before->number) {
      if (!action.starts_with("apply")) return answer;
      const Result<ChangeView> plan = post("/revision/plan");
      if (!plan || plan->is_new) return answer;
    }
    before = after;
  }
}

Result<recover::RecoveryView> ChangeClient::recovery(std::string_view action,
                                                     std::string_view body) {
  const std::string path = "/recover/" + std::string{action} + "?details";
  return ask_for_change<recover::RecoveryView>(sockets_.front(),
                                               {.method = "POST", .path = path, .body = body}, 60s);
}

Result<std::vector<revision::PastRevision>> ChangeClient::history() {
  const Result<ChangeView> view = current();
  if (!view) return view.error();
  if (!view->details)
    return Error{ErrorCode::Configuration, "the node runs another release; upgrade it first"};
  return ask_for_change<std::vector<revision::PastRevision>>(
      sockets_.front(), {.method = "GET", .path = "/revision/history"}, 60s);
}

Result<std::uint64_t> ChangeClient::key_epoch() const {
  constexpr std::string_view sample = "\nparley_key_epoch ";
  const Result<HttpAnswer> answer =
      ask_at_socket(sockets_.front(), {.method = "GET", .path = "/metrics"}, 60s);
  if (!answer) return Error{ErrorCode::Unavailable, answer.error().message};
  const std::string& metrics = answer->body;
  std::uint64_t epoch = 0;
  if (const std::size_t at = metrics.find(sample); at != std::string::npos)
    std::from_chars(metrics.data() + at + sample.size(), metrics.data() + metrics.size(), epoch);
  if (epoch > 0) return epoch;
  return Error{ErrorCode::Unavailable,
               sockets_.front().string() + ": the node reports no key epoch; repeat the command"};
}

Result<ChangeView> ChangeClient::follow(ChangeView change, Duration timeout) {
  using Clock = std::chrono::steady_clock;
  const Clock::time_point began = Clock::now();
  Clock::time_point answered = began;
  Clock::time_point printed = began;
  std::string detail;
  for (; timeout == Duration{} || Clock::now() - began < timeout;
       std::this_thread::sleep_for(50ms)) {
    Result<ChangeView> view = current();
    if (!view && Clock::now() - answered > 30s) {
      return Error{ErrorCode::Unavailable,
                   "no node on this machine answers any more; the change continues, and the same "
                   "command follows it again"};
    }
    if (!view || view->version < change.version) continue;
    answered = Clock::now();
    if (view->number != change.number) {
      change.successor = view->number;
      break;
    }
    for (std::uint64_t i = change.steps_done; i < view->steps_done; ++i) {
      fmt::print(stderr, "[{}/{}] done: {}\n", i + 1, view->steps.size(), view->steps[i]);
      printed = answered;
      detail.clear();
    }
    change = std::move(*view);
    if (change.is_settled) break;
    if (change.detail.empty() || change.detail == detail || answered - printed < 1s) continue;
    detail = change.detail;
    printed = answered;
    fmt::print(stderr, "[{}/{}] {}\n", std::min(change.steps_done + 1, change.steps.size()),
               change.steps.size(), printable(detail));
  }
  return change;
}

Result<ChangeClient> change_client_for(const std::string& file, const std::string& node) {
  Deployment places = configured_directories(file);
  if (places.data_dir.empty()) {
    return Error{ErrorCode::Configuration,
                 file + ": expected a deployment file with [deployment] data_dir and [principals]"};
  }
  if (!node.empty() && !std::ranges::contains(places.principals, node, &PrincipalEntry::name))
    places.principals.emplace_back().name = node;
  return ChangeClient{places, node};
}

Result<revision::PastRevision> find_revision(const std::vector<revision::PastRevision>& history,
                                             std::uint64_t number) {
  std::string numbers;
  for (const revision::PastRevision& each : history) {
    if (each.number == number) return each;
    numbers.append(numbers.empty() ? "" : ", ").append(std::to_string(each.number));
  }
  return Error{ErrorCode::Configuration,
               fmt::format("--revision: expected one that this node has kept ({}), found {}",
                           numbers, number)};
}

}  // namespace parley
