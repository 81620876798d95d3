// SPDX-License-Identifier: Apache-2.0
#include "core/loader/c_arguments.h"

#include <cstdio>
#include <cstdlib>

#include "core/text/text.h"

namespace parley {

void stop_for_c_plugin(const std::string& plugin, const std::string& violation) {
  static_cast<void>(std::fprintf(stderr, "parley: the %s violated the C interface: %s\n",
                                 plugin.c_str(), printable(violation).c_str()));
  std::abort();
}

CIdentity::CIdentity(const PluginFacts& facts)
    : plugin(kind_words(facts.kind) + " '" + facts.name + "'"), guarantees(facts.guarantees) {
  for (const PluginNote& note : facts.notes)
    notes[note.name.substr(facts.name.size() + 1)] = &declare_c_note(facts.kind, note);
}

// Neither memcpy nor a Rust slice accepts a null pointer, even with a size of zero.
parley_c_bytes c_bytes(ByteView bytes) {
  static constexpr std::uint8_t none = 0;
  return {bytes.empty() ? &none : bytes.data(), bytes.size()};
}

ByteView bytes_from_c(const std::string& plugin, parley_c_bytes bytes) {
  constexpr std::size_t piece_size_max = std::size_t{1} << 40;  // Catches negative sizes.
  if (bytes.size > (bytes.data == nullptr ? 0 : piece_size_max)) {
    stop_for_c_plugin(plugin, "it passed " + std::to_string(bytes.size) + " bytes" +
                                  (bytes.data == nullptr ? " from NULL" : ""));
  }
  return {bytes.data, bytes.size};
}

CPrincipals::CPrincipals(const PrincipalSet& set) {
  ids_.reserve(set.size());
  set.for_each([&](PrincipalId member) { ids_.push_back(member.value); });
}

parley_c_principals CPrincipals::view() const {
  static constexpr std::uint32_t none = 0;
  return {ids_.empty() ? &none : ids_.data(), ids_.size()};
}

COutput::COutput(const std::string& plugin, Bytes& bytes, const StateWriter* renaming)
    : parley_c_output{sizeof(parley_c_output), &on_append, &on_append_principals},
      plugin_(plugin),
      bytes_(bytes),
      renaming_(renaming) {}

void COutput::on_append(parley_c_output* out, const void* data, std::size_t size) {
  const auto& self = *static_cast<COutput*>(out);
  const ByteView piece = bytes_from_c(self.plugin_, {static_cast<const std::uint8_t*>(data), size});
  self.bytes_.insert(self.bytes_.end(), piece.begin(), piece.end());
}

void COutput::on_append_principals(parley_c_output* out, parley_c_principals principals) {
  const auto& self = *static_cast<COutput*>(out);
  if (self.renaming_ == nullptr) {
    stop_for_c_plugin(self.plugin_, "it called append_principals outside encode");
  }
  if (principals.count > (principals.ids == nullptr ? 0 : limits::principals_count_max)) {
    stop_for_c_plugin(self.plugin_, "it appended an invalid list of principals");
  }
  PrincipalSet set;
  for (const std::uint32_t id : std::span{principals.ids, principals.count}) {
    if (id >= limits::principals_count_max) {
      stop_for_c_plugin(self.plugin_, "it appended the invalid principal " + std::to_string(id));
    }
    set.insert(self.renaming_->renamed(PrincipalId{id}));
  }
  Writer{self.bytes_}.principals(set);
}

CConfig::CConfig(const CIdentity& identity, const Config& config)
    : parley_c_config{sizeof(parley_c_config), &on_integer, &on_text, &on_group, &on_note},
      identity_(identity),
      config_(config) {}

template <class Value>
const Value* CConfig::find(const char* name) const {
  const auto found = config_.values().find(std::string_view{name == nullptr ? "" : name});
  return found == config_.values().end() ? nullptr : std::get_if<Value>(&found->second);
}

void CConfig::stop(const char* function, const char* name) const {
  stop_for_c_plugin(identity_.plugin,
                    "it called config->" + std::string{function} + " for '" +
                        (name == nullptr ? "" : name) +
                        "', but its manifest declares nothing of that name and type");
}

std::int64_t CConfig::on_integer(const parley_c_config* config, const char* name) {
  const auto& self = *static_cast<const CConfig*>(config);
  if (const auto* number = self.find<std::int64_t>(name)) return *number;
  if (const auto* flag = self.find<bool>(name)) return *flag ? 1 : 0;
  if (const auto* duration = self.find<Duration>(name)) return duration->count();
  self.stop("integer", name);
}

parley_c_bytes CConfig::on_text(const parley_c_config* config, const char* name) {
  const auto& self = *static_cast<const CConfig*>(config);
  if (const auto* value = self.find<std::string>(name)) return c_bytes(view_of(*value));
  self.stop("text", name);
}

parley_c_principals CConfig::on_group(const parley_c_config* config, const char* name) {
  const auto& self = *static_cast<const CConfig*>(config);
  if (const auto* set = self.find<PrincipalSet>(name))
    return self.groups_.emplace_back(*set).view();
  self.stop("group", name);
}

const parley_c_note* CConfig::on_note(const parley_c_config* config, const char* name) {
  const auto& self = *static_cast<const CConfig*>(config);
  const auto found = self.identity_.notes.find(std::string_view{name == nullptr ? "" : name});
  if (found == self.identity_.notes.end()) self.stop("note", name);
  return found->second;
}

CKeys::CKeys(const KeyRing& ring)
    : parley_c_keys{sizeof(parley_c_keys),
                    [](const parley_c_keys* keys, std::uint32_t peer) {
                      return c_bytes(ring_of(keys).pair_secret(PrincipalId{peer}));
                    },
                    [](const parley_c_keys* keys) { return c_bytes(ring_of(keys).private_key()); },
                    [](const parley_c_keys* keys, std::uint32_t principal) {
                      return c_bytes(ring_of(keys).public_key(PrincipalId{principal}));
                    }},
      ring_(ring) {}

const KeyRing& CKeys::ring_of(const parley_c_keys* keys) {
  return static_cast<const CKeys*>(keys)->ring_;
}

}  // namespace parley
