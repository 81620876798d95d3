// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/programs/running_program.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <nlohmann/json.hpp>
#include <optional>

#include "apps/host/admin/admin_client.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/parley/objects/object_client.h"
#include "apps/text/json_writer.h"
#include "apps/text/suggestion.h"
#include "core/base/digest.h"
#include "core/loader/loader.h"

namespace parley {
namespace {

using Json = nlohmann::json;

/// Longer than a node takes to say that it has nothing to say.
constexpr Duration program_timeout = 30s;

/// In hexadecimal, such a file still fits the limit for the text of an input.
constexpr std::size_t argument_file_size_max = std::size_t{120} << 10;

struct Address {
  AdminClient node;
  std::string program;  ///< "/programs/NAME/"
};

/// What an option should have been. The file is right; the option is not.
std::nullopt_t refuse_name(const char* option, const std::string& found,
                           const std::vector<std::string>& known, bool json) {
  std::string message =
      std::string{option} + ": expected " + listed(known) + ", found '" + found + '\'';
  if (const std::string help = did_you_mean(found, known); !help.empty()) message += "; " + help;
  fail(exit_code::usage, message, json);
  return std::nullopt;
}

std::optional<Address> find(const Deployment& deployment, const ProgramRequest& request) {
  std::vector<std::string> programs;
  for (const ProgramEntry& program : deployment.programs) programs.push_back(program.name);
  std::string program = request.program;
  if (program.empty() && programs.size() == 1) program = programs.front();
  if (std::find(programs.begin(), programs.end(), program) == programs.end()) {
    return refuse_name("--program", program, programs, request.json);
  }
  std::vector<std::string> nodes;
  for (std::uint32_t id = 0; id < deployment.principals.size(); ++id) {
    nodes.push_back(deployment.principals[id].name);
    if (nodes.back() != request.node) continue;
    return Address{AdminClient{deployment, PrincipalId{id}}, "/programs/" + program + '/'};
  }
  return refuse_name("--node", request.node, nodes, request.json);
}

/// The address, or what to exit with. No plugin is loaded: the node knows the program.
std::variant<Address, int> address_of(const ProgramRequest& request) {
  const PluginScan scan = scan_plugins(plugin_directories(
      request.directories.empty() ? configured_plugin_directories(request.deployment)
                                  : request.directories));
  const DeploymentReading reading = read_deployment(request.deployment, schemas_of(scan));
  if (!reading.ok()) {
    say_what_is_wrong(reading.diagnostics, reading.sources, request.json);
    return exit_code_of(reading);
  }
  if (const std::optional<Address> found = find(*reading.deployment, request)) return *found;
  return exit_code::usage;
}

int exit_of(const HttpAnswer& answer) {
  if (answer.status == 400 || answer.status == 404) return exit_code::usage;
  return answer.status == 504 ? exit_code::undecided : exit_code::unavailable;
}

void print_event(const ProgramRequest& request, const Json& event) {
  const auto [kind, words] = *event.items().begin();
  if (request.json) {
    JsonWriter line{JsonLayout::OneLine};
    line.begin_object().key("node").text(request.node);
    line.key(kind).text(words.get<std::string>()).end_object();
    fmt::print("{}", line.take());
  } else {
    fmt::print("{} {} {}\n", request.node, kind, words.get<std::string>());
  }
  std::fflush(stdout);  // Whoever waits for the line reads a pipe.
}

Result<Bytes> read_argument_file(const std::string& file) {
  std::FILE* stream = file == "-" ? stdin : std::fopen(file.c_str(), "rb");
  Bytes content(argument_file_size_max + 1);
  if (stream != nullptr) content.resize(std::fread(content.data(), 1, content.size(), stream));
  const int failure = stream == nullptr || std::ferror(stream) != 0 ? errno : 0;
  if (stream != nullptr && stream != stdin) static_cast<void>(std::fclose(stream));
  if (failure != 0) return Error{ErrorCode::BadSource, file + ": " + std::strerror(failure)};
  if (content.size() <= argument_file_size_max) return content;
  return Error{ErrorCode::BadSource,
               fmt::format("{}: expected at most {} bytes", file, argument_file_size_max)};
}

/// `send` and `state(7)` become `send(HEX("..."))` and `state(7, HEX("..."))`.
std::string with_argument(std::string input, ByteView content) {
  const auto trim = [&] { input.erase(input.find_last_not_of(" \t\r\n") + 1); };
  trim();
  if (input.ends_with(')')) {
    input.pop_back();
    trim();
  } else {
    input += '(';
  }
  return input + (input.ends_with('(') ? "" : ", ") + "HEX(\"" + to_hex(content) + "\"))";
}

}  // namespace

int submit_input(const ProgramRequest& request, const std::string& input, const std::string& file) {
  if (!file.empty()) {
    const Result<Bytes> content = read_argument_file(file);
    if (!content) return fail(exit_code::usage, "--file: " + content.error().message, request.json);
    return submit_input(request, with_argument(input, *content));
  }
  const std::variant<Address, int> address = address_of(request);
  if (const int* exit = std::get_if<int>(&address)) return *exit;
  const auto& [node, program] = std::get<Address>(address);
  const Result<HttpAnswer> answer = node.ask("POST", program + "input", input, program_timeout);
  if (!answer) return fail(exit_code::unavailable, answer.error().message, request.json);
  if (answer->status != 200)
    return fail(exit_of(*answer), request.node + ": " + reason_of(*answer), request.json);
  if (request.json) fmt::print("{}", answer->body);
  return exit_code::ok;
}

int watch_program(const ProgramRequest& request, const WatchRequest& watch) {
  const std::variant<Address, int> address = address_of(request);
  if (const int* exit = std::get_if<int>(&address)) return *exit;
  const auto& [node, program] = std::get<Address>(address);
  std::string after = watch.remembered ? "?after=0" : "";
  bool is_first = true;
  for (std::uint64_t left = watch.count;; is_first = false) {
    const Result<HttpAnswer> answer =
        node.ask("GET", program + "events" + after, {}, program_timeout);
    if (!answer) return fail(exit_code::unavailable, answer.error().message, request.json);
    if (answer->status != 200)
      return fail(exit_of(*answer), request.node + ": " + reason_of(*answer), request.json);
    const Json body = Json::parse(answer->body, nullptr, false);
    if (!body.is_object()) return fail(exit_code::unavailable, "the response is not valid JSON");
    if (after.empty()) fmt::print(stderr, "watching {}\n", request.node);
    if (body.contains("restarted")) {
      return fail(exit_code::unavailable,
                  request.node + ": the node has restarted, so events may be missing",
                  request.json);
    }
    if (body.contains("dropped")) {
      const std::string dropped = body["dropped"].dump();
      if (!is_first) {
        return fail(exit_code::unavailable,
                    fmt::format("{}: the node dropped {} events because they were not read fast "
                                "enough",
                                request.node, dropped),
                    request.json);
      }
      fmt::print(stderr, "{} no longer has its first {} events\n", request.node, dropped);
    }
    after = "?after=" + body["next"].dump();
    if (body.contains("start")) after += "&start=" + body["start"].dump();
    for (const Json& event : body["events"]) {
      print_event(request, event);
      if (watch.count != 0 && --left == 0) return exit_code::ok;
    }
  }
}

}  // namespace parley
