// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/state_exports.h"

#include <algorithm>
#include <utility>

#include "apps/host/node/object_call.h"
#include "apps/host/os/log.h"
#include "apps/service/resp_settings.h"
#include "apps/service/transfer/export_parts.h"

namespace parley {
namespace {

constexpr std::ptrdiff_t shared_exports_max = 4;
constexpr Duration export_poll_interval = 10ms;
constexpr Duration export_wait_max = 10s;

HttpResponse export_refusal(std::string_view kind, std::string_view error) {
  return {
      .status = 503,
      .content_type = "application/json",
      .body = R"({"kind":")" + std::string{kind} + R"(","error":")" + std::string{error} + "\"}\n"};
}

HttpResponse capture_failure(StateCapture::Progress progress) {
  if (progress == StateCapture::Progress::NoQuorum) {
    return export_refusal("no_quorum", "too few of its members respond");
  }
  if (progress == StateCapture::Progress::Unconfirmed) {
    return export_refusal("no_quorum",
                          "the hosts run different builds of its plugin, and no majority has "
                          "confirmed this node's state; ask another member");
  }
  HttpResponse response = export_refusal(
      "preempted",
      progress == StateCapture::Progress::Lagging
          ? "this node's replica lags behind; ask another member"
          : "this node cannot read the state; ask a member, or the gateway of a Byzantine backend");
  response.status = 409;
  return response;
}

}  // namespace

/// Measures the export, and then responds with itself as the body.
class StateExports::Export final : public HttpBodyStream,
                                   public std::enable_shared_from_this<Export> {
 public:
  Export(ObjectService& objects, const Request& request, const SessionObject& state)
      : node_(objects.tables().deployment.principals[objects.self().value].name),
        job_(objects.background()),
        object_(request.object),
        respond_(request.respond),
        parts_(std::in_place, state, request.is_foreign,
               resp_of(objects.tables().deployment).like_valkey) {
    job_.pin(object_, [this] {
      cancel(
          "an export was ended, because the data that clients have changed since it began takes "
          "too much memory");
    });
  }

  InstanceId object() const { return object_; }
  bool is_cancelled() const { return !parts_; }
  bool is_measuring() const { return respond_ != nullptr; }

  void measure() {
    if (!parts_) return;
    if (parts_->measure_part()) return job_.request(Urgency::Awaited, [this] { measure(); });
    size_ = parts_->size();
    std::exchange(respond_, nullptr)(
        {.content_type = "application/octet-stream", .body = {}, .stream = shared_from_this()});
  }
  void cancel(const std::string& why) {
    log_warning(node_, why);
    job_.unpin();
    parts_.reset();
    if (is_measuring()) std::exchange(respond_, nullptr)(json_failure(503, why));
  }

  std::uint64_t size() const override { return size_; }
  void await_turn(const std::function<void()>& go) override { job_.request(Urgency::Awaited, go); }
  std::string_view next_part() override { return text_of(parts_ ? parts_->next() : ByteView{}); }

 private:
  std::string node_;
  BackgroundJob job_;
  InstanceId object_;
  HttpListener::Respond respond_;
  std::optional<ExportParts> parts_;
  std::uint64_t size_ = 0;
};

StateExports::StateExports(ObjectService& objects)
    : objects_(objects), timer_(objects.driver().make_timer([this] { poll(); })) {}

void StateExports::serve(InstanceId object, std::string_view query, HttpListener::Respond respond) {
  constexpr std::string_view key = "format=";
  const bool is_foreign = query.starts_with(key);
  const auto& initial =
      dynamic_cast<const SessionObject&>(*objects_.tables().initial_state(object));
  if (is_foreign && !has_foreign_format(initial.inner(), query.substr(key.size()))) {
    return respond(json_failure(400, "the object cannot be exported in this format"));
  }
  waiting_.push_back(
      {object, is_foreign, std::move(respond), objects_.driver().now() + export_wait_max});
  poll();
}

void StateExports::poll() {
  review_running();
  while (!waiting_.empty() && advance(waiting_.front())) waiting_.pop_front();
  if (!waiting_.empty() || !running_.empty()) timer_->start_after(export_poll_interval);
}

void StateExports::review_running() {
  std::erase_if(running_, [&](const std::shared_ptr<Export>& each) {
    // The connection is the only other owner.
    if (!each->is_measuring() && each.use_count() == 1) return true;
    if (each->is_cancelled()) return true;
    // The copy outlives an instance that was deleted after a handover.
    const bool is_deleted = objects_.tables().instance(each->object()) == nullptr;
    if (is_deleted || objects_.driver().suspension(each->object()) == nullptr) return false;
    each->cancel("an export was ended, because its object is suspended on this node");
    return true;
  });
}

/// Only an object that has a clone for exports is known to share its memory with that clone.
bool StateExports::has_room_for(InstanceId object) const {
  const auto count = std::ranges::count(running_, object, &Export::object);
  if (count == 0) return true;
  const auto* const managed = dynamic_cast<const ManagedObject*>(objects_.replica(object));
  return count < shared_exports_max && managed != nullptr && managed->clone_for_export() != nullptr;
}

/// Returns whether the request has been answered or has become an export.
bool StateExports::advance(Request& request) {
  ServiceDriver& driver = objects_.driver();
  const InstanceId serving = objects_.serving(request.object);
  if (std::exchange(request.object, serving) != serving) capture_.reset();
  if (objects_.supervisor_of(serving) == nullptr) {
    capture_.reset();
    request.respond(capture_failure(StateCapture::Progress::NoReplica));
    return true;
  }
  if (!capture_) {
    if (driver.now() >= request.waits_until) {
      request.respond(export_refusal("busy", "this node is busy with other exports"));
      return true;
    }
    if (!has_room_for(request.object)) return false;
    capture_.emplace(objects_, request.object);
  }
  const StateCapture::Progress progress = capture_->poll();
  if (progress == StateCapture::Progress::Waiting) return false;
  if (progress != StateCapture::Progress::Captured) {
    capture_.reset();
    request.respond(capture_failure(progress));
    return true;
  }
  running_.push_back(std::make_shared<Export>(objects_, request, capture_->state()));
  capture_.reset();
  running_.back()->measure();
  return true;
}

}  // namespace parley
