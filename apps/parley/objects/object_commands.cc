// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/object_commands.h"
#include "apps/lang/ado/object.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

#include "apps/host/os/entropy.h"
#include "apps/parley/objects/object_client.h"
#include "apps/parley/objects/rdb_converter.h"
#include "apps/parley/objects/state_file.h"
#include "apps/parley/progress_line.h"
#include "apps/parley/server/status_query.h"
#include "apps/parley/stores/node_directory.h"
#include "apps/startup/failure.h"
#include "apps/startup/local_nodes.h"
#include "core/base/digest.h"
#include "core/objects/cluster_settings.h"
#include "core/objects/state_upload.h"
#include "core/text/quantity.h"
#include "core/text/suggestion.h"

namespace parley {
namespace {

constexpr std::size_t piece_size_max = std::size_t{512} << 10;
constexpr std::chrono::seconds version_patience{10};
constexpr std::chrono::seconds freeze_patience{30};
constexpr std::chrono::milliseconds version_pause{50};

/// A deployment and one of its objects; its nodes run while this lives.
class Served {
 public:
  /// The exit code after a failure, which is said.
  static std::variant<std::unique_ptr<Served>, int> open(const ObjectRequest& request) {
    auto opening = open_deployment(request.deployment,
                                   {.directories = request.directories, .json = request.json});
    if (const int* exit = std::get_if<int>(&opening)) return *exit;
    std::unique_ptr<Served> served{
        new Served{std::get<OpenedDeployment>(std::move(opening)), request.json}};
    const auto& objects = served->opened_.deployment.objects;
    const auto found = std::find_if(objects.begin(), objects.end(), [&](const ObjectEntry& each) {
      return each.name == request.object;
    });
    if (found == objects.end()) {
      std::vector<std::string> names;
      for (const ObjectEntry& each : objects) names.push_back(each.name);
      return fail(exit_code::configuration,
                  "expected an object of the deployment, " + listed(names) + ", found '" +
                      request.object + "'",
                  request.json);
    }
    served->object_ = &*found;
    served->client_.emplace(served->opened_.deployment, *found);
    return served;
  }

  Status start_unless_running() { return client_->anybody_listens() ? Status{} : start(); }
  /// Without their data, the nodes would found a new cluster, whose empty state would be read.
  Status start_to_read() {
    if (client_->anybody_listens()) return {};
    if (const auto here = chosen_nodes(deployment(), {}); !here) return here.error();
    if (Status stored = check_object_is_stored(deployment(), *object_); !stored) return stored;
    return start();
  }

  const Deployment& deployment() const { return opened_.deployment; }
  const ObjectEntry& object() const { return *object_; }
  HttpObjectClient& client() { return *client_; }

  bool is_of_application() const {
    return opened_.with_stand_ins != nullptr && object_->object.name == application_type;
  }

  /// The state that the object has before anything happens to it.
  Bytes initial_state() const {
    Bytes state;
    create()->snapshot(state);
    return state;
  }

  /// A new instance for this process alone.
  std::unique_ptr<Object> create() const {
    return opened_.catalogue->object(object_->object.name)->create(object_->object.config);
  }

  /// Fails unless the object's type can be converted from and to RDB.
  Result<RdbConverter> rdb_converter() const {
    std::optional<RdbConverter> converter =
        is_of_application() ? std::nullopt : RdbConverter::of(create());
    if (converter) return *std::move(converter);
    return Error{ErrorCode::Configuration,
                 "object " + object_->name +
                     ": expected an object of type kv for an RDB file, found one of type " +
                     object_->object.name};
  }

  /// Nodes that have just started need a moment to agree on their cluster version. Until then they
  /// would refuse a state that only the newest version can hold.
  Status await_cluster_version(ByteView state) {
    if (is_of_application()) return {};
    const auto holds = [&](std::uint32_t version) {
      const std::unique_ptr<Object> object = create();
      auto* const managed = dynamic_cast<ManagedObject*>(object.get());
      object->set_cluster_version(version);
      return managed == nullptr || managed->import_parts(single_part(state)) == ImportResult::Done;
    };
    const std::uint32_t newest = cluster_version_large_values;
    std::uint32_t version = client_->cluster_version().value_or(newest);
    if (version >= newest || holds(version) || !holds(newest)) return {};
    const auto end = std::chrono::steady_clock::now() + version_patience;
    while (version < newest && std::chrono::steady_clock::now() < end) {
      std::this_thread::sleep_for(version_pause);
      version = client_->cluster_version().value_or(version);
    }
    if (version >= newest) return {};
    return Error{ErrorCode::Configuration,
                 fmt::format("object {}: the data needs cluster version {}, and the object is at "
                             "version {}; nothing was changed. The object of [resp] reaches that "
                             "version once every member has run with this release",
                             object_->name, newest, version)};
  }

