// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/node_service.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "apps/control/repair/divergence_guard.h"
#include "apps/host/admin/http_password.h"
#include "apps/host/dashboard/page_files.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/node/disk_monitor.h"
#include "apps/host/node/node_reporter.h"
#include "apps/host/node/object_call.h"
#include "apps/host/node/object_freeze.h"
#include "apps/host/node/object_leader.h"
#include "apps/host/node/object_state.h"
#include "apps/host/node/object_verify.h"
#include "apps/host/node/state_exports.h"
#include "apps/host/os/entropy.h"
#include "apps/service/transfer/branch_call.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

constexpr Duration answer_time_max = 9s;  // The service waits one more second for an outcome.
constexpr std::string_view objects_prefix = "/objects/";
constexpr std::string_view programs_prefix = "/programs/";

/// nullopt: the path is open to all, or the request names no user of the store.
std::optional<UserRequest> user_request_of(const HttpRequest& request) {
  const std::string_view path = request.path;
  const bool is_object = path.starts_with(objects_prefix);
  if (!is_object && !path.starts_with(programs_prefix)) return std::nullopt;
  const std::optional<BasicCredentials> given = basic_credentials(request.authorization);
  if (!given || given->user.empty() || given->user == "default") return std::nullopt;
  UserRequest named{given->user, given->password};
  const std::size_t slash = path.find('/', objects_prefix.size());
  if (is_object && slash != std::string_view::npos && object_port(path.substr(slash + 1))) {
    named.object = path.substr(0, slash).substr(objects_prefix.size());
    named.call = path.substr(slash + 1);
    named.with_state = named.call == "pull" && request.query != "state=0";
  }
  return named;
}

/// Branch numbers are consecutive, and a push returns the result of what was invoked. A named user
/// therefore gets the number with this suffix, which only this process can compute.
std::string branch_tag(const UserRequest& caller, std::string_view number) {
  static const std::string key =
      std::to_string(random_number()) + ' ' + std::to_string(random_number());
  std::string text = key;
  text.append(" ").append(caller.object).append("/").append(caller.user).append(" ").append(number);
  const Digest digest = sha256(view_of(text));
  return to_hex(ByteView{digest.bytes}.first(16)).insert(0, 1, '-');
}

HttpResponse with_branch_tag(const UserRequest& caller, HttpResponse response) {
  constexpr std::string_view start = R"({"kind":"ok","branch":")";
  std::string& body = response.body;
  if (!body.starts_with(start)) return response;
  const std::size_t end = body.find('"', start.size());
  body.insert(end, branch_tag(caller, body.substr(start.size(), end - start.size())));
  return response;
}

/// Returns false unless the query names a branch that the caller has pulled.
bool remove_branch_tag(const UserRequest& caller, std::string& query) {
  constexpr std::string_view start = "branch=";
  const std::size_t end = query.find('-');
  if (!query.starts_with(start) || end == std::string::npos) return false;
  const std::string tag = query.substr(end);
  query.resize(end);
  return equal_secrets(tag, branch_tag(caller, query.substr(start.size())));
}

/// The method of an invoke. If the audit log may need its sender, that is added as the Redis port
/// does it (apps/kv/session_audit.h).
std::string with_sender(ObjectService& objects, InstanceId object, const HttpRequest& request) {
  const resp::DataCommands* const commands = objects.target(object).commands();
  if (!keeps_actions(commands) || objects.status(object).cluster_version < cluster_version_audit)
    return request.body;
  // The prefix of a named user has an empty origin, and no other quotes than these.
  constexpr std::string_view named = "PARLEY.AS \"";
  constexpr std::string_view no_origin = R"(" "" )";
  const std::size_t user_end =
      request.body.starts_with(named) ? request.body.find(no_origin) : std::string::npos;
  const bool is_named = user_end != std::string::npos;
  const std::string method = request.body.substr(is_named ? user_end + no_origin.size() : 0);
  std::string name;
  std::istringstream{method.substr(0, 64)} >> name;
  const resp::CommandInfo* const info = commands->find(name);
  if (info == nullptr || !info->may_administer) return request.body;
  return (is_named ? request.body.substr(0, user_end) : std::string{named}) + R"(" " )" +
         request.peer.address + ' ' + (request.peer.user.empty() ? "default" : request.peer.user) +
         "\" " + method;
}

}  // namespace

