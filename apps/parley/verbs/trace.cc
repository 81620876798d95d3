// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <fstream>
#include <sstream>

#include "apps/host/startup/failure.h"
#include "apps/lab/replay/replay.h"
#include "apps/parley/verbs/verb.h"
#include "apps/text/json_writer.h"
#include "core/base/limits.h"
#include "core/text/text.h"

namespace parley::verbs {
namespace {

/// Effect: adds the input's facts to the object that is open. Principals and instances are
/// numbers, as everywhere in the export.
class InputFacts {
 public:
  explicit InputFacts(JsonWriter& json) : json_(json) {}

  void operator()(const Boot& boot) const {
    json_.key("input").text("boot").key("recovered_records").begin_object();
    for (const auto& [instance, log] : boot.recovered) {
      json_.key(std::to_string(instance.value)).number(log.records.size());
    }
    json_.end_object();
  }
  void operator()(const Arrived& arrived) const {
    json_.key("input").text("arrived").key("from").number(arrived.from.value);
    json_.key("issuer").number(arrived.frame.issuer.value);
    json_.key("instance").number(arrived.frame.instance.value);
    json_.key("type").number(arrived.frame.type.value);
    json_.key("record").text(to_hex(arrived.frame.record));
  }
  void operator()(const Dropped& dropped) const {
    json_.key("input").text("dropped").key("from").number(dropped.from.value);
    json_.key("reason").text(dropped.reason->name);
  }
  void operator()(const Request& request) const {
    json_.key("input").text("request").key("instance").number(request.instance.value);
    json_.key("port").number(request.port.value).key("value").text(to_hex(request.value));
  }
  void operator()(const NodeTimerFired& fired) const {
    constexpr const char* owners[] = {"machine", "publication", "bundle"};
    json_.key("input").text("timer").key("instance").number(fired.key.instance.value);
    json_.key("owner").text(owners[static_cast<std::size_t>(fired.key.owner)]);
    json_.key("timer").number(fired.key.timer);
  }
  void operator()(const PeerRestarted& restarted) const {
    json_.key("input").text("peer_restarted").key("peer").number(restarted.peer.value);
  }
  void operator()(const NodeMembershipChanged& change) const {
    json_.key("input").text("membership_changed").key("instance").number(change.instance.value);
    json_.key("epoch").number(change.membership->epoch.value);
  }
  void operator()(const Reload& reload) const {
    json_.key("input").text("reload").key("settings").text(to_hex(reload.settings));
  }

 private:
  JsonWriter& json_;
};

void write_numbers(JsonWriter& json, std::span<const std::uint64_t> numbers) {
  json.begin_array();
  for (const std::uint64_t number : numbers) json.number(number);
  json.end_array();
}

std::string event_json(std::uint64_t step, const TraceEvent& event) {
  JsonWriter line{JsonLayout::OneLine};
  line.begin_object().key("step").number(step).key("at_ns").number(event.at.count());
  if (const auto input = decode_input(event.input, limits::principals_count_max)) {
    std::visit(InputFacts{line}, *input);
  } else {
    line.key("input").text("undecodable");
  }
  write_numbers(line.key("chosen"), event.chosen);
  line.key("output_digest").text(fmt::format("{:016x}", event.output_digest));
  line.key("notes").begin_array();
  for (const NamedNote& note : event.notes) {
    line.begin_object().key("instance").number(note.instance.value).key("name").text(note.name);
    write_numbers(line.key("values"), note.values);
    if (!note.detail.empty()) line.key("detail").text(to_hex(note.detail));
    line.end_object();
  }
  return line.end_array().end_object().take();
}

/// What the trace says of its deployment, as far as descriptions need it.
Tables names_in(const TraceHeader& header) {
  Tables tables;
  for (const std::string& name : header.principals) tables.deployment.principals.push_back({name});
  for (const TraceHeader::Instance& instance : header.instances) {
    while (tables.instances.size() < instance.id.value) {
      const InstanceId id = object_instance(tables.instances.size());
      tables.instances.push_back({.id = id, .name = "instance " + std::to_string(id.value)});
    }
    tables.instances.back().name = instance.name;
  }
  return tables;
}

void print_words(const Tables& names, std::uint64_t step, const TraceEvent& event) {
  const auto input = decode_input(event.input, limits::principals_count_max);
  fmt::print("{:>8} {:>12.6f}s  {}\n", step, std::chrono::duration<double>(event.at).count(),
             input ? printable(describe_input(names, *input)) : "undecodable input");
  for (const NamedNote& note : event.notes) {
    fmt::print("{:>24}{}\n", "", printable(describe_note(note)));
  }
}

int read_trace(const std::string& file, bool json) {
  std::ifstream in{file, std::ios::binary};
  if (!in) return fail(exit_code::io, file + ": cannot be read", json);
  std::ostringstream content;
  content << in.rdbuf();
  const std::string bytes = content.str();
  Result<TraceReader> reader = TraceReader::open(view_of(bytes));
  if (!reader) {
    return fail({reader.error().code, file + ": " + reader.error().message}, json);
  }
  const TraceHeader& header = reader->header();
  const Tables names = names_in(header);
  if (!json) {
    fmt::print("deployment {}, node {}\n", printable(header.deployment),
               printable(header.principals[header.principal.value]));
  }
  for (std::uint64_t step = 1;; ++step) {
    const Result<std::optional<TraceEvent>> event = reader->next();
    // Behind what was printed: it is no line of the trace.
    if (!event) return fail({event.error().code, file + ": " + event.error().message});
    if (!event.value()) break;
    if (json) {
      fmt::print("{}", event_json(step, **event));
    } else {
      print_words(names, step, **event);
    }
  }
  if (reader->torn()) fmt::print(stderr, "parley: {}: the last event is truncated\n", file);
  return exit_code::ok;
}

void add_trace_export(CLI::App& trace, Action& action) {
  CLI::App* verb =
      trace.add_subcommand("export", "Print a trace as JSON lines, one event per line");
  verb->footer("Example:\n  parley trace export --json var/register.r1.trace");
  auto file = std::make_shared<std::string>();
  verb->add_option("file", *file, "Trace file")->required();
  auto json = std::make_shared<bool>(true);
  verb->add_flag("--json", *json, "JSON lines, the default and only format");
  verb->callback([&action, file, json] { action = [file] { return read_trace(*file, true); }; });
}

void add_show(CLI::App& trace, Action& action) {
  CLI::App* verb = trace.add_subcommand("show", "Print a trace in human-readable form");
  verb->footer("Example:\n  parley trace show var/register.r1.trace");
  auto file = std::make_shared<std::string>();
  auto json = std::make_shared<bool>(false);
  verb->add_option("file", *file, "Trace file")->required();
  verb->add_flag("--json", *json, "Print JSON lines");
  verb->callback(
      [&action, file, json] { action = [file, json] { return read_trace(*file, *json); }; });
}

}  // namespace

void add_trace(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("trace", "Inspect the trace of a node");
  verb->footer("Example:\n  parley trace show var/register.r1.trace");
  verb->require_subcommand(1);
  add_trace_export(*verb, action);
  add_show(*verb, action);
}

}  // namespace parley::verbs
