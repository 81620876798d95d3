// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/words.h"

#include <algorithm>
#include <charconv>

#include "apps/lang/properties/compile.h"
#include "apps/text/suggestion.h"
#include "core/base/digest.h"
#include "plugins/kit/agent/agent_values.h"

namespace parley::properties {
namespace {

using Names = std::vector<std::string>;

/// Of one input: a protocol may have something to do for each, and the node does nothing else then.
constexpr std::uint64_t numbers_max = 1'000'000;

std::string name_of(std::uint64_t component, const Names& components) {
  return component < components.size() ? components[component] : '#' + std::to_string(component);
}

std::string words_of_set(const IntegerSet& set) {
  std::string text;
  for (const IntegerSet::Range& range : set.ranges()) {
    text += (text.empty() ? "" : ", ") + std::to_string(range.first);
    if (range.last != range.first) text += ".." + std::to_string(range.last);
  }
  return '{' + text + '}';
}

std::string words_of_addresses(const IntegerSet& set, const Names& components) {
  std::string text;
  for (std::uint32_t i = 0; i < components.size(); ++i) {
    if (!set.contains(number_of(EntityId{i}))) continue;
    text += (text.empty() ? "" : ", ") + components[i];
  }
  return '{' + text + '}';
}

std::string words_of_argument(std::string_view type, Reader& in, const Names& components) {
  if (type == "bool") return in.flag() ? "true" : "false";
  if (type == "address") return name_of(in.varint(), components);
  if (type == "string") return '"' + std::string{in.text()} + '"';
  if (type == "intset") return words_of_set(IntegerSet::read(in));
  if (type == "addrset") return words_of_addresses(IntegerSet::read(in), components);
  return std::to_string(in.varint());
}

/// Reads `word, word, ...` from the front.
class ArgumentsReader {
 public:
  ArgumentsReader(std::string_view text, const Names& components)
      : text_(text), components_(components) {}

  bool read(std::string_view type, Writer& out) {
    skip_spaces();
    if (type == "intset") return read_set(out);
    if (type == "addrset") return read_addresses(out);
    if (type == "string") return read_text(out);
    const std::string_view word = text_.substr(0, text_.find_first_of(", )"));
    text_.remove_prefix(word.size());
    if (type == "bool") {
      out.flag(word == "true");
      return word == "true" || word == "false";
    }
    if (type == "address") {
      const auto found = std::find(components_.begin(), components_.end(), word);
      out.varint(static_cast<std::uint64_t>(found - components_.begin()));
      return found != components_.end();
    }
    std::uint64_t number = 0;
    const bool is_number = parse(word, number);
    out.varint(number);
    return is_number;
  }
  bool take(char sign) {
    skip_spaces();
    if (text_.empty() || text_.front() != sign) return false;
    text_.remove_prefix(1);
    return true;
  }
  bool at_end() {
    skip_spaces();
    return text_.empty();
  }

 private:
  void skip_spaces() { text_.remove_prefix(std::min(text_.find_first_not_of(' '), text_.size())); }

  static bool parse(std::string_view word, std::uint64_t& number) {
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
    return !word.empty() && error == std::errc{} && end == word.data() + word.size();
  }

  bool read_text(Writer& out) {
    if (!take('"')) return false;
    const std::size_t end = text_.find('"');
    if (end == std::string_view::npos) return false;
    out.text(text_.substr(0, end));
    text_.remove_prefix(end + 1);
    return true;
  }

  /// Calls `add` with each word between braces, until one is none of a set.
  template <class Add>
  bool read_members(Add&& add) {
    if (!take('{')) return false;
    while (!take('}')) {
      skip_spaces();
      const std::string_view word = text_.substr(0, text_.find_first_of(", }"));
      if (!add(word)) return false;
      text_.remove_prefix(word.size());
      take(',');
    }
    return true;
  }

  bool read_addresses(Writer& out) {
    IntegerSet set;
    const bool is_right = read_members([&](std::string_view word) {
      const auto found = std::find(components_.begin(), components_.end(), word);
      const auto number = static_cast<std::uint32_t>(found - components_.begin());
      set.insert(number_of(EntityId{number}));
      return found != components_.end();
    });
    set.write(out);
    return is_right;
  }

  bool read_set(Writer& out) {
    std::vector<IntegerSet::Range> ranges;
    const bool is_right = read_members([&](std::string_view word) {
      const std::size_t dots = word.find("..");
      IntegerSet::Range range;
      if (!parse(word.substr(0, dots), range.first)) return false;
      range.last = range.first;
      ranges.push_back(range);
      return dots == std::string_view::npos || parse(word.substr(dots + 2), ranges.back().last);
    });
    // In any other order each would move those behind it.
    std::sort(ranges.begin(), ranges.end(),
              [](const auto& a, const auto& b) { return a.first < b.first; });
    IntegerSet set;
    for (const IntegerSet::Range& range : ranges) set.insert(range);
    set.write(out);
    return is_right;
  }