void NodeService::handle(const HttpRequest& request, bool loopback, HttpListener::Respond respond) {
  const std::optional<HttpResponse> refusal = refusal_of(request, loopback);
  if (refusal && refusal->status == 401 && password_ &&
      password_->needs_hash(password_in(request.authorization)))
    return handle_after_hash(request, std::move(respond));
  // The default user's password is accepted under any name.
  const bool may_name_user =
      client_port_ != nullptr && (refusal ? refusal->status == 401 : !password_);
  const std::optional<UserRequest> named = may_name_user ? user_request_of(request) : std::nullopt;
  if (!named) return refusal ? respond(*refusal) : handle_trusted(request, std::move(respond));
  client_port_->authorize(*named, [this, caller = *named, kept = request, refusal,
                                   answer =
                                       std::move(respond)](const UserVerdict& verdict) mutable {
    if (verdict.status == 401 || (verdict.status == 0 && refusal)) {
      return answer(
          refusal.value_or(json_failure(401, "the password is wrong, or the user is disabled")));
    }
    if (verdict.status > 200) return answer(json_failure(verdict.status, verdict.text));
    if (verdict.status == 0) return handle_trusted(kept, std::move(answer));
    if (caller.call != "pull" && !remove_branch_tag(caller, kept.query)) {
      return answer(json_failure(
          403, "expected ?branch= with a branch that this user has pulled since the node started"));
    }
    kept.body.insert(0, verdict.text);
    handle_trusted(kept, [caller, reply = std::move(answer)](HttpResponse response) {
      reply(with_branch_tag(caller, std::move(response)));
    });
  });
}

/// Precondition: the caller is on this machine, and its password needs a hash.
void NodeService::handle_after_hash(const HttpRequest& request, HttpListener::Respond respond) {
  // A request that waits holds one of the listener's connections, which health checks need too.
  constexpr std::size_t waiting_logins_max = 64;
  if (passwords_.waiting() >= waiting_logins_max)
    return respond(json_failure(503, "too many passwords await their check; nothing was done"));
  passwords_.check(
      password_.value_or(Password{}), {password_in(request.authorization)}, [] { return true; },
      [this, request, answer = std::move(respond)] { handle(request, true, answer); });
}

std::optional<HttpResponse> NodeService::refusal_of(const HttpRequest& request,
                                                    bool loopback) const {
  const bool is_program = request.path.starts_with(programs_prefix);
  if (!is_program && !request.path.starts_with(objects_prefix)) return std::nullopt;
  const std::string what = is_program ? "programs" : "objects";
  if (!loopback) {
    return json_failure(
        403, what + " are served only to clients on this machine; run this on a node's host");
  }
  // A page from anywhere, open in a browser here, also calls from this machine.
  if (request.origin || !names_loopback(request.host)) {
    return json_failure(403, what +
                                 " are not served to web pages: expected no Origin header, and "
                                 "a Host header that is localhost, [::1] or in 127.0.0.0/8");
  }
  if (!password_ || password_->matches(password_in(request.authorization))) return std::nullopt;
  if (password_->empty()) {
    return json_failure(401, what +
                                 " require the password, and this node found none in [resp] "
                                 "auth_file; use its administration socket");
  }
  return json_failure(401, what + " require the password of [resp] auth_file as 'Authorization: " +
                               "Bearer PASSWORD' or Basic authentication, found " +
                               (request.authorization.empty() ? "none" : "a wrong one"));
}

HttpListener::Respond NodeService::naming_conditions(HttpListener::Respond respond) const {
  return [this, answer = std::move(respond)](HttpResponse response) {
    if (response.status < 503 || control_.is_reloading()) return answer(std::move(response));
    std::string names;
    for (const dashboard::ConditionView& each : control_.status().conditions()) {
      if (each.effect != effect_name(ConditionEffect::Warning) &&
          names.find(each.name) == std::string::npos)
        names += (names.empty() ? "" : ", ") + each.name;
    }
    if (!names.empty()) response.headers.push_back({"Parley-Conditions", names});
    answer(std::move(response));
  };
}

