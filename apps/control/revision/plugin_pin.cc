// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/plugin_pin.h"

#include "apps/control/revision/library_pins.h"
#include "core/text/text.h"

namespace parley::revision {
namespace {

std::string build_of_pin(const PluginPin& pin) {
  return "sha256:" + pin.digest + ' ' + pin.platform;
}

PluginPin own_file_of(const PluginPin& pin) {
  return PluginPin::parse(without_libraries(' ' + build_of_pin(pin)));
}

}  // namespace

PluginPin PluginPin::parse(std::string_view text) {
  constexpr std::string_view marker = " sha256:";
  const std::size_t start = text.rfind(marker);
  if (start == std::string_view::npos) return {std::string{text}};
  const std::string_view build = text.substr(start + marker.size());
  const std::size_t gap = build.find(' ');
  return {std::string{text.substr(0, start)}, std::string{build.substr(0, gap)},
          std::string{build.substr(gap + 1)}};
}

/// A C plugin runs under every release.
bool PluginPin::is_foreign_to(const PluginPin& local) const {
  return !platform.empty() && !local.platform.starts_with(own_file_of(*this).platform);
}

bool PluginPin::is_rebuild_of(const PluginPin& other) const {
  return version == other.version && digest != other.digest &&
         own_file_of(*this).platform == own_file_of(other).platform &&
         !adds_libraries_to(build_of_pin(*this), build_of_pin(other)) &&
         !adds_libraries_to(build_of_pin(other), build_of_pin(*this));
}

std::string PluginPin::describe() const {
  constexpr std::size_t shown_digits = 12;
  return printable(version +
                   (digest.empty() ? "" : " (sha256:" + digest.substr(0, shown_digits) + ')'));
}

std::string pin_of(std::string_view version, std::string_view build) {
  return std::string{version}.append(build.empty() ? "" : " ").append(build);
}

std::string pin_of(const Plugin& plugin) {
  const char* const version = plugin.descriptor->version;
  return pin_of(version == nullptr ? "" : version, plugin.build);
}

PluginPins pins_of_earlier_release(const PluginPins& pins) {
  PluginPins versions;
  for (const auto& [key, pin] : pins) {
    if (key.starts_with("object ") || key.starts_with("backend "))
      versions[key] = PluginPin::parse(pin).version;
  }
  return versions;
}

}  // namespace parley::revision
