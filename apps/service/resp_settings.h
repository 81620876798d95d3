// SPDX-License-Identifier: Apache-2.0
//
// The [resp] section of a deployment: the objects that clients reach, and the limits of their
// calls. The kernel carries it without reading it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "apps/service/frontend/frontend_settings.h"
#include "core/kernel/deployment.h"

namespace parley {

struct RespSettings {
  std::string object;  ///< Empty: no node has a port.
  Duration request_timeout{};
  std::size_t clients_max = 0;
  std::size_t bulk_bytes_max = 0;
  Duration idle_timeout{};             ///< 0: idle clients stay connected.
  Duration login_timeout{};            ///< Until the client has logged in.
  std::string auth_file;               ///< Empty: no password.
  std::string tls_certificate_file;    ///< Empty: no TLS.
  std::string tls_key_file;            ///< With the certificate.
  std::uint64_t memory_quota = 0;      ///< 0: derived from the members' memory limits.
  Duration clock_skew_max = 1s;        ///< How far wall clocks may differ and still agree.
  std::size_t pipeline_bytes_max = 0;  ///< Unanswered requests of one client.
  std::size_t replies_bytes_max = 0;   ///< Unread replies of all clients of a node.
  std::vector<std::string> serve{};    ///< The objects and DApps that PARLEY.CALL reaches.
  bool ordered_pipelines =
      true;  ///< False: a partitioned backend keeps the order only on each key.
  bool closes_on_outage = false;
  bool like_valkey = false;  ///< `compatibility` is "valkey-9".
  bool all_primaries = false;
  bool is_standalone = false;  ///< `mode` is "standalone".
  std::size_t io_threads = 0;  ///< With the node's own thread. 0: derived from the cores.
  /// From the cluster's revision. If it is set, `auth_file` is not read.
  std::string password_verifier{};
  /// `memory_quota` of each [[object]] that has one, by its name. Read it with configured_quota.
  std::map<std::string, std::uint64_t, std::less<>> object_quotas{};
};

/// The defaults, if the deployment has no such section.
inline const RespSettings& resp_of(const Deployment& deployment) {
  static const RespSettings absent;
  return deployment.resp == nullptr ? absent : *deployment.resp;
}

/// Whether clients have a port for the object itself.
inline bool is_served_store(const Deployment& deployment, std::string_view object) {
  return resp_of(deployment).object == object ||
         std::ranges::contains(frontends_of(deployment).entries, object, &FrontendEntry::object);
}

/// The quota of the object's own table, or else that of [resp] if that names the object.
/// 0: the members derive it from their memory.
inline std::uint64_t configured_quota(const Deployment& deployment, std::string_view object) {
  const RespSettings& resp = resp_of(deployment);
  const auto own = resp.object_quotas.find(base_name(object));
  if (own != resp.object_quotas.end()) return own->second;
  return resp.object == base_name(object) ? resp.memory_quota : 0;
}

/// Whether calls from clients can reach the object, directly or as a part of a DApp.
inline bool is_callable(const Deployment& deployment, const std::string& object) {
  const auto lists = [&](const std::vector<std::string>& names) {
    return std::ranges::find(names, object) != names.end();
  };
  return is_served_store(deployment, object) || lists(resp_of(deployment).serve) ||
         std::ranges::any_of(deployment.dapps, [&](const DAppEntry& dapp) {
           return std::ranges::any_of(dapp.parts, lists, &DAppEntry::Part::objects);
         });
}

}  // namespace parley