void NodeService::handle_trusted(const HttpRequest& request, HttpListener::Respond respond) {
  respond = naming_conditions(std::move(respond));
  const std::string_view path = request.path;
  if (path.starts_with(programs_prefix)) {
    return serve_program(request, path.substr(programs_prefix.size()), std::move(respond));
  }
  if (path.starts_with(objects_prefix)) {
    return serve_object(request, path.substr(objects_prefix.size()), std::move(respond));
  }
  const bool reads = request.method == "GET";
  std::optional<HttpResponse> page = dashboard::page_file(path);
  const bool known =
      page || path == "/status" || path == "/metrics" || path == "/healthz" || path == "/readyz";
  if (!known) return respond(json_failure(404, "no such path"));
  if (!reads) {
    HttpResponse response = json_failure(405, "this path supports only GET");
    response.allow = "GET";
    return respond(response);
  }
  if (page) return respond(*std::move(page));
  if (path == "/status") return reporter_->serve_status(std::move(respond));
  if (request.path == "/healthz") return respond({.body = "ok\n"});
  if (request.path == "/readyz") return respond(readiness(request.query));
  respond({.content_type = "text/plain; version=0.0.4; charset=utf-8", .body = metrics()});
}

HttpResponse NodeService::readiness(std::string_view query) const {
  std::optional<InstanceId> only;
  const bool must_lead = query.starts_with("leader=");
  if (must_lead || query.starts_with("object=")) {
    const InstanceRoute* const route = tables_.instance(query.substr(query.find('=') + 1));
    if (route == nullptr || tables_.deployment.object(route->id) == nullptr ||
        !route->hosts.contains(self_)) {
      return json_failure(404, "expected the name of an object that this node hosts");
    }
    only = objects_.service().serving(route->id);
  }
  const std::string because = unready_because(only);
  if (!because.empty()) return {.status = 503, .body = because + "\n"};
  if (must_lead && only) {
    const InstanceHealth* const object = health().find(*only);
    if (object == nullptr || !object->verdict(health().now()).is_leader)
      return {.status = 503, .body = "this node is not the leader\n"};
  }
  const std::string full =
      control_.disk() == nullptr ? "" : control_.disk()->writes_refused_because(only);
  if (full.empty() && control_.disk() != nullptr && control_.disk()->is_full())
    return {.body = "ready, but this node's disk is full\n"};
  if (full.empty()) return {.body = "ready\n"};
  // A load balancer must still pass the deletes that end the shortage.
  return {.status = query == "writes" ? 503 : 200,
          .body = "ready for reads and deletes only: " + full + "\n"};
}

void NodeService::serve_object(const HttpRequest& request, std::string_view rest,
                               HttpListener::Respond respond) {
  const std::size_t slash = rest.find('/');
  const InstanceRoute* instance = tables_.instance(rest.substr(0, slash));
  if (instance != nullptr) instance = tables_.instance(objects_.service().serving(instance->id));
  const std::string_view what =
      slash == std::string_view::npos ? std::string_view{} : rest.substr(slash + 1);
  const std::optional<PortId> port = object_port(what);
  const bool manages = what == "members" || what == "state";
  const bool is_object = instance != nullptr && tables_.deployment.object(instance->id) != nullptr;
  if (!is_object || (!port && !manages && what != "verify" && what != "rebuild" && what != "code" &&
                     what != "leader")) {
    return respond(
        json_failure(404,
                     "expected /objects/NAME/pull, invoke, push, code, leader, members, state, "
                     "verify or rebuild of a known object"));
  }
  if (request.method != "POST" && !(manages && request.method == "GET")) {
    HttpResponse response = json_failure(405, "calls to an object must use POST");
    response.allow = manages ? "GET, POST" : "POST";
    return respond(response);
  }
  if (!instance->hosts.contains(self_)) {
    return respond(json_failure(404, "this node does not host the object"));
  }
  if (!running()) return respond(json_failure(503, "the node is stopping; nothing was done"));
  if (what == "rebuild") {
    const Status begun = control_.divergence().rebuild(instance->id);
    if (begun)
      audited(*instance, request).log("rebuild this node's replica", ActionOutcome::Accepted);
    return respond(begun ? HttpResponse{.content_type = "application/json", .body = "{}\n"}
                         : json_failure(400, begun.error().message));
  }
  if (const std::string* const reason = driver_.node().suspension(instance->id)) {
    return respond(json_failure(503, "the object is suspended on this node: " + *reason));
  }
  if (what == "verify") return serve_verify(objects_.service(), instance->id, std::move(respond));
  if (port) return call_object(*instance, *port, request, std::move(respond));
  if (what == "state") return serve_state(*instance, request, std::move(respond));
  if (request.method == "GET") return serve_members(*instance, request, std::move(respond));
  change_object(*instance, what, request, std::move(respond));
}

