// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/certificate_renewal.h"

#include <fmt/format.h>

#include "apps/host/keys/certificate_files.h"
#include "apps/host/os/log.h"

namespace parley {
namespace {

CertificateWatch::Files link_certificate_files(const Deployment& deployment, PrincipalId self) {
  if (!needs_certificate(deployment, self)) return {};
  const CertificatePaths paths = certificate_paths(deployment, self);
  return {paths.certificate, paths.key, paths.authorities};
}

CertificateWatch::Files port_certificate_files(const Deployment& deployment, PrincipalId self) {
  CertificateWatch::Files files;
  for (const NodePort& port : ports_of_node(deployment, self)) {
    for (const std::string& file : {port.tls.certificate, port.tls.key, port.tls.client_ca}) {
      if (!file.empty()) files.emplace_back(file);
    }
  }
  return files;
}

/// The ports renew their certificates together, so that one message must stand for all of them.
std::string port_certificate_use(const Deployment& deployment, PrincipalId self) {
  std::vector<NodePort> ports = ports_of_node(deployment, self);
  std::erase_if(ports, [](const NodePort& port) { return port.tls.certificate.empty(); });
  if (ports.size() > 1) return "client port";
  return certificate_use_of(ports.empty() ? resp_port_name : ports.front().name);
}

/// Returns whether the node's thread has to learn of the result.
template <class Read>
bool take_renewal(CertificateWatch& watch, const Result<Read>& read, Duration now,
                  const std::string& node, std::string_view use, bool is_used) {
  const CertificateWatch::Change change = watch.on_read(read ? Status{} : read.error(), now);
  if (change == CertificateWatch::Change::Renewed && is_used)
    log_info(node,
             fmt::format("the files of the {} certificate have changed, and are in use", use));
  if (change == CertificateWatch::Change::Refused) {
    log_error_with_data(
        node, fmt::format("kept the old {} certificate, because its new files are unusable", use),
        ": " + watch.refusal());
  }
  return change != CertificateWatch::Change::None;
}

}  // namespace

CertificateRenewal::CertificateRenewal(const Deployment& deployment, PrincipalId self)
    : self_(self),
      links_(link_certificate_files(deployment, self)),
      port_(port_certificate_files(deployment, self)) {}

std::optional<CertificateRenewal::Update> CertificateRenewal::poll(const Tables& tables,
                                                                   ClientPort* port) {
  const Deployment& deployment = tables.deployment;
  const std::string use = port_certificate_use(deployment, self_);
  const Duration now = SteadyClock::now().time_since_epoch();
  const std::string& node = deployment.principals[self_.value].name;
  Update update;
  bool has_changed = false;
  if (const auto files = link_certificate_files(deployment, self_); links_.is_due(files, now)) {
    const Result<LinkTls> read = load_link_tls(deployment, self_);
    if (read) update.links = *read;
    has_changed = take_renewal(links_, read, now, node, "link", !files.empty());
  }
  if (const auto files = port_certificate_files(deployment, self_); port_.is_due(files, now)) {
    const bool is_used = port != nullptr && !files.empty();
    const Result<Task> read = is_used ? port->prepare_certificate(tables) : Result<Task>{Task{}};
    if (read) update.port = *read;
    has_changed = take_renewal(port_, read, now, node, use, is_used) || has_changed;
  }
  if (!links_.refusal().empty()) update.refused.insert("link");
  if (!port_.refusal().empty()) update.refused.insert(use);
  return has_changed ? std::optional{std::move(update)} : std::nullopt;
}

}  // namespace parley
