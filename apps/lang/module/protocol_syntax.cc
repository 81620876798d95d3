// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/module/syntaxes.h"
#include "apps/lang/properties/words.h"

namespace parley {
namespace {

class ProtocolSyntax final : public ProgramSyntax {
 public:
  ProtocolSyntax(const ProgramFactory& program, std::vector<std::string> principals)
      : program_(program), ports_(program.protocols()), principals_(std::move(principals)) {}

  Result<EncodedInput> parse_input(const std::string& text) const override {
    return encoded(properties::read_input(ports_, text, principals_));
  }
  Result<EncodedInput> encode_input(const NamedArguments& input) const override {
    return encoded(properties::read_input(ports_, input.name, input.arguments, principals_));
  }
  std::string format_output(PortId port, ByteView value) const override {
    return properties::words_of_output(ports_, port, value, principals_);
  }
  std::optional<NamedArguments> decode_output(PortId port, ByteView value) const override {
    return NamedArguments{ports_.outputs[port.value].name,
                          properties::arguments_of_output(ports_, port, value, principals_)};
  }
  std::size_t outputs_count() const override { return ports_.outputs.size(); }

  std::string describe_conditions(std::size_t protocol) const override {
    return properties::conditions_of(program_.protocols()[protocol]->name(), program_.source());
  }

 private:
  static Result<EncodedInput> encoded(Result<properties::InputCall> call) {
    if (!call) return call.error();
    return EncodedInput{call->port, std::move(call->arguments)};
  }

  const ProgramFactory& program_;
  AgentPorts ports_;
  std::vector<std::string> principals_;
};

}  // namespace

std::unique_ptr<const ProgramSyntax> protocol_syntax(const ProgramFactory& program,
                                                     const std::vector<std::string>& principals) {
  return std::make_unique<ProtocolSyntax>(program, principals);
}

}  // namespace parley
