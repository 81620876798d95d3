// SPDX-License-Identifier: Apache-2.0
#include "apps/host/frontend/port_secrets.h"

#include <ctime>

#include "apps/host/deployment/secret_file.h"
#include "apps/host/deployment/text_file.h"
#include "apps/host/keys/secrets.h"
#include "apps/host/os/log.h"
#include "apps/service/resp_settings.h"
#include "core/api/frontend.h"

namespace parley {
namespace {

Error port_error(const NodePort& port, const std::string& message) {
  return {ErrorCode::Configuration, port.title() + ' ' + message};
}

Result<TlsIdentity> read_port_identity(const Catalogue& catalogue, const NodePort& port) {
  constexpr std::size_t authorities_size_max = std::size_t{4} << 20;
  TlsIdentity::PortOptions options;
  if (port.type == PortType::Plugin) {
    const auto* const factory =
        catalogue.factory<FrontendFactory>(PARLEY_KIND_FRONTEND, port.entry->plugin.name);
    if (factory != nullptr) options.protocols = factory->tls_protocols();
  }
  std::string authorities;
  if (const std::string& file = port.tls.client_ca; !file.empty()) {
    Result<std::string> text = read_text_file(file, authorities_size_max);
    if (!text || text->size() > authorities_size_max) {
      return Error{ErrorCode::Configuration,
                   "tls_client_ca_file: cannot read " + file + ": " +
                       (text ? "it is larger than 4 MiB" : text.error().message)};
    }
    authorities = std::move(*text);
    options.client_authorities = PemFile{file, authorities};
  }
  return TlsIdentity::read(port.tls.certificate, port.tls.key, options);
}

}  // namespace

Result<SecretsByPort> read_port_certificates(const Tables& tables, PrincipalId node) {
  SecretsByPort secrets;
  for (const NodePort& port : ports_of_node(tables.deployment, node)) {
    PortSecrets& read = secrets[port.name];
    if (port.tls.certificate.empty()) continue;
    Result<TlsIdentity> identity = read_port_identity(*tables.catalogue, port);
    if (!identity) return port_error(port, identity.error().message);
    read.tls = std::make_shared<const TlsIdentity>(std::move(*identity));
  }
  return secrets;
}

Result<SecretsByPort> read_port_secrets(const Tables& tables, PrincipalId node) {
  const Deployment& deployment = tables.deployment;
  // A node without a Redis port does not need the password.
  const Result<Password> shared =
      has_redis_port(deployment, node) ? password_of(resp_of(deployment)) : Password{};
  if (!shared) return shared.error();
  Result<SecretsByPort> secrets = read_port_certificates(tables, node);
  if (!secrets) return secrets;
  for (const NodePort& port : ports_of_node(deployment, node)) {
    if (port.type == PortType::Redis) secrets->at(port.name).password = *shared;
    if (port.type != PortType::Sentinel) continue;
    Result<std::string> own = read_password_file(port.entry->auth_file, "auth_file");
    if (!own) return port_error(port, own.error().message);
    secrets->at(port.name).password = Password{std::move(*own)};
  }
  return secrets;
}

Status check_port_files(const Deployment& deployment, const Catalogue& catalogue, PrincipalId node,
                        const std::function<bool(const std::string&)>& is_here) {
  for (const NodePort& port : ports_of_node(deployment, node)) {
    const std::string& password =
        port.type == PortType::Redis ? resp_of(deployment).auth_file : port.entry->auth_file;
    if (!password.empty() && is_here(password)) {
      if (const auto read = read_password_file(password, "auth_file"); !read)
        return port_error(port, read.error().message);
    }
    const auto& tls = port.tls;
    if (tls.certificate.empty() || !is_here(tls.certificate) || !is_here(tls.key) ||
        (!tls.client_ca.empty() && !is_here(tls.client_ca)))
      continue;
    if (const auto read = read_port_identity(catalogue, port); !read)
      return port_error(port, read.error().message);
  }
  return {};
}

Status check_certificate_dates(const Deployment& deployment, PrincipalId node,
                               const SecretsByPort& secrets) {
  const std::int64_t now = std::time(nullptr);
  for (const NodePort& port : ports_of_node(deployment, node)) {
    const std::shared_ptr<const TlsIdentity>& tls = secrets.at(port.name).tls;
    if (tls == nullptr) continue;
    if (const std::string why = tls->bundle().front().invalid_at(now); !why.empty()) {
      return port_error(port, "tls_certificate_file: expected a valid certificate chain in " +
                                  port.tls.certificate + ", found a certificate that " + why);
    }
    for (const BundledCertificate& other : tls->bundle().subspan(1)) {
      const std::string fault = other.invalid_at(now);
      if (fault.empty()) continue;
      log_warning(port.name, port.tls.certificate + ": the certificate of '" + other.subject +
                                 "' " + fault + "; clients that need it cannot connect");
    }
  }
  return {};
}

}  // namespace parley
