// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/tuning/workload_options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "apps/kv/call_batcher.h"
#include "apps/lab/example_methods.h"
#include "apps/lab/explorer/explored_program.h"
#include "apps/parley/tuning/network_file.h"
#include "apps/service/data_commands.h"
#include "apps/service/resp_settings.h"
#include "apps/text/quantity.h"
#include "apps/text/suggestion.h"
#include "core/api/call.h"
#include "core/base/prng.h"
#include "core/kernel/dapp_factory.h"
#include "core/objects/engine.h"

namespace parley::tune {
namespace {

/// All open operations are in the memory of every simulated node at once.
constexpr std::size_t open_bytes_max = std::size_t{32} << 20;

Error bad_option(std::string message) {
  return {ErrorCode::Configuration, std::move(message)};
}

/// The words of the operations. `{value}` becomes random letters and digits.
struct OperationWords {
  std::vector<std::string> templates;
  std::size_t value_size;

  std::string operator()(std::size_t number) const {
    constexpr std::string_view alphabet =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    constexpr std::string_view mark = "{value}";
    std::string words = numbered(templates[number % templates.size()], number);
    Prng prng{number};
    for (std::size_t at = words.find(mark); at != std::string::npos; at = words.find(mark, at)) {
      std::string value(value_size, ' ');
      for (char& letter : value) letter = alphabet[prng.below(alphabet.size())];
      words.replace(at, mark.size(), value);
    }
    return words;
  }
};

/// The Redis port joins the commands that arrive together into one method.
Bytes method_of(const Object& object, const OperationWords& words, std::size_t number,
                std::size_t count) {
  if (count == 1) return object.parse_method(words(number)).value_or(Bytes{});
  std::vector<Command> commands(count);
  std::vector<const resp::Words*> all;
  for (Command& command : commands) {
    const Bytes one = method_of(object, words, number + all.size(), 1);
    command = decode_command(one).value_or(Command{});
    all.push_back(&command.words);
  }
  return resp::encode_batch(commands.front().stamp_ms, all);
}

Result<const InstanceRoute*> choose_instance(const TuneRequest& request, const Tables& tables) {
  std::vector<std::string> names;
  names.reserve(tables.instances.size());
  for (const InstanceRoute& route : tables.instances) {
    if (dapp_of(tables.deployment, route.id) == nullptr) names.push_back(route.name);
  }
  std::string name =
      request.instance.empty() ? resp_of(tables.deployment).object : request.instance;
  if (name.empty() && names.size() == 1) name = names.front();
  if (std::ranges::find(names, name) != names.end()) return tables.instance(name);
  if (names.empty()) return bad_option("expected a deployment with an object or a program");
  return bad_option("--instance: expected " + listed(names) + ", found " +
                    (name.empty() ? "none" : '\'' + name + '\''));
}

Result<PrincipalSet> choose_nodes(const TuneRequest& request, const Deployment& deployment,
                                  const PrincipalSet& able) {
  if (request.at.empty()) return able;
  const PrincipalSet named = principals_named(deployment, request.at);
  if (!named.empty() && able.includes(named)) return named;
  std::vector<std::string> names;
  able.for_each([&](PrincipalId node) { names.push_back(deployment.principals[node.value].name); });
  return bad_option("--at: expected " + listed(names) + ", or a group of them, found '" +
                    request.at + '\'');
}

Status load_object(const TuneRequest& request, const Tables& tables, OperationWords& words,
                   Load& load) {
  if (!request.until.empty()) {
    return bad_option("--until: only a program has outputs; a call ends with its reply");
  }
  const ObjectEntry& entry = *tables.deployment.object(load.instance);
  // The object in the tables would wrap each method for a session, which the engine does itself.
  const std::shared_ptr<const Object> object =
      tables.catalogue->object(entry.object.name)->create(entry.object.config);
  if (words.templates.empty() && entry.object.name == "kv")
    words.templates = {"set key{n} {value}"};
  if (words.templates.empty()) words.templates = examples_of(*object).writes;
  if (words.templates.empty()) return bad_option("--method: the object has no example; give one");
  std::size_t operation_bytes = 1;
  for (std::size_t i = 0; i < words.templates.size(); ++i) {
    const std::optional<Bytes> method = object->parse_method(words(i));
    if (method) operation_bytes = std::max(operation_bytes, (method->size() + 16) * load.commands);
    if (method && operation_bytes <= call_method_size_max) continue;
    return bad_option(fmt::format("--method: expected a method of '{}' below 1 MiB, found '{}'",
                                  entry.object.name, words.templates[i]));
  }
  const Result<PrincipalSet> nodes = choose_nodes(
      request, tables.deployment, entry.clients.empty() ? entry.membership.members : entry.clients);
  if (!nodes) return nodes.error();
  nodes->for_each([&](PrincipalId node) { load.entrances.push_back({node}); });
  if (tables.instance(load.instance)->name == resp_of(tables.deployment).object &&
      resp::DataCommands{*object}.has_batch() &&
      (tables.backend_guarantees(entry) & PARLEY_GUARANTEE_PARTITIONS) == 0) {
    load.operation_bytes = operation_bytes;
    load.combined_max = std::min(resp::CallBatcher::commands_max / load.commands,
                                 resp::CallBatcher::bytes_max / operation_bytes);
  }
  load.operation = [object, words, pipeline = load.commands](
                       PrincipalId /*node*/, std::size_t number, std::size_t count) {
    const Call call{.timeout = 20s,
                    .method = method_of(*object, words, number * pipeline, count * pipeline)};
    return Load::Operation{port_call, SharedBytes{encode_call(call)}};
  };
  return {};
}

Status load_program(const TuneRequest& request, const Tables& tables, const OperationWords& words,
                    Load& load) {
  const InstanceRoute& route = *tables.instance(load.instance);
  const auto program = ExploredProgram::of(tables, load.instance);
  if (program == nullptr) {
    return bad_option("expected an object or a .mommie program, found '" + route.name + '\'');
  }
  if (words.templates.empty() || request.until.empty()) {
    return bad_option(
        "a program needs an input, and the output that completes it at the same node; for "
        "example: --input 'call(\"{value}\")' --until done");
  }
  std::map<PrincipalId, PortId> ends;
  PrincipalSet able;
  std::string problem = "--until: no node has an output named '" + request.until + '\'';
  for (const PrincipalId node : route.hosts.members()) {
    const std::vector<const char*>& outputs = route.role_of(node)->outputs;
    const auto output = std::ranges::find(outputs, request.until);
    if (output == outputs.end()) continue;
    Diagnostics faults;
    for (std::size_t i = 0; i < words.templates.size(); ++i) {
      static_cast<void>(program->read_input(node, words(i), faults));
    }
    if (faults.has_errors()) {
      problem = "--input: " + faults.sorted().front().message;
      continue;
    }
    able.insert(node);
    ends[node] = PortId{static_cast<std::uint16_t>(output - outputs.begin())};
  }
  if (able.empty()) return bad_option(problem);
  const Result<PrincipalSet> nodes = choose_nodes(request, tables.deployment, able);
  if (!nodes) return nodes.error();
  nodes->for_each([&](PrincipalId node) { load.entrances.push_back({node, ends[node]}); });
  load.operation = [program, words](PrincipalId node, std::size_t number, std::size_t /*count*/) {
    Diagnostics faults;
    // An input that {n} has put out of range is refused by the program, and the run stalls.
    const auto input =
        program->read_input(node, words(number), faults).value_or(ObjectClient::Call{});
    return Load::Operation{input.port, SharedBytes{input.value}};
  };
  return {};
}

}  // namespace

Result<Workload> make_workload(const TuneRequest& request, const Tables& tables) {
  const Result<const InstanceRoute*> instance = choose_instance(request, tables);
  if (!instance) return instance.error();
  Load load{.instance = (*instance)->id};
  load.clients = request.clients != 0 ? request.clients : request.goal == "latency" ? 1 : 64;
  load.operations = request.operations != 0 ? request.operations : 48 + 12 * load.clients;
  load.commands = request.pipeline;
  if (load.clients * load.commands * request.value_size > open_bytes_max) {
    return bad_option(
        "expected --clients times --pipeline times --value-size to be at most 32 MiB");
  }
  if (load.commands > 1 && (*instance)->name != resp_of(tables.deployment).object) {
    return bad_option("--pipeline: expected the object of the Redis port, found '" +
                      (*instance)->name + '\'');
  }
  OperationWords words{request.methods, request.value_size};
  const Status made = tables.deployment.object(load.instance) != nullptr
                          ? load_object(request, tables, words, load)
                          : load_program(request, tables, words, load);
  if (!made) return made.error();
  load.entrances.resize(std::min(load.entrances.size(), load.clients));
  std::vector<std::string> nodes;
  nodes.reserve(load.entrances.size());
  for (const Load::Entrance& entrance : load.entrances) {
    nodes.push_back(tables.deployment.principals[entrance.node.value].name);
  }
  std::string description = fmt::format("{} at {}: {}", quantity(load.clients, "client"),
                                        fmt::join(nodes, ", "), fmt::join(words.templates, "; "));
  if (description.contains("{value}")) {
    description += ", with values of " + quantity(request.value_size, "byte");
  }
  if (load.commands > 1) description += fmt::format(", {} at once", load.commands);
  return Workload{std::move(load), std::move(description)};
}

}  // namespace parley::tune