  /// Fails unless the object can take the state. An ADO also takes that of another version.
  Status check_type(const StateFile& file) const {
    const std::string& type = object_->object.name;
    if (type == file.type) return {};
    std::string message = "object " + object_->name + ": expected the state of a " + type +
                          ", found that of a " + file.type;
    if (ado::is_identity(type) && ado::is_identity(file.type)) {
      const auto* factory = static_cast<const ado::AdoFactory*>(opened_.catalogue->object(type));
      const Result<Bytes> converted = factory->definition().convert(file.state);
      if (converted) return {};
      message += ": " + converted.error().message;
    }
    return Error{ErrorCode::Configuration, std::move(message)};
  }

  /// Effect: says why a call failed. The exit code.
  int fail_with(const HttpAnswer& answer, const std::string& what) const {
    const bool refused = answer.status >= 400 && answer.status < 500 && answer.status != 409;
    return fail(refused || answer.status == 501 ? exit_code::configuration : exit_code::unavailable,
                "object " + object_->name + ": " + what + ": " + reason_of(answer), json_);
  }

 private:
  Served(OpenedDeployment opened, bool json) : opened_(std::move(opened)), json_(json) {}

  Status start() {
    Result<std::shared_ptr<const Tables>> tables = opened_.tables();
    if (!tables) return tables.error();
    fmt::print(
        stderr,
        "no node of the object is running; starting its nodes here until this command finishes\n");
    Result<std::unique_ptr<LocalNodes>> nodes = LocalNodes::start(opened_, *tables);
    if (!nodes) return nodes.error();
    nodes_ = std::move(*nodes);
    return {};
  }

