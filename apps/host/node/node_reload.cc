// SPDX-License-Identifier: Apache-2.0
//
// How one running node prepares and applies a reload, and the routes that request one:
//
//   POST /reload           the body is empty, or the digest that the deployment file must have
//   POST /reload/keys      reads only the key directories again
//   POST /reload/compare   changes nothing, and is refused if the file has edits to reload
//
// Only the administration socket serves them. The status is 200 or 409. The first line of the
// answer names the nodes of the process, and the rest says what changed or why it was refused.
#include <sys/stat.h>

#include <utility>

#include "apps/assembly/numbering.h"
#include "apps/host/admin/request_audit.h"
#include "apps/host/code/call_monitor.h"
#include "apps/host/keys/certificate_files.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/node/host_environment.h"
#include "apps/host/node/listener_check.h"
#include "apps/host/node/node_reporter.h"
#include "apps/host/node/node_runtime.h"
#include "apps/host/node/object_call.h"
#include "apps/host/node/program_ports.h"
#include "apps/host/node/stored_proofs.h"
#include "apps/host/os/log.h"
#include "apps/service/resp_settings.h"

namespace parley {

Result<NodeRuntime::ApplyReload> NodeRuntime::prepare_reload(const Tables& tables,
                                                             const std::string& config_hash) {
  const Deployment& deployment = tables.deployment;
  if (Status free = check_listeners(bound_, deployment, setup_.self); !free) return free.error();
  std::vector<Task> parts;
  const Result<LinkTls> tls = load_link_tls(deployment, setup_.self);
  if (!tls) return tls.error();
  parts.emplace_back([this, tls] { links_->use_tls(*tls); });
  if (client_port_ != nullptr) {
    Result<Task> port = client_port_->prepare_reload(tables);
    if (!port) return port.error();
    parts.push_back(std::move(*port));
  }
  // As at the start, a node without a Redis port does not need the password.
  const Result<Password> password = password_of(resp_of(deployment));
  parts.emplace_back([this, password] { use_password(password); });
  return ApplyReload{[this, config_hash, parts = std::move(parts)](const Reload& next) {
    process_.config_hash = config_hash;
    use_tables(next);
    if (driver_->has_failed()) return;
    objects_->reload();
    environment_->disk().follow_instances();
    control_->follow_service();
    for (const Task& part : parts) part();
    after_reload();
    // Last, so that a new password applies before the network can reach the ports. Another process
    // may have taken an address since the check, which the next reload then repeats.
    const Status moved = follow_addresses();
    reporter_->set_listen_failure(moved ? "" : moved.error().message);
    if (!moved) {
      log_error(name(), "cannot move to its new addresses: " + moved.error().message +
                            "; apply another address, or free this one and restart the node");
    }
    reload_status_.on_reload(static_cast<bool>(moved));
  }};
}

void NodeRuntime::renew_certificates(const Tables& tables) {
  std::optional<CertificateRenewal::Update> found = certificates_.poll(tables, client_port_.get());
  if (!found) return;
  post([this, update = *std::move(found)] {
    if (update.links) links_->use_tls(*update.links);
    if (update.port) update.port();
    reporter_->set_refused_certificates(update.refused);
  });
}

void NodeRuntime::use_tables(Reload next) {
  driver_->catch_up();
  if (driver_->has_failed()) return;
  const bool has_grown = next.tables->instances.size() > tables_.instances.size();
  live_.follow(next.tables);
  current_ = {next.settings, next.tables, next.keys};
  links_->reload(next);
  calls_->add_instances(tables_);
  programs_->follow_tables();
  if (const Status prepared = control_->prepare(next); !prepared) {
    driver_->fail(prepared.error());
    return finish(prepared);  // At once, because the kernel lacks the new instances.
  }
  driver_->reload(next);
  calls_->find_replicas();
  control_->follow_kernel();
  links_->dial(companions());
  proofs_->on_keys();
  reload_status_.on_keys(*next.keys);
  if (has_grown) log_instance_numbers();
  // The next start recognises the data directory by a secret that the node has now.
  const ClusterRecord record = cluster_record(tables_, setup_.self);
  if (const Result<ClusterRecord> claimed = claim_directory(directory(), record); !claimed) {
    log_warning(name(), claimed.error().message);
  }
}

/// A node that starts with an empty directory cannot derive these numbers from the file.
void NodeRuntime::log_instance_numbers() const {
  if (tables_.deployment.revision > 0 || is_numbered_by_position(tables_.deployment)) return;
  std::string keys;
  for (const InstanceRoute& route : tables_.instances) {
    keys += (keys.empty() ? "" : ", ") + route.name +
            " has instance = " + std::to_string(route.id.value);
  }
  log_info(name(), keys + "; a node with an empty directory needs these keys in its file");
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
}

void NodeRuntime::serve_reload(const HttpRequest& request, HttpListener::Respond respond) {
  if (request.method != "POST") {
    HttpResponse response = json_failure(405, "a reload must use POST");
    response.allow = "POST";
    return respond(response);
  }
  const ReloadRequest asked{.keys_only = request.path == "/reload/keys",
                            .expected_hash = request.body,
                            .compare_only = request.path == "/reload/compare"};
  if (!asked.compare_only) {
    respond = AuditedRequest{name(), request}.logging(asked.keys_only ? "reload keys" : "reload",
                                                      std::move(respond));
  }
  setup_.reload(asked, [this, respond = std::move(respond)](const ReloadOutcome& outcome) {
    post([respond, outcome] {
      respond({.status = outcome.applied ? 200 : 409,
               .body = outcome.nodes + '\n' + outcome.message + '\n'});
    });
  });
}

}  // namespace parley
