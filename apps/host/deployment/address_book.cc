// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/address_book.h"

#include <algorithm>

#include "apps/host/deployment/address.h"

namespace parley {
namespace {

std::string canonical_host(std::string_view address) {
  std::string host{host_of(address)};
  for (char& c : host) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  if (host.starts_with('[') && has_wildcard_host(address)) return "[::]";
  return host == "localhost" ? "127.0.0.1" : host;
}

bool is_machine_local(std::string_view address) {
  return has_wildcard_host(address) || has_loopback_host(address);
}

/// Whether a socket bound to `host` also takes the port on `other`.
bool covers_host(const std::string& host, const std::string& other) {
  return host == other || host == "[::]" || (host == "0.0.0.0" && !other.starts_with('['));
}

/// Principals with the same result run on the same machine.
std::string machine_of(const PrincipalEntry& principal) {
  // Behind port forwarding, one advertised host can stand for many machines.
  const bool forwarded =
      !principal.listen.empty() && port_suffix(principal.listen) != port_suffix(principal.address);
  if (forwarded || principal.address.empty()) return "machine of " + principal.name;
  if (is_machine_local(principal.address)) return "local machine";
  return "machine at " + canonical_host(principal.address);
}

}  // namespace

void AddressBook::add(const PrincipalEntry& principal, PrincipalId id, TableReader& table) {
  const std::string machine = machine_of(principal);
  const auto add_key = [&](const std::string& key, const std::string& address, bool is_bound) {
    const TomlEntry* entry = table.entry(key);
    if (address.empty() || entry == nullptr) return;
    const Listener listener{canonical_host(address), principal.name + '.' + key, entry->value.span};
    if (is_bound && !claim(machine, address, listener)) return;
    // Machines in different private networks may bind the same address, but not advertise it.
    if (key == "address") claim("advertised " + listener.host, address, listener);
  };
  add_key("address", principal.address, principal.listen.empty());
  add_key("listen", principal.listen, true);
  add_key("metrics", principal.metrics, true);
  add_key("resp", principal.resp, true);
  for (const PortAddressUse& use : reading_.port_addresses) {
    if (use.node != id) continue;
    const std::string owner =
        principal.name + (use.is_announced ? ".announce." : ".listen.") + use.port;
    const Listener listener{canonical_host(use.address), owner, use.place};
    claim(use.is_announced ? "advertised " + listener.host : machine, use.address, listener);
  }
}

bool AddressBook::claim(const std::string& scope, const std::string& address,
                        const Listener& listener) {
  std::vector<Listener>& others = listeners_[scope + port_suffix(address)];
  const auto taken = std::ranges::find_if(others, [&](const Listener& other) {
    return covers_host(other.host, listener.host) || covers_host(listener.host, other.host);
  });
  if (taken == others.end()) {
    others.push_back(listener);
    return true;
  }
  reading_.diagnostics
      .error(codes::address_taken, listener.place,
             listener.owner + ": address '" + address + "' is already used by " + taken->owner)
      .relate(taken->place, "first used here")
      .suggest("give each listener a port of its own");
  return false;
}

}  // namespace parley