  std::string_view text_;
  const Names& components_;
};

Error unexpected(const std::string& expected, std::string_view found) {
  return {ErrorCode::BadSource, "expected " + expected + ", found '" + std::string{found} + '\''};
}

std::string spelled_call(std::string_view name, const Names& arguments) {
  std::string text = std::string{name} + '(';
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    text.append(i == 0 ? "" : ", ").append(arguments[i], 0, 80);
  }
  return text + ')';
}

Names port_types(const MethodPort& port) {
  if (port.each) return {"intset"};
  return {port.declared->parameters.begin(), port.declared->parameters.end()};
}

/// Finds the input, and has `read` write the arguments of its types. `found` is for the error.
template <class Read>
Result<InputCall> read_named_input(const MethodPorts& inputs, std::string_view name,
                                   std::string_view found, Read&& read) {
  const auto input = std::find_if(inputs.begin(), inputs.end(),
                                  [&](const MethodPort& each) { return each.name == name; });
  if (inputs.empty()) return Error{ErrorCode::BadSource, "the program takes no input"};
  if (input == inputs.end()) {
    Names known;
    for (const MethodPort& each : inputs) known.push_back(each.name);
    return unexpected("an input: " + listed(known), name);
  }
  InputCall call{.port = PortId{static_cast<std::uint16_t>(input - inputs.begin())}};
  Writer out{call.arguments};
  if (const Names types = port_types(*input); !read(types, out)) {
    return unexpected(spelled_call(input->name, types), found);
  }
  Reader in{call.arguments};
  if (input->each && IntegerSet::read(in).size() > numbers_max) {
    return unexpected("at most " + std::to_string(numbers_max) + " numbers at once", found);
  }
  return call;
}

}  // namespace

Names arguments_of_output(const AgentPorts& ports, PortId port, ByteView arguments,
                          const Names& components) {
  PARLEY_ASSERT(port.value < ports.outputs.size());
  Reader in{arguments};
  Names values;
  for (const std::string& type : port_types(ports.outputs[port.value])) {
    values.push_back(type == "string" ? std::string{in.text()}
                                      : words_of_argument(type, in, components));
  }
  return values;
}

std::string words_of_output(const AgentPorts& ports, PortId port, ByteView arguments,
                            const Names& components) {
  PARLEY_ASSERT(port.value < ports.outputs.size());
  const MethodPort& output = ports.outputs[port.value];
  Reader in{arguments};
  std::string text;
  if (output.each) {
    text = words_of_set(IntegerSet::read(in));
  } else {
    for (const char* type : output.declared->parameters) {
      text += (text.empty() ? "" : ", ") + words_of_argument(type, in, components);
    }
  }
  if (!in.finished()) text = "HEX(\"" + to_hex(arguments) + "\")";
  return output.name + '(' + text + ')';
}

std::string conditions_of(std::string_view protocol, std::string_view source) {
  const SourceText text{"", std::string{source}};
  const auto files = files_of(text);
  Diagnostics ignored;  // It was compiled before.
  const CompiledSource read = compile(text, ignored);
  std::string lines;
  for (const Protocol& one : read.analysis.unit.protocols) {
    if (one.name != protocol) continue;
    for (const Condition& condition : one.conditions) {
      lines += lines.empty() ? " (" : ", ";
      if (condition.span.source != 0) lines += files[condition.span.source].name + ' ';
      lines += "line " + std::to_string(condition.span.begin.line);
    }
  }
  return std::string{protocol} + (lines.empty() ? "" : lines + ')');
}

Result<InputCall> read_input(const AgentPorts& ports, std::string_view words,
                             const Names& components) {
  const std::string_view name = words.substr(0, words.find('('));
  return read_named_input(ports.inputs, name, words, [&](const Names& types, Writer& out) {
    ArgumentsReader arguments{words.substr(name.size()), components};
    bool is_right = arguments.take('(');
    for (std::size_t i = 0; i < types.size(); ++i) {
      is_right = is_right && (i == 0 || arguments.take(',')) && arguments.read(types[i], out);
    }
    return is_right && arguments.take(')') && arguments.at_end();
  });
}

Result<InputCall> read_input(const AgentPorts& ports, std::string_view name, const Names& arguments,
                             const Names& components) {
  const auto read = [&](const Names& types, Writer& out) {
    if (types.size() != arguments.size()) return false;
    for (std::size_t i = 0; i < types.size(); ++i) {
      ArgumentsReader words{arguments[i], components};
      if (types[i] == "string") {
        out.text(arguments[i]);
      } else if (!words.read(types[i], out) || !words.at_end()) {
        return false;
      }
    }
    return true;
  };
  return read_named_input(ports.inputs, name, spelled_call(name, arguments), read);
}

}  // namespace parley::properties
