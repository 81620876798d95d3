// SPDX-License-Identifier: Apache-2.0
//
// The identity of one connection, and what its client has chosen for it: a name, a library and a
// database. The connection's user is in client_access.h. Pure.
#pragma once

#include "apps/kv/session_host.h"

namespace parley::resp {

class ClientProfile {
 public:
  static constexpr std::size_t name_bytes_max = 256;

  ClientProfile(std::uint64_t id, std::string address) : id_(id), address_(std::move(address)) {}

  std::uint64_t id() const { return id_; }
  const std::string& address() const { return address_; }
  const std::string& name() const { return name_; }
  std::uint32_t database() const { return database_; }
  /// Fills in only the fields that this class knows.
  ClientInfo info(const PortFacts& facts) const;

  // These return the reply to CLIENT SETNAME, CLIENT SETINFO and SELECT.
  CommandReply set_name(const std::string& name);
  CommandReply set_library(std::string_view attribute, const std::string& value);
  CommandReply select(const PortFacts& facts, std::string_view word);

  void set_read_only(bool is_read_only) { is_read_only_ = is_read_only; }
  void accept_redirects() { takes_redirects_ = true; }
  /// Applies RESET, which keeps the library and the capabilities.
  void reset();

 private:
  std::uint64_t id_;
  std::string address_;
  std::string name_;
  std::string library_name_;
  std::string library_version_;
  std::uint32_t database_ = 0;
  bool is_read_only_ = false;     ///< READONLY, which only CLIENT LIST and its filters heed.
  bool takes_redirects_ = false;  ///< CLIENT CAPA redirect. No node ever sends one.
};

/// The database that SELECT chooses with that argument; nullopt if there is no such database.
std::optional<std::uint32_t> database_named(const PortFacts& facts, std::string_view word);

}  // namespace parley::resp
