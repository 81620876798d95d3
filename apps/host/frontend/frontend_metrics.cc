// SPDX-License-Identifier: Apache-2.0
#include "apps/host/frontend/frontend_metrics.h"

namespace parley {

void add_port_metrics(std::span<const PortEntrance* const> ports, MetricsText& out) {
  for (const PortEntrance* port : ports) {
    out.gauge("parley_port_connections", "Open connections of a client port.",
              {{"port", port->name}}, static_cast<double>(port->connections));
  }
  const auto add = [&](const char* name, const char* help, std::uint64_t PortEntrance::*count) {
    for (const PortEntrance* port : ports)
      out.counter(name, help, {{"port", port->name}}, static_cast<double>(port->*count));
  };
  add("parley_port_connections_total", "Connections that a client port has accepted.",
      &PortEntrance::connections_total);
  add("parley_port_refused_connections_total",
      "Connections that a client port has refused at its limit of clients.",
      &PortEntrance::refused_total);
  add("parley_port_failed_handshakes_total",
      "Clients of a TLS port that spoke no TLS, or whose certificate or the node's was refused.",
      &PortEntrance::failed_handshakes_total);
  for (const PortEntrance* port : ports) {
    if (port->tls == nullptr) continue;
    const auto expiry = static_cast<double>(port->tls->expiry());
    if (port->name == resp_port_name) {
      out.gauge("parley_resp_certificate_expiry_timestamp_seconds",
                "The earliest expiry in the certificate chain of the Redis port.", {}, expiry);
    }
  }
  for (const PortEntrance* port : ports) {
    if (port->tls == nullptr || port->name == resp_port_name) continue;
    out.gauge("parley_frontend_certificate_expiry_timestamp_seconds",
              "The earliest expiry in the certificate chain of a [[frontend]].",
              {{"port", port->name}}, static_cast<double>(port->tls->expiry()));
  }
}

void add_frontend_metrics(std::span<const FrontendServer* const> servers, MetricsText& out) {
  using Kind = CallResultKind;
  constexpr std::pair<const char*, Kind> outcomes[] = {{"ok", Kind::Ok},
                                                       {"not_applied", Kind::NotApplied},
                                                       {"unknown", Kind::Unknown},
                                                       {"not_supported", Kind::NotSupported}};
  for (const FrontendServer* server : servers) {
    if (server->entry().type != PortType::Plugin) continue;
    for (const auto& [outcome, kind] : outcomes) {
      out.counter("parley_frontend_calls_total", "Calls that a frontend has made on its object.",
                  {{"port", server->entry().name}, {"outcome", outcome}},
                  static_cast<double>(server->runner().calls_total(kind)));
    }
  }
  for (const FrontendServer* server : servers) {
    const auto& counts = server->runner().notes();
    for (const NoteDeclaration* note : server->declared_notes()) {
      out.counter("parley_frontend_notes_total", "Events that a frontend's plugin has declared.",
                  {{"port", server->entry().name}, {"note", note->name}},
                  counts.contains(note) ? static_cast<double>(counts.at(note)) : 0);
    }
  }
}

}  // namespace parley
