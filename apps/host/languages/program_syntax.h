// SPDX-License-Identifier: Apache-2.0
//
// Translates the inputs and outputs of one running program between bytes and the program's syntax,
// and names places in its source for the log.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/api/program.h"
#include "core/api/undefined_expression.h"
#include "core/base/result.h"

namespace parley {

/// An input or an output. Bytes and strings are arguments as they are, and other values in words.
struct NamedArguments {
  std::string name;
  std::vector<std::string> arguments{};
};

struct EncodedInput {
  PortId port{};
  Bytes arguments{};
};

class ProgramSyntax {
 public:
  using TransitionsByNote = std::map<std::string, std::string, std::less<>>;

  virtual ~ProgramSyntax() = default;

  /// `text` is a call such as `begin("x")`.
  virtual Result<EncodedInput> parse_input(const std::string& text) const = 0;
  virtual Result<EncodedInput> encode_input(const NamedArguments& input) const = 0;
  virtual std::string format_output(PortId port, ByteView value) const = 0;
  virtual std::optional<NamedArguments> decode_output(PortId port, ByteView value) const = 0;
  virtual std::size_t outputs_count() const = 0;

  /// Only a .mommie program has transitions.
  virtual TransitionsByNote transitions() const { return {}; }
  /// The transition's name with a line, or an empty string if there is no such transition.
  virtual std::string describe_place(const UndefinedExpression& /*where*/) const { return {}; }
  /// The name of a protocol of a .pf program, with the lines of its conditions.
  virtual std::string describe_conditions(std::size_t /*protocol*/) const { return {}; }
};

}  // namespace parley
