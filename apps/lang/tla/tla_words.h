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

/// The name, changed if TLA+, its standard modules or a TLC configuration reserve it. Different
/// names stay different, and a result stays valid when underscores are appended to it.
std::string tla_field(std::string_view name);
/// The same for a module, which must not hide one of the modules that come with TLC.
std::string tla_module(std::string_view name);
/// Any text as part of a one-line comment.
std::string tla_comment(std::string_view text);
/// Bytes as a string of TLA+; different bytes are different strings.
std::string tla_string(std::string_view bytes);

}  // namespace parley::tla
