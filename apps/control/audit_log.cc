// SPDX-License-Identifier: Apache-2.0
#include "apps/control/audit_log.h"

#include <fmt/format.h>

#include "apps/control/backup/restore_points.h"
#include "apps/control/health/node_health.h"
#include "apps/service/object_service.h"

namespace parley {
namespace {

constexpr Duration audit_poll_interval = 200ms;
/// By ActionOutcome.
constexpr const char* action_outcome_words[] = {"done", "done-earlier", "accepted", "unknown"};

}  // namespace

std::string action_fields(const AdminAction& action, std::string_view object, const char* outcome) {
  // No user and no address is written as an empty word, so this cannot be mistaken for one.
  const auto or_unknown = [](const std::string& word) { return word.empty() ? "\"\"" : word; };
  std::string text = fmt::format("{}={} user={} address={}", action.is_dated ? "time" : "noticed",
                                 backup_time_text(action.time_ms), or_unknown(action.user),
                                 or_unknown(action.address));
  if (outcome != nullptr) text += fmt::format(" outcome={}", outcome);
  if (!object.empty()) text += fmt::format(" object={}", object);
  if (action.database >= 0) text += fmt::format(" db={}", action.database);
  if (action.id != 0) text += " restore=" + RestorePoint{action.time_ms, action.id}.text();
  return text + " action=" + action.text;
}

std::string audit_line(const AdminAction& action, std::string_view object, ActionOutcome outcome) {
  return "audit: " +
         action_fields(action, object, action_outcome_words[static_cast<std::size_t>(outcome)]);
}

AuditLog::AuditLog(NodeEnvironment& environment, const NodeHealth& health)
    : environment_(environment), health_(health), timer_(environment.driver().make_timer([this] {
        timer_->start_after(audit_poll_interval);
        flush();
      })) {}

std::uint64_t AuditLog::now_ms() const {
  return static_cast<std::uint64_t>(environment_.driver().wall_clock() / 1ms);
}

void AuditLog::start() {
  started_ms_ = now_ms();
  timer_->start_after(audit_poll_interval);
}

void AuditLog::flush() {
  if (!started_ms_ || environment_.storage().has_failed) return;
  ObjectService& service = environment_.service();
  const Deployment& deployment = service.tables().deployment;
  std::erase_if(replicas_,
                [&](const auto& each) { return deployment.object(each.first) == nullptr; });
  for (const auto& supervisor : service.supervisors()) {
    const ObjectEntry* const object = deployment.object(supervisor->route().id);
    if (object == nullptr || !object->hosts().contains(service.self())) continue;
    const Object* const replica = service.replica(object->instance);
    if (replica != nullptr && keeps_actions(service.target(object->instance).commands()))
      log_new_actions(*object, *replica, replicas_[object->instance]);
  }
}

void AuditLog::log_new_actions(const ObjectEntry& object, const Object& replica,
                               Followed& followed) {
  const std::vector<AdminAction> actions = followed.cursor.read(replica, now_ms());
  if (followed.cursor.missed() > 0) {
    environment_.log(LogLevel::Warning,
                     fmt::format("audit: object {} has applied {} administrative actions too fast "
                                 "for this node to log them",
                                 base_name(object.name), followed.cursor.missed()));
  }
  // A node that starts applies the end of its log again, and must not report that as news.
  for (const AdminAction& action : actions) {
    const bool is_new = action.is_dated ? action.time_ms >= started_ms_ : followed.was_current;
    environment_.log_private(audit_line(action, base_name(object.name),
                                        is_new ? ActionOutcome::Done : ActionOutcome::DoneEarlier));
  }
  if (followed.was_current) return;
  const InstanceHealth* const health = health_.find(object.instance);
  followed.was_current = health != nullptr && health->complete_at(environment_.now());
}

}  // namespace parley
