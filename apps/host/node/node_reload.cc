// SPDX-License-Identifier: Apache-2.0
//
// How one running node prepares and applies a reload, and the routes that request one:
//
//   POST /reload        the body is empty, or the digest that the deployment file must have
//   POST /reload/keys   reads only the key directories again
//
// Only the administration socket serves them. The status is 200 or 409. The first line of the
// answer names the nodes of the process, and the rest says what changed or why it was refused.
#include <sys/stat.h>

#include <utility>

#include "apps/host/deployment/secret_file.h"
#include "apps/host/keys/certificate_files.h"
#include "apps/host/node/node_runtime.h"
#include "apps/host/node/object_call.h"
#include "apps/host/node/stored_proofs.h"
#include "apps/host/os/log.h"
#include "apps/service/resp_settings.h"

namespace parley {
namespace {

/// Changes `live` in place, so that references to it and to its instances stay valid. The
/// instances keep the objects and factories that their machines were made from.
void adopt(Tables& live, const Tables& next) {
  live.deployment = next.deployment;
  live.catalogue = next.catalogue;
  live.seal_domain = next.seal_domain;
  live.mechanisms = next.mechanisms;
  live.authentication_rules = next.authentication_rules;
  live.dissemination_rules = next.dissemination_rules;
  for (InstanceRoute& route : live.instances) route.hosts = next.instance(route.id)->hosts;
}

}  // namespace

Result<Task> NodeRuntime::prepare_reload(const Reload& next, const std::string& config_hash) {
  const Deployment& deployment = next.tables->deployment;
  std::vector<Task> parts;
  const Result<LinkTls> tls = load_link_tls(deployment, setup_.self);
  if (!tls) return tls.error();
  parts.emplace_back([this, tls] { links_->use_tls(*tls); });
  if (client_port_ != nullptr) {
    Result<Task> port = client_port_->prepare_reload(deployment);
    if (!port) return port.error();
    parts.push_back(std::move(*port));
  }
  // As at the start, a node without a Redis port does not need the password.
  const Result<std::string> password = read_password_file(resp_of(deployment).auth_file);
  parts.emplace_back([this, password] { use_password(password); });
  return Task{[this, next, config_hash, parts = std::move(parts)] {
    process_.config_hash = config_hash;
    use_keys(next);
    for (const Task& part : parts) part();
    after_reload();
  }};
}

void NodeRuntime::use_keys(const Reload& next) {
  adopt(tables_, *next.tables);
  current_ = next;
  links_->reload(next);
  driver_->reload(next);
  proofs_->on_keys();
  reload_status_.on_keys(*next.keys);
  // The next start recognises the data directory by a secret that the node has now.
  const ClusterRecord record = cluster_record(tables_, setup_.self);
  if (const Result<ClusterRecord> claimed = claim_directory(directory(), record); !claimed) {
    log_warning(name(), claimed.error().message);
  }
}

void NodeRuntime::refresh_proof_keys() {
  if (proofs_ != nullptr) proofs_->refresh();
}

void NodeRuntime::after_reload() {
  const Deployment& deployment = tables_.deployment;
  if (!resp_of(deployment).auth_file.empty()) {
    // As at the start: readable stores or traces would bypass the password.
    ::chmod(directory().c_str(), S_IRWXU);
    if (trace_ != nullptr) {
      ::chmod(trace_path(deployment.trace.file, name()).c_str(), S_IRUSR | S_IWUSR);
    }
  }
  objects_->reload();
  reload_status_.on_reload(true);
}

void NodeRuntime::serve_reload(const HttpRequest& request, HttpListener::Respond respond) {
  if (request.method != "POST") {
    HttpResponse response = json_failure(405, "a reload must use POST");
    response.allow = "POST";
    return respond(response);
  }
  setup_.reload({.keys_only = request.path == "/reload/keys", .expected_hash = request.body},
                [this, respond = std::move(respond)](const ReloadOutcome& outcome) {
                  post([respond, outcome] {
                    respond({.status = outcome.applied ? 200 : 409,
                             .body = outcome.nodes + '\n' + outcome.message + '\n'});
                  });
                });
}

}  // namespace parley
