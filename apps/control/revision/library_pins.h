// SPDX-License-Identifier: Apache-2.0
//
// The pin of a plugin with private libraries has the digest of the file that packs them all
// (apps/host/startup/build_files.h). Its platform ends with the digest of the plugin's own file:
//
//   PLATFORM "+" DIGEST
//
// Release 0.4.0 pinned only that file. Its nodes take the longer platform for a foreign one, so
// they accept such a peer as they accept one with another processor.
#pragma once

#include <string>
#include <string_view>

namespace parley::revision {

inline constexpr char own_file_marker = '+';

/// The pin, or the build, of the plugin's own file. It is `pin` if that names no libraries.
inline std::string without_libraries(std::string_view pin) {
  constexpr std::string_view algorithm = "sha256:";
  constexpr std::size_t digits_count = 64;
  const std::size_t digest = pin.rfind(algorithm);
  const std::size_t platform = pin.find(' ', digest);
  const std::size_t marker = pin.rfind(own_file_marker);
  // A version, and the platform of a C++ plugin, may have plus signs too.
  if (marker == std::string_view::npos || marker < platform ||
      pin.size() - marker != digits_count + 1)
    return std::string{pin};
  return std::string{pin.substr(0, digest + algorithm.size())}
      .append(pin.substr(marker + 1))
      .append(pin.substr(platform, marker - platform));
}

/// Whether `pin` names the file that `earlier` names, and also the libraries that it leaves open.
inline bool adds_libraries_to(std::string_view earlier, std::string_view pin) {
  return earlier != pin && earlier == without_libraries(pin);
}

}  // namespace parley::revision
