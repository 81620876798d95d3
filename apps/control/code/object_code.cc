// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/object_code.h"

#include <algorithm>
#include <set>
#include <sstream>

#include "core/base/overloaded.h"
#include "core/text/text.h"

namespace parley {
namespace {

/// These texts are stored and compared, so they must stay the same in every release.
std::string setting_text(const Tables& tables, const ConfigValue& value) {
  const Deployment& deployment = tables.deployment;
  return std::visit(overloaded{[](bool flag) { return std::string{flag ? "true" : "false"}; },
                               [](std::int64_t number) { return std::to_string(number); },
                               [](Duration time) { return std::to_string(time.count()) + "ns"; },
                               [&](const std::string& text) {
                                 const Digest digest = tables.hash(view_of(text));
                                 return "digest " + to_hex(ByteView{digest.bytes}.first(8));
                               },
                               [&](const PrincipalSet& group) {
                                 std::string names;
                                 group.for_each([&](PrincipalId member) {
                                   names.append(names.empty() ? "" : " ")
                                       .append(base_name(deployment.principals[member.value].name));
                                 });
                                 return '[' + names + ']';
                               }},
                    value);
}

bool has_settings_of(const ObjectCode& code, const ObjectCode& other) {
  return std::ranges::all_of(other.settings, [&](const auto& setting) {
    if (setting.second.empty()) return true;
    const auto found = code.settings.find(setting.first);
    return found != code.settings.end() &&
           (found->second.empty() || found->second == setting.second);
  });
}

}  // namespace

ObjectCode code_of(const Tables& tables, const ObjectEntry& object) {
  const PluginUse& use = object.object;
  const LogCompatibility declared =
      tables.plugins_of(object).object(use.name)->log_compatibility(use.config);
  const char* const version =
      tables.plugins_of(object).find(PARLEY_KIND_OBJECT, use.name)->descriptor->version;
  ObjectCode code{use.name, version == nullptr ? "" : version, declared.version};
  if (code.compatible_version.empty()) code.compatible_version = code.version;
  // The descriptor of an application's classes has its name in place of a version.
  if (code.version == code.plugin) code.version = code.compatible_version;
  for (const auto& [name, value] : use.config.values()) {
    code.settings[name] = setting_text(tables, value);
  }
  std::istringstream names{declared.settings};
  for (std::string name; names >> name;) code.settings[name].clear();
  return code;
}

bool are_compatible(const ObjectCode& left, const ObjectCode& right) {
  const std::set versions{left.version, left.compatible_version};
  return left.plugin == right.plugin &&
         (versions.contains(right.version) || versions.contains(right.compatible_version)) &&
         has_settings_of(left, right) && has_settings_of(right, left);
}

std::string describe_code(const ObjectCode& code) {
  std::string settings;
  for (const auto& [name, value] : code.settings) {
    if (value.empty()) continue;
    settings.append(settings.empty() ? " (" : ", ").append(name).append(" = ").append(value);
  }
  const std::string version = code.version == code.plugin ? "" : ' ' + code.version;
  return printable(code.plugin + version + settings + (settings.empty() ? "" : ")"));
}

std::string how_to_change_code(const Tables& tables, const ObjectEntry& object) {
  const std::uint64_t guarantees = tables.backend_guarantees(object);
  if ((guarantees & PARLEY_GUARANTEE_PARTITIONS) != 0) {
    return "To upgrade, restart every node with the new plugin and settings";
  }
  if ((guarantees & PARLEY_GUARANTEE_LOG) == 0) {
    return "Its backend writes no snapshot, so other code needs a new object";
  }
  return "To upgrade, run `parley objects freeze FILE " + object.name +
         "` while all members have the old plugin and settings, and then restart each with the new "
         "ones";
}

void write_code(Writer& out, const ObjectCode& code) {
  out.text(code.plugin);
  out.text(code.version);
  out.text(code.compatible_version);
  out.varint(code.settings.size());
  for (const auto& [name, value] : code.settings) {
    out.text(name);
    out.text(value);
  }
}

ObjectCode read_code(Reader& in) {
  ObjectCode code{std::string{in.text()}, std::string{in.text()}, std::string{in.text()}};
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::string name{in.text()};
    code.settings[name] = in.text();
  }
  return code;
}

}  // namespace parley
