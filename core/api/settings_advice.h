// SPDX-License-Identifier: Apache-2.0
//
// An optional interface of a BackendFactory or StoreFactory. `parley config check` and a starting
// node ask it what the plugin's settings mean for one object.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/api/config.h"

namespace parley {

struct SettingWarning {
  enum class Kind : std::uint8_t { NoEffect, Misspelt, Dangerous };
  Kind kind = Kind::NoEffect;
  std::string key;     ///< One of the plugin's fields, or the key that selects the plugin.
  std::string reason;  ///< A clause: "a write is acknowledged when one disk has it".
};

struct FaultTolerance {
  std::size_t failures = 0;  ///< Writes continue whichever members fail at once, up to this many.
  std::size_t copies = 1;    ///< An acknowledged write is on at least this many members.

  static FaultTolerance of_majority(std::size_t members) {
    return {(members - 1) / 2, (members / 2) + 1};
  }
};

struct SettingsAdvice {
  std::vector<SettingWarning> warnings{};
  std::optional<FaultTolerance> tolerance{};  ///< Only a backend states it.

  /// Warns if the duration `timeout` passes before the next `heartbeat`, so a healthy peer is
  /// suspected. Both are keys of the plugin.
  void check_timeout(const Config& config, const std::string& timeout,
                     const std::string& heartbeat) {
    if (config.duration(timeout) > config.duration(heartbeat)) return;
    warnings.push_back(
        {SettingWarning::Kind::Dangerous, timeout,
         "it is not longer than `" + heartbeat + "`, so healthy members are suspected"});
  }
};

class SettingsAdvisor {
 public:
  virtual ~SettingsAdvisor() = default;
  /// `members` is the number of the object's members in the deployment file, at least 1.
  virtual SettingsAdvice advise(const Config& config, std::size_t members) const = 0;
};

}  // namespace parley
