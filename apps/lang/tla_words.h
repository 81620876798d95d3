// SPDX-License-Identifier: Apache-2.0
//
// Names, texts and files as TLA+ can have them.
#pragma once

#include <string>
#include <string_view>

namespace parley::tla {

/// A module, or a configuration of TLC.
struct File {
  std::string name;
  std::string text;
};

/// A field's name: it only has to be a name.
std::string tla_field(std::string_view name);
/// Bytes as a string of TLA+; different bytes are different strings.
std::string tla_string(std::string_view bytes);

}  // namespace parley::tla
