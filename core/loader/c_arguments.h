// SPDX-License-Identifier: Apache-2.0
//
// The arguments that the adapters pass to a C plugin. Each class checks
// what the plugin does with it. A violation of the interface stops the process with the plugin's
// name, because a replica that continued after one could diverge from the others.
#pragma once

#include <list>
#include <string>
#include <vector>

#include "core/api/authenticator.h"
#include "core/loader/c_notes.h"

namespace parley {

/// `plugin` is the kind and name, as in "object 'counter'".
[[noreturn]] void stop_for_c_plugin(const std::string& plugin, const std::string& violation);

/// What the adapters need of a plugin's manifest.
struct CIdentity {
  explicit CIdentity(const PluginFacts& facts);

  std::string plugin;  ///< Its kind and name, for messages.
  std::uint64_t guarantees;
  std::map<std::string, const CNote*, std::less<>> notes;  ///< By the name in the manifest.
};

parley_c_bytes c_bytes(ByteView bytes);
/// Checks bytes that `plugin` hands to Parley.
ByteView bytes_from_c(const std::string& plugin, parley_c_bytes bytes);

class CPrincipals {
 public:
  explicit CPrincipals(const PrincipalSet& set);
  parley_c_principals view() const;

 private:
  std::vector<std::uint32_t> ids_;
};

/// Appends to `bytes`.
class COutput : public parley_c_output {
 public:
  COutput(const std::string& plugin, Bytes& bytes, const StateWriter* renaming = nullptr);

 private:
  static void on_append(parley_c_output* out, const void* data, std::size_t size);
  static void on_append_principals(parley_c_output* out, parley_c_principals principals);

  const std::string& plugin_;
  Bytes& bytes_;
  const StateWriter* renaming_;
};

class CConfig : public parley_c_config {
 public:
  CConfig(const CIdentity& identity, const Config& config);

 private:
  template <class Value>
  const Value* find(const char* name) const;
  [[noreturn]] void stop(const char* function, const char* name) const;
  static std::int64_t on_integer(const parley_c_config* config, const char* name);
  static parley_c_bytes on_text(const parley_c_config* config, const char* name);
  static parley_c_principals on_group(const parley_c_config* config, const char* name);
  static const parley_c_note* on_note(const parley_c_config* config, const char* name);

  const CIdentity& identity_;
  const Config& config_;
  mutable std::list<CPrincipals> groups_;
};

class CKeys : public parley_c_keys {
 public:
  explicit CKeys(const KeyRing& ring);

 private:
  static const KeyRing& ring_of(const parley_c_keys* keys);

  const KeyRing& ring_;
};

}  // namespace parley
