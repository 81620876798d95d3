// SPDX-License-Identifier: Apache-2.0
//
// A deployment and one of its objects, as the subcommands of `parley objects` use them. If none of
// the object's nodes is running, it can run them in this process for as long as it lives.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "apps/host/startup/failure.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/parley/objects/object_client.h"
#include "apps/parley/objects/object_commands.h"
#include "apps/parley/objects/rdb_converter.h"
#include "apps/parley/stores/node_directory.h"
#include "apps/text/suggestion.h"

namespace parley {

class Served {
 public:
  /// After a failure, prints it and returns the exit code. `observes` is as in OpenOptions, for
  /// a command that only talks to running nodes.
  static std::variant<std::unique_ptr<Served>, int> open(const ObjectRequest& request,
                                                         bool observes = false) {
    auto opening = open_applied(
        request.deployment,
        {.directories = request.directories, .json = request.json, .observes = observes});
    if (const int* exit = std::get_if<int>(&opening)) return *exit;
    std::unique_ptr<Served> served{
        new Served{std::get<OpenedDeployment>(std::move(opening)), request.json}};
    const auto& objects = served->opened_.deployment.objects;
    const auto found = std::find_if(objects.begin(), objects.end(), [&](const ObjectEntry& each) {
      return each.name == request.object;
    });
    if (found == objects.end()) {
      std::vector<std::string> names;
      names.reserve(objects.size());
      for (const ObjectEntry& each : objects) names.push_back(each.name);
      return fail(exit_code::configuration,
                  "expected an object of the deployment, " + listed(names) + ", found '" +
                      request.object + "'",
                  request.json);
    }
    served->object_ = &*found;
    served->client_ = std::make_unique<HttpObjectClient>(served->opened_.deployment, *found);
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
  Result<std::shared_ptr<const Tables>> tables() const { return opened_.tables(); }
  HttpObjectClient& client() { return *client_; }

  bool is_of_application() const {
    return opened_.with_stand_ins != nullptr && object_->object.name == application_type;
  }

  bool has_whole_state() const {
    const Plugin* const backend =
        opened_.catalogue->find(PARLEY_KIND_BACKEND, object_->backend.name);
    return backend != nullptr && (backend->descriptor->guarantees & PARLEY_GUARANTEE_LOG) != 0 &&
           !has_partitions();
  }

  bool has_partitions() const {
    const Plugin* const backend =
        opened_.catalogue->find(PARLEY_KIND_BACKEND, object_->backend.name);
    return backend != nullptr &&
           (backend->descriptor->guarantees & PARLEY_GUARANTEE_PARTITIONS) != 0;
  }

  /// A new instance for this process alone.
  std::unique_ptr<Object> create() const { return factory().create(object_->object.config); }
  const ObjectFactory& factory() const { return *opened_.catalogue->object(object_->object.name); }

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

  /// Prints why a call failed, and returns the exit code.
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
  std::unique_ptr<HttpObjectClient> client_;
  std::unique_ptr<LocalNodes> nodes_;  // Destroyed first.
};

}  // namespace parley
