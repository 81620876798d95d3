// SPDX-License-Identifier: Apache-2.0
//
// What everything of a protocol is called in C++, and of which type it is there.
#pragma once

#include <string>
#include <vector>

#include "apps/lang/cpp/cpp_scope.h"
#include "apps/lang/properties/tables.h"

namespace parley::properties {

/// Of whatever a source gives names to.
const CppReserved& reserved_by_agents();

/// By positions in the protocol.
struct CppNames {
  /// `outside`: of the classes of all protocols.
  CppNames(const Protocol& protocol, const Records& records, CppScope& outside);
  CppNames(const CppNames&) = delete;  // Scopes point to the one around them.
  CppNames& operator=(const CppNames&) = delete;

  std::string type;
  CppScope scope;  ///< Of the class.
  std::vector<std::string> properties{};
  std::vector<std::string> seen{};    ///< As bindings saw the property last; empty: none looks.
  std::vector<std::string> given{};   ///< What members took of the property; empty: none can.
  std::vector<std::string> flows{};   ///< What the flow brought.
  std::vector<std::string> shared{};  ///< What the entity announces of it; empty: nothing.
  std::vector<std::string> parts{};   ///< Of contributions, by channel.
  std::vector<std::string> delays{};
  std::vector<std::string> upcalls{}, rules{}, bindings{};
  std::vector<std::string> updates{};  ///< What runs the bindings of a property.
};

bool is_update(const Binding& binding);

/// `std::uint64_t`
std::string cpp_type(const Type& type);
/// Of a table, or of what a [delay] remembers. Precondition: there are indexes.
std::string cpp_key_type(const std::vector<Type>& indexes);
/// What holds the values of a property: `std::optional<bool>`
std::string cpp_entries_type(const Property& property);
/// What update() is given of the property: of a table by View also which view is the present one.
std::string cpp_target(const Property& property, const std::string& name);
std::string cpp_fold(Fold fold);
/// `UpdateOp::Union`, and how [mono] guards it, if it does.
std::string cpp_update(UpdateOp op, Mono mono);
bool guards(Mono mono);
std::string cpp_mono(Mono mono);
/// Copying it costs no more than a reference to it.
bool is_small(const Type& type);

}  // namespace parley::properties
