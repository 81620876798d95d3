// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/object_code.h"

#include <algorithm>
#include <set>
#include <sstream>

#include "apps/assembly/plugin_uses.h"
#include "apps/control/revision/plugin_pin.h"
#include "apps/text/numbered.h"
#include "core/base/overloaded.h"
#include "core/text/text.h"

namespace parley {
namespace {

/// The build is stored as the name of a setting without a value, which release 0.3.0 ignores.
constexpr std::string_view build_prefix = "sha256:";

revision::PluginPin pin_of_code(const ObjectCode& code) {
  return revision::PluginPin::parse(revision::pin_of(code.version, code.build));
}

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

ObjectCode built_code_of(const Tables& tables, const ObjectEntry& object) {
  ObjectCode code = code_of(tables, object);
  code.build = build_in(tables.plugins_of(object), PARLEY_KIND_OBJECT, object.object.name);
  return code;
}

bool are_compatible(const ObjectCode& left, const ObjectCode& right) {
  // The version of a compiled source is a digest already.
  const bool is_identified = left.is_built_in() || left.version.starts_with("source-");
  if (!is_identified && pin_of_code(left).is_rebuild_of(pin_of_code(right))) return false;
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

std::string describe_beside(const ObjectCode& code, const ObjectCode& other) {
  ObjectCode shown = code;
  if (pin_of_code(code).is_rebuild_of(pin_of_code(other)))
    shown.version = pin_of_code(code).describe();
  return describe_code(shown);
}

std::vector<Bytes> example_methods(const Object& object) {
  constexpr std::size_t any_number = 2;
  std::vector<Bytes> methods;
  for (const std::string& words : object.examples()) {
    if (std::optional<Bytes> method = object.parse_method(numbered(words, any_number)))
      methods.push_back(*std::move(method));
  }
  return methods;
}

std::vector<Bytes> results_of_examples(Object& object) {
  std::vector<Bytes> results;
  for (const Bytes& method : example_methods(object))
    object.describe(results.emplace_back(object.apply(method)));
  return results;
}

std::string digest_of_examples(Object& initial) {
  constexpr int rounds = 3;  // A read may come before the writes.
  Fingerprint examples;
  Fingerprint results;
  for (const std::string& words : initial.examples()) examples.add(view_of(words));
  for (int round = 0; round < rounds; ++round) {
    for (const Bytes& result : results_of_examples(initial)) results.add(result);
  }
  return std::to_string(examples.value()) + ' ' + std::to_string(results.value());
}

bool behave_differently(std::string_view left, std::string_view right) {
  return left != right && left.substr(0, left.find(' ')) == right.substr(0, right.find(' '));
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
  std::map<std::string, std::string> settings = code.settings;
  if (!code.build.empty()) settings[code.build];
  out.varint(settings.size());
  for (const auto& [name, value] : settings) {
    out.text(name);
    out.text(value);
  }
}

ObjectCode read_code(Reader& in) {
  ObjectCode code{std::string{in.text()}, std::string{in.text()}, std::string{in.text()}};
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::string name{in.text()};
    code.settings[name] = in.text();
    if (name.starts_with(build_prefix)) code.build = code.settings.extract(name).key();
  }
  return code;
}

}  // namespace parley
