// SPDX-License-Identifier: Apache-2.0
//
// An ADO as a replicated Object. One adapter runs the ADO's role, whether that is interpreted or
// comes from a compiled plugin, so both forms have equal methods, results and snapshots.
//
//   snapshot   the number of shared variables, the name and a type fingerprint of each, the values
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/lang/ado/call_codec.h"
#include "apps/lang/mommie/interpreter.h"
#include "core/api/role_object.h"
#include "core/base/result.h"

namespace parley::ado {

struct CompiledObject {
  std::shared_ptr<const Module> module;
  std::uint32_t object = 0;       ///< Position in Module::objects.
  std::uint64_t code_digest = 0;  ///< See meaning.h.

  const ObjectType& type() const { return module->objects[object]; }
};

/// Compiles a valid source for its ADO `name`, such as "DVec[Bytes]". An empty name stands for the
/// only ADO. The error says what is wrong with the name.
Result<CompiledObject> compile_object(const SourceText& source, const std::string& name);
/// The program in which all other roles are empty.
mommie::Program program_of_object(const CompiledObject& compiled);

/// One ADO of a source, with the values of the constants. It is immutable.
class ObjectDefinition {
 public:
  /// `constants` has a value for each of the program's.
  ObjectDefinition(CompiledObject compiled, mommie::Constants constants);

  const Module& module() const { return *compiled_.module; }
  const ObjectType& type() const { return compiled_.type(); }
  /// Has the methods. An ADO without a read-only method also gets `PING`, which does nothing.
  const CallCodec& codec() const { return codec_; }
  std::uint64_t code_digest() const { return compiled_.code_digest; }
  /// Such as "DVec[Bytes]@3fa9c2d1e0b4a7c5". It changes with the code and with the constants.
  const std::string& identity() const { return identity_; }
  const mommie::Constants& constants() const { return *constants_; }
  /// The bytes that every snapshot begins with.
  ByteView snapshot_header() const { return header_; }

  /// The role in its initial state: that of the plugin, or an interpreted one if `compiled` is
  /// null.
  std::unique_ptr<Role> create_role(const RoleObjectFactory* compiled) const;
  /// Converts a snapshot of another version. Shared variables are matched by name, and new ones get
  /// their initial values. It fails if a variable was removed or has another type.
  Result<Bytes> convert(ByteView snapshot) const;
  std::string describe_snapshot(ByteView snapshot) const;

 private:
  const std::vector<mommie::Variable>& variables() const;

  CompiledObject compiled_;
  std::shared_ptr<const mommie::Constants> constants_;
  CallCodec codec_;
  std::shared_ptr<const mommie::PlannedProgram> planned_;
  std::string identity_;
  Bytes header_;
};

/// Whether the name of an object's type is the identity of an ADO. No plugin has such a name.
inline bool is_identity(std::string_view type) {
  return type.contains('@');
}

class AdoFactory final : public ObjectFactory {
 public:
  /// `compiled` is the factory of a plugin that was compiled from the ADO, or null.
  explicit AdoFactory(std::shared_ptr<const ObjectDefinition> definition,
                      std::shared_ptr<const RoleObjectFactory> compiled = nullptr)
      : definition_(std::move(definition)), compiled_(std::move(compiled)) {}

  const ObjectDefinition& definition() const { return *definition_; }
  std::unique_ptr<Object> create(const Config& config) const override;

 private:
  std::shared_ptr<const ObjectDefinition> definition_;
  std::shared_ptr<const RoleObjectFactory> compiled_;
};

/// Compiles a source and defines one of its ADOs, where each constant has its default or else the
/// least value of its type. Null: the source is invalid, or has no such ADO.
std::shared_ptr<const ObjectDefinition> define_with_defaults(const SourceText& source,
                                                             const std::string& name);

/// The factory of an object plugin, if that was compiled from an ADO. Otherwise null.
std::shared_ptr<const RoleObjectFactory> role_factory_of(const std::shared_ptr<void>& factory);

// A plugin carries its source, with a last line that names the ADO.

std::string plugin_source(const std::string& source, const std::string& name);
/// Empty if the text is not that of such a plugin.
std::string name_in_plugin_source(std::string_view text);

}  // namespace parley::ado
