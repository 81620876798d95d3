// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/trace/config_codec.h"

#include "core/base/overloaded.h"

namespace parley {

void write_config(Writer& out, const Config& config) {
  out.varint(config.values().size());
  for (const auto& [name, value] : config.values()) {
    out.text(name);
    out.u8(static_cast<std::uint8_t>(value.index()));
    std::visit(overloaded{
                   [&](bool truth) { out.flag(truth); },
                   [&](std::int64_t number) { out.u64(static_cast<std::uint64_t>(number)); },
                   [&](const std::string& text) { out.text(text); },
                   [&](Duration time) { out.u64(static_cast<std::uint64_t>(time.count())); },
                   [&](const PrincipalSet& group) { out.principals(group); },
               },
               value);
  }
}

Config read_config(Reader& in, std::uint32_t principals_count) {
  std::map<std::string, ConfigValue, std::less<>> values;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    std::string name{in.text()};
    if (!values.empty() && name <= values.rbegin()->first) in.fail();  // One form only.
    const auto value = [&]() -> ConfigValue {
      switch (in.u8()) {
        case 0:
          return in.flag();
        case 1:
          return static_cast<std::int64_t>(in.u64());
        case 2:
          return std::string{in.text()};
        case 3:
          return Duration{static_cast<std::int64_t>(in.u64())};
        case 4:
          return in.principals(principals_count);
        default:
          in.fail();
          return false;
      }
    }();
    values.emplace(std::move(name), value);
  }
  return Config{std::move(values)};
}

}  // namespace parley
