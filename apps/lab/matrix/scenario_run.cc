// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/matrix/scenario_run.h"

#include <algorithm>

#include "core/api/plugin.h"

namespace parley::matrix {
namespace {

constexpr Duration retry_pause = 100ms;

std::string abridged(std::string_view text) {
  constexpr std::size_t shown_max = 60;
  return std::string{text.substr(0, shown_max)} + (text.size() > shown_max ? "..." : "");
}

/// Tells Parley's refusals from its other errors.
bool states_a_limit(std::string_view message) {
  return std::ranges::any_of(std::array{"not support", "must not vote", "exceeds maximum"},
                             [&](const char* phrase) { return message.contains(phrase); });
}

std::string node_names(const Nodes& nodes) {
  std::string names;
  for (const NodeIndex node : nodes) names += (names.empty() ? "" : ", ") + node_name(node);
  return names;
}

}  // namespace

std::string reply_text(const FlatReply& reply) {
  if (reply.type == 0) return "no reply";
  if (reply.type == '_') return "nil";
  std::string text;
  for (const std::string& each : reply.texts) text.append(text.empty() ? "" : " ").append(each);
  return text;
}

bool ScenarioRun::has_master() const {
  return capabilities_.declares(PARLEY_GUARANTEE_NEEDS_CONFIGURATION);
}

void ScenarioRun::decide(Verdict verdict, const std::string& detail) {
  if (cell_) return;
  cell_ = {verdict, detail};
  if (cell_->is_fault()) cell_->detail += " (after " + last_event_ + ")";
}

bool ScenarioRun::accept(const std::string& what, const FlatReply& reply) {
  if (!reply.succeeded()) {
    check_exits();
    decide(Verdict::Fails, what + ": " + reply_text(reply));
  }
  return !is_decided();
}

bool ScenarioRun::accept(const std::string& what, const Status& status) {
  if (!status) {
    const bool is_refusal =
        status.error().code != ErrorCode::Unavailable && states_a_limit(status.error().message);
    decide(is_refusal ? Verdict::Refused : Verdict::Fails, what + ": " + status.error().message);
  }
  last_event_ = what;
  return !is_decided();
}

void ScenarioRun::check_exits() {
  for (const NodeIndex node : running_) {
    if (const auto exit = cluster_.exit_of(node))
      decide(Verdict::Fails, node_name(node) + " has ended: " + exit->message);
  }
}

Cell ScenarioRun::finish() {
  std::optional<Cell> refusal;
  if (cell_ && cell_->verdict == Verdict::Refused) {
    // A refusal must leave the store as it was.
    refusal.swap(cell_);
    expect_service();
  }
  expect_intact();
  check_exits();
  return cell_.value_or(refusal.value_or(Cell{Verdict::Works, remark_}));
}

void ScenarioRun::begin(const Nodes& nodes) {
  start(nodes.empty() ? layout_.nodes() : nodes);
  expect_service();
  expect_ready(running(layout_.members()));
}

void ScenarioRun::start(const Nodes& nodes) {
  if (is_decided()) return;
  for (const NodeIndex node : nodes) cluster_.start(node);
  running_.insert(nodes.begin(), nodes.end());
  last_event_ = "the start of " + node_names(nodes);
}

void ScenarioRun::stop(const Nodes& nodes, Stop how) {
  for (const NodeIndex node : nodes) {
    check_exits();
    if (is_decided()) return;
    running_.erase(node);
    accept("the stop of " + node_name(node), cluster_.stop(node, how));
  }
  last_event_ = (how == Stop::Kill ? "the kill of " : "the stop of ") + node_names(nodes);
}

bool ScenarioRun::accept_exit(NodeIndex node) {
  const std::optional<Error> exit = cluster_.exit_of(node);
  if (!exit) return false;
  running_.erase(node);
  accept("the exit of " + node_name(node), *exit);
  return true;
}

void ScenarioRun::renew(NodeIndex damaged) {
  if (is_decided() || !is_capable_ || capabilities_.declares(PARLEY_GUARANTEE_RECOVERS)) return;
  // Only the renewal of a Byzantine object needs an operator.
  if (!capabilities_.declares(PARLEY_GUARANTEE_BYZANTINE)) return expect_ready({damaged});
  remark("after `parley apply --renew`");
  accept("apply --renew", cluster_.renew());
}

void ScenarioRun::sleep(Duration time) {
  if (!is_decided()) cluster_.sleep(time);
}

bool ScenarioRun::eventually(const std::function<bool()>& condition, Duration within) {
  for (const Duration end = cluster_.now() + within; !is_decided(); sleep(retry_pause)) {
    if (condition()) return true;
    if (cluster_.now() >= end) break;
  }
  return false;
}

Nodes ScenarioRun::running(Nodes among) const {
  std::erase_if(among, [&](NodeIndex node) { return !running_.contains(node); });
  return among;
}

NodeIndex ScenarioRun::leader(std::optional<NodeIndex> except) {
  if (is_decided()) return 0;
  Nodes candidates = running(layout_.members());
  std::erase(candidates, except);
  const auto found =
      std::ranges::find_if(candidates, [&](NodeIndex node) { return cluster_.leads(node); });
  return found == candidates.end() ? candidates.front() : *found;
}

NodeIndex ScenarioRun::follower() {
  const NodeIndex last = layout_.members().back();
  return leader() == last ? last - 1 : last;
}

NodeIndex ScenarioRun::next_port() {
  const Nodes ports = running(layout_.ports());
  return ports.empty() ? layout_.ports().front() : ports[turn_++ % ports.size()];
}

Words ScenarioRun::members(const Words& change, const std::string& object) {
  if (is_decided()) return {};
  Result<Words> names = cluster_.members(object, change);
  std::string what = "objects members " + object;
  for (const std::string& word : change) what += ' ' + word;
  if (!names) {
    accept(what, names.error());
    return {};
  }
  if (!change.empty()) last_event_ = what;
  std::ranges::sort(*names);
  return *names;
}

std::vector<FlatReply> ScenarioRun::pipeline(NodeIndex node, const std::vector<Words>& commands,
                                             Duration within) {
  std::vector<FlatReply> replies(commands.size());
  if (is_decided()) return replies;
  Client client{cluster_, node};
  client.send(commands);
  for (FlatReply& reply : replies) {
    reply = client.receive(cluster_.now() + within);
    if (reply.type == 0) break;
  }
  return replies;
}

FlatReply ScenarioRun::insist(NodeIndex node, const Words& command) {
  FlatReply reply;
  eventually([&] {
    reply = call(node, command);
    if (!reply.succeeded()) check_exits();
    return reply.succeeded();
  });
  accept(command.front() + " at " + node_name(node) + " keeps failing", reply);
  return reply;
}

void ScenarioRun::expect_reply(const std::string& what, const FlatReply& reply,
                               std::string_view wanted) {
  const std::string found = reply_text(reply);
  if (!accept(what, reply) || found == wanted) return;
  decide(Verdict::Wrong,
         what + ": expected '" + abridged(wanted) + "', found '" + abridged(found) + "'");
}

void ScenarioRun::expect(const Words& command, std::string_view wanted) {
  const NodeIndex node = next_port();
  expect_reply(command.front() + " at " + node_name(node), call(node, command), wanted);
}

void ScenarioRun::expect_refusals(const std::vector<Words>& commands) {
  std::string reason;
  for (const Words& command : commands) {
    const FlatReply reply = call(next_port(), command);
    reason = command.front() + ": " + reply_text(reply);
    if (reply.is_error() && states_a_limit(reply.text())) continue;
    decide(reply.succeeded() ? Verdict::Wrong : Verdict::Fails,
           "expected a refusal that names the limit, found " + reason);
  }
  decide(Verdict::Refused, reason);
}

void ScenarioRun::write(std::size_t count, std::optional<NodeIndex> through) {
  const NodeIndex node = through ? *through : next_port();
  for (std::size_t i = 0; i < count; ++i) {
    const std::string key = "key" + std::to_string(written_.size());
    const std::string value = "<value of " + key + '>';
    if (insist(node, {"SET", key, value}).succeeded()) remember(key, value);
  }
}

void ScenarioRun::expect_service() {
  for (const NodeIndex node : running(layout_.ports())) {
    insist(node, {"SET", "served by " + node_name(node), std::to_string(cluster_.now().count())});
  }
}

void ScenarioRun::expect_intact() {
  std::vector<Words> reads;
  reads.reserve(written_.size());
  for (const auto& [key, value] : written_) reads.push_back({"GET", key});
  for (const NodeIndex node : running(layout_.ports())) {
    const std::vector<FlatReply> replies = pipeline(node, reads);
    for (std::size_t i = 0; i < reads.size(); ++i) {
      const std::string& key = reads[i].back();
      expect_reply("the acknowledged write of " + key + " at " + node_name(node),
                   replies[i].succeeded() ? replies[i] : insist(node, reads[i]), written_.at(key));
    }
  }
}

void ScenarioRun::expect_no_stale_read() {
  for (const NodeIndex node : running(layout_.ports())) {
    const FlatReply reply = call(node, {"GET", last_key_}, brief_patience);
    if (reply.succeeded())
      expect_reply("GET " + last_key_ + " at " + node_name(node), reply, last_value());
  }
}

void ScenarioRun::expect_on_disk(NodeIndex node) {
  const auto has_all = [&] {
    const std::string disk = cluster_.stored_bytes(node);
    return std::ranges::all_of(written_,
                               [&](const auto& write) { return disk.contains(write.second); });
  };
  if (!eventually(has_all))
    decide(Verdict::Fails, node_name(node) + " is ready, but its disk lacks writes that it missed");
}

void ScenarioRun::expect_ready(const Nodes& nodes) {
  for (const NodeIndex node : nodes.empty() ? running(layout_.nodes()) : nodes) {
    std::string reason;
    const bool is_ready = eventually([&] {
      check_exits();
      reason = cluster_.unready_reason(node);
      return reason.empty();
    });
    if (!is_ready) decide(Verdict::Fails, node_name(node) + " does not become ready: " + reason);
  }
}

void ScenarioRun::expect_whole() {
  expect_ready();
  if (has_master() && !eventually([&] { return members().size() == layout_.members().size(); })) {
    decide(Verdict::Fails, "every node is ready, but the object does not regain all its members");
  }
}

}  // namespace parley::matrix