  OpenedDeployment opened_;
  bool json_;
  const ObjectEntry* object_ = nullptr;
  std::optional<HttpObjectClient> client_;
  std::unique_ptr<LocalNodes> nodes_;  // Gone first.
};

/// Effect: the object has the state, unless the answer says otherwise.
HttpAnswer upload(HttpObjectClient& client, ByteView state) {
  StatePiece piece{.upload = random_number() | 1,
                   .fingerprint = fingerprint(state),
                   .size = state.size(),
                   .offset = 0,
                   .bytes = state.first(std::min(state.size(), piece_size_max))};
  ProgressLine progress{"importing the state"};
  for (;;) {
    progress.update(fmt::format("imported {} of {} MiB", piece.offset >> 20, state.size() >> 20));
    Bytes body;
    encode(piece, body);
    HttpAnswer answer = client.ask("POST", "state", text_of(body));
    if (answer.status != 200) return answer;
    const std::optional<UploadAnswer> taken = decode_upload_answer(view_of(answer.body));
    if (taken && taken->kind == UploadAnswer::Kind::OverQuota) {
      return {.status = 413,
              .body = fmt::format("it exceeds the memory quota of {}, and nothing was "
                                  "changed; raise [resp] memory_quota",
                                  quantity(taken->have, "byte"))};
    }
    if (!taken || taken->kind == UploadAnswer::Kind::Refused || taken->have > state.size()) {
      return {.status = 400, .body = "the file does not hold a valid state for this object"};
    }
    if (taken->kind == UploadAnswer::Kind::Done) return answer;
    piece.offset = taken->have;
    const ByteView rest = state.subspan(taken->have);
    piece.bytes = rest.first(std::min(rest.size(), piece_size_max));
  }
}

void print_members(const std::string& object, const std::string& body) {
  const nlohmann::json members = nlohmann::json::parse(body);
  fmt::print("object {}, epoch {}\n", object, members["epoch"].get<std::uint64_t>());
  for (const char* role : {"members", "learners", "standby", "clients"}) {
    if (!members.contains(role)) continue;
    std::string names;
    for (const auto& name : members[role]) names += ' ' + name.get<std::string>();
    if (!names.empty()) fmt::print("  {:<9}{}\n", role, names);
  }
}

HttpAnswer read_state(Served& served) {
  return with_progress("reading the state", [&] { return served.client().ask("GET", "state"); });
}

int export_rdb(Served& served, const std::string& file) {
  const Result<RdbConverter> converter = served.rdb_converter();
  if (!converter) return fail(converter.error());
  if (const Status started = served.start_to_read(); !started) return fail(started.error());
  const HttpAnswer answer = read_state(served);
  if (answer.status != 200) return served.fail_with(answer, "cannot read its state");
  const Result<std::uint64_t> size = converter->write(file, view_of(answer.body));
  if (!size) return fail(size.error());
  fmt::print("{}: object {} of deployment '{}' in the RDB format, {}\n", file, served.object().name,
             served.deployment().name, quantity(*size, "byte"));
  return exit_code::ok;
}

/// The members and learners that do not report a snapshot of the frozen object.
std::vector<std::string> replicas_not_frozen(const Served& served, const std::string& members) {
  const nlohmann::json roles = nlohmann::json::parse(members);
  std::vector<std::string> names;
  for (const char* role : {"members", "learners"}) {
    for (const auto& name : roles.value(role, nlohmann::json::array())) names.push_back(name);
  }
  const dashboard::ClusterStatus status = query_status(served.deployment());
  for (const dashboard::NodeStatus& node : status.nodes) {
    if (!node.answers()) continue;
    for (const dashboard::InstanceView& view : node.report->instances) {
      if (view.name == served.object().name && view.upgrade == "frozen")
        std::erase(names, node.name);
    }
  }
  return names;
}

/// A state to import, and how the report names it.
struct Imported {
  Bytes state;
  std::string description;
};

Result<Imported> read_import(const Served& served, const std::string& file) {
  if (is_rdb_file(file)) {
    const Result<RdbConverter> converter = served.rdb_converter();
    if (!converter) return converter.error();
    Result<RdbConverter::Converted> converted = converter->read(file);
    if (!converted) return converted.error();
    return Imported{std::move(converted->state), "data of " + file + ": " + converted->summary};
  }
  Result<StateFile> from = read_state_file(file);
  if (!from) return from.error();
  if (const Status fits = served.check_type(*from); !fits) return fits.error();
  std::string description = fmt::format("state of object {} of '{}', {}", from->object,
                                        from->deployment, quantity(from->state.size(), "byte"));
  return Imported{std::move(from->state), std::move(description)};
}

}  // namespace

int export_object(const ObjectRequest& request, const std::string& file, ExportFormat format) {
  const auto opening = Served::open(request);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  Served& served = *std::get<std::unique_ptr<Served>>(opening);
  if (format == ExportFormat::Rdb ||
      (format == ExportFormat::RdbIfSupported && served.rdb_converter())) {
    return export_rdb(served, file);
  }
  if (const Status started = served.start_to_read(); !started) return fail(started.error());
  const HttpAnswer answer = read_state(served);
  if (answer.status != 200) return served.fail_with(answer, "cannot read its state");
  const Status written = write_state_file(file, {.type = served.object().object.name,
                                                 .object = served.object().name,
                                                 .deployment = served.deployment().name,
                                                 .state = to_bytes(answer.body)});
  if (!written) return fail(written.error());
  fmt::print("{}: object {} of deployment '{}', {}\n", file, request.object,
             served.deployment().name, quantity(answer.body.size(), "byte"));
  return exit_code::ok;
}

int import_object(const ObjectRequest& request, const std::string& file, bool replace) {
  const auto opening = Served::open(request);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  Served& served = *std::get<std::unique_ptr<Served>>(opening);
  const Result<Imported> from = read_import(served, file);
  if (!from) return fail(from.error());
  if (const Status started = served.start_unless_running(); !started) return fail(started.error());
  if (!replace && served.is_of_application()) {
    return fail({ErrorCode::Configuration,
                 "object " + request.object +
                     ": only its application knows whether it is empty; use --replace to "
                     "overwrite it"});
  }
  if (!replace) {
    const HttpAnswer now = served.client().ask("GET", "state");
    if (now.status != 200) return served.fail_with(now, "cannot read its state");
    if (!equal(view_of(now.body), served.initial_state())) {
      return fail(
          {ErrorCode::Configuration,
           "object " + request.object +
               ": expected an empty object, found existing state; use --replace to overwrite it"});
    }
  }
  if (const Status ready = served.await_cluster_version(from->state); !ready) {
    return fail(ready.error());
  }
  const HttpAnswer done = upload(served.client(), from->state);
  if (done.status != 200) return served.fail_with(done, "the import failed");
  fmt::print("object {} of deployment '{}' now has the {}\n", request.object,
             served.deployment().name, from->description);
  return exit_code::ok;
}

int verify_object(const ObjectRequest& request) {
  const auto opening = Served::open(request);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  Served& served = *std::get<std::unique_ptr<Served>>(opening);
  const HttpAnswer answer = served.client().ask("POST", "verify");
  const auto body = nlohmann::json::parse(answer.body, nullptr, false);
  if (answer.status != 200 || !body.is_object()) return served.fail_with(answer, "not compared");
  fmt::print("{}",
             request.json ? answer.body : request.object + ": " + body.value("summary", "") + '\n');
  const std::string outcome = body.value("outcome", "");
  if (outcome == "equal") return exit_code::ok;
  return outcome == "different" ? exit_code::check_failed : exit_code::undecided;
}

int rebuild_replica(const ObjectRequest& request, const std::string& node) {
  const auto opening = Served::open(request);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  const Served& served = *std::get<std::unique_ptr<Served>>(opening);
  const Result<std::vector<PrincipalId>> chosen = chosen_nodes(served.deployment(), {node});
  if (!chosen)
    return fail(exit_code::usage, "expected a node of the deployment, found '" + node + "'", false);
  const Result<HttpAnswer> answer = AdminClient{served.deployment(), chosen->front()}.ask(
      "POST", "/objects/" + request.object + "/rebuild", {}, 10s);
  if (!answer) return fail(answer.error());
  if (answer->status != 200) return served.fail_with(*answer, node + " is not rebuilt");
  fmt::print("{}: {} will restart and rebuild its replica once the other members are available\n",
             request.object, node);
  return exit_code::ok;
}

int freeze_object(const ObjectRequest& request, bool frozen) {
  const auto opening = Served::open(request);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  Served& served = *std::get<std::unique_ptr<Served>>(opening);
  const std::string verb = frozen ? "freeze" : "unfreeze";
  const HttpAnswer answer = served.client().ask("POST", "code", verb);
  if (answer.status != 200) return served.fail_with(answer, "cannot " + verb + " it");
  if (!frozen) {
    fmt::print("object {} takes writes again\n", request.object);
    return exit_code::ok;
  }
  const HttpAnswer members = served.client().ask("GET", "members");
  if (members.status != 200)
    return served.fail_with(members, "it is frozen, but its members are unknown");
  for (const auto end = std::chrono::steady_clock::now() + freeze_patience;;) {
    const std::vector<std::string> missing = replicas_not_frozen(served, members.body);
    if (missing.empty()) break;
    if (std::chrono::steady_clock::now() > end) {
      return fail(
          exit_code::unavailable,
          fmt::format("object {} is frozen, but no snapshot is reported by {}; change no code yet. "
                      "Repeat this command, or give up with `parley objects unfreeze`",
                      request.object, listed(missing)));
    }
    std::this_thread::sleep_for(version_pause);
  }
  fmt::print(
      "object {} is frozen, and every replica has a snapshot.\n"
      "Restart each node with the new plugin or settings. {}\n",
      request.object,
      served.object().is_byzantine() ? "Then run `parley objects unfreeze`."
                                     : "Writes resume once a quorum has them.");
  return exit_code::ok;
}

int object_members(const ObjectRequest& request, const std::string& change) {
  const auto opening = Served::open(request);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  Served& served = *std::get<std::unique_ptr<Served>>(opening);
  const HttpAnswer answer = served.client().ask(change.empty() ? "GET" : "POST", "members", change);
  if (answer.status != 200) {
    return served.fail_with(answer,
                            change.empty() ? "cannot read its members" : "'" + change + "' failed");
  }
  if (request.json) {
    fmt::print("{}", answer.body);
  } else {
    print_members(request.object, answer.body);
  }
  return exit_code::ok;
}

}  // namespace parley