AuditedRequest NodeService::audited(const InstanceRoute& instance,
                                    const HttpRequest& request) const {
  return {tables_.deployment.principals[self_.value].name, request,
          std::string{base_name(instance.name)}};
}

void NodeService::change_object(const InstanceRoute& instance, std::string_view what,
                                const HttpRequest& request, HttpListener::Respond respond) {
  constexpr std::size_t logged_body_size_max = 128;
  std::vector<std::string> words{std::string{what}};
  std::istringstream body{request.body.substr(0, logged_body_size_max)};
  for (std::string word; body >> word;) words.push_back(word);
  respond = audited(instance, request).logging(audit_words(words), std::move(respond));
  if (what == "members") return serve_members(instance, request, std::move(respond));
  if (what == "leader") {
    return serve_leader(control_.leader_mover(), tables_, instance.id, request.body,
                        std::move(respond));
  }
  serve_freeze(control_.codes(), objects_.service(), instance.id, request.body, std::move(respond));
}

bool NodeService::lacks_room_for(InstanceId program) const {
  return control_.disk()->lacks_room_for(program);
}

void NodeService::serve_program(const HttpRequest& request, std::string_view rest,
                                HttpListener::Respond respond) {
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  const InstanceRoute* instance = tables_.instance(rest.substr(0, slash));
  const std::string_view what = rest.substr(slash);
  const bool submits = request.method == "POST" && what == "/input";
  const bool watches = request.method == "GET" && what == "/events";
  if (instance == nullptr || instance->roles.empty() || (!submits && !watches)) {
    return respond(json_failure(
        404, "expected POST /programs/NAME/input or GET /programs/NAME/events of a known program"));
  }
  if (instance->role_of(self_) == nullptr) {
    return respond(json_failure(404, "this node plays no role in the program"));
  }
  if (!running()) return respond(json_failure(503, "the node is stopping; nothing was done"));
  if (submits && lacks_room_for(instance->id)) {
    const std::string& node = tables_.deployment.principals[self_.value].name;
    return respond(json_failure(507, no_space_error(node, request.body.size())));
  }
  if (submits) return programs_->submit(*instance, request.body, std::move(respond));
  programs_->tell_events(*instance, request.query, std::move(respond));
}

void NodeService::call_object(const InstanceRoute& instance, PortId port,
                              const HttpRequest& request, HttpListener::Respond respond) {
  const Object& object = *tables_.initial_state(instance.id);
  const std::string body =
      port == port_invoke ? with_sender(objects_.service(), instance.id, request) : request.body;
  Result<ObjectCall> call = read_object_call(object, port, request.query, body);
  if (!call) return respond(json_failure(400, call.error().message));
  // The client of a Byzantine backend has no replica, and learns the result only from the push.
  const ObjectEntry& entry = *tables_.deployment.object(instance.id);
  if (port == port_invoke && entry.is_byzantine()) call->answers_value = false;
  const auto name_of = [this](PrincipalId who) {
    const auto& principals = tables_.deployment.principals;
    return who.value < principals.size() ? principals[who.value].name : std::to_string(who.value);
  };
  objects_.service().submit(
      {instance.id, port, std::move(call->value), answer_time_max},
      [&object, name_of, port, answers_value = call->answers_value,
       respond = std::move(respond)](const ServiceAnswer& answer) {
        respond(outcome_response(object, port, answers_value, answer.value, name_of));
      });
}

void NodeService::serve_members(const InstanceRoute& instance, const HttpRequest& request,
                                HttpListener::Respond respond) {
  if (request.method == "GET") return members_.tell(instance, std::move(respond));
  const Result<MemberChange> change = read_member_change(tables_.deployment, request.body);
  if (!change) return respond(json_failure(400, change.error().message));
  members_.change(instance, *change, std::move(respond));
}

void NodeService::serve_state(const InstanceRoute& instance, const HttpRequest& request,
                              HttpListener::Respond respond) {
  if (const std::string why = transfer_refusal(objects_.service(), instance.id); !why.empty()) {
    return respond(json_failure(501, why));
  }
  if (request.method == "GET") {
    if (exports_ == nullptr) exports_ = std::make_shared<StateExports>(objects_.service());
    return exports_->serve(instance.id, request.query, std::move(respond));
  }
  const auto log = [asked = audited(instance, request),
                    text = request.query == "restore" ? "restore" : "import"](
                       ActionOutcome outcome) { asked.log(text, outcome); };
  write_object_state(objects_.service(), instance, request.body, log, std::move(respond));
}

}  // namespace parley
