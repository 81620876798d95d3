// SPDX-License-Identifier: Apache-2.0
//
// Objects of `type = "application"`, whose class belongs to a program that links parley::node.
// Every command can read such a deployment, but only that program can run the object's methods. A
// plugin that is named "application" takes precedence.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/kernel/catalogue.h"
#include "core/kernel/deployment.h"

namespace parley {

inline constexpr const char* application_type = "application";
inline constexpr std::uint64_t application_guarantees = PARLEY_GUARANTEE_NEEDS_LOG;

/// A second base class of an initial state.
class ObjectWithCodeVersion {
 public:
  virtual ~ObjectWithCodeVersion() = default;
  /// Empty: the application's class declares none.
  virtual std::string code_version() const = 0;
};

/// The initial states, by the name of the object.
using ApplicationObjects = std::map<std::string, std::shared_ptr<const Object>>;

/// Gives each such object its own name as configuration, by which the plugin below finds its class.
/// Returns stand-ins for them, which are only good for checking the deployment.
ApplicationObjects name_application_objects(Deployment& deployment);

/// Checks that the program supplies exactly the objects that are wanted.
Status check_supplied(const ApplicationObjects& wanted, const ApplicationObjects& supplied);

Plugin application_plugin(ApplicationObjects objects);

}  // namespace parley
