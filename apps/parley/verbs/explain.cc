// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <string>
#include <string_view>
#include <vector>

#include "apps/host/startup/failure.h"
#include "apps/parley/language/explanation.h"
#include "apps/parley/monitor/fault_pages.h"
#include "apps/parley/verbs/verb.h"
#include "apps/text/json_writer.h"
#include "apps/text/suggestion.h"
#include "parley_codes.h"

namespace parley::verbs {
namespace {

using language::Explanation;

void print(const Explanation& explanation) {
  fmt::print("{}: {}\n\n{}", explanation.code, explanation.title, explanation.text);
  std::string_view example = explanation.example;
  if (!example.empty()) fmt::print("\n");
  while (!example.empty()) {
    const std::size_t end = example.find('\n') + 1;
    fmt::print("  {}", example.substr(0, end));
    example.remove_prefix(end);
  }
}

void print_json(const Explanation& explanation) {
  JsonWriter json;
  json.begin_object().key("code").text(explanation.code).key("title").text(explanation.title);
  json.key("text").text(explanation.text);
  if (!explanation.example.empty()) {
    json.key("wrong").text(explanation.wrong());
    json.key("right").text(explanation.right());
  }
  fmt::print("{}", json.end_object().take());
}

/// The result points into `faults`.
std::vector<Explanation> all_explanations(const std::vector<FaultPage>& faults) {
  std::vector<Explanation> all;
  for (const EmbeddedFile& file : embedded_codes)
    all.push_back(language::read_explanation(file.text));
  for (const FaultPage& fault : faults) all.push_back({fault.name, fault.title, fault.text});
  return all;
}

int list(const std::vector<Explanation>& all, bool json) {
  JsonWriter out;
  out.begin_array();
  for (const Explanation& one : all) {
    if (!json) fmt::print("{}  {}\n", one.code, one.title);
    out.begin_object().key("code").text(one.code).key("title").text(one.title).end_object();
  }
  if (json) fmt::print("{}", out.end_array().take());
  return exit_code::ok;
}

int explain(const std::string& code, bool json) {
  const std::vector<FaultPage> faults = fault_pages();
  const std::vector<Explanation> all = all_explanations(faults);
  if (code.empty()) return list(all, json);
  std::vector<std::string> codes;
  for (const Explanation& one : all) {
    codes.emplace_back(one.code);
    if (one.code != code) continue;
    json ? print_json(one) : print(one);
    return exit_code::ok;
  }
  const std::string nearest = did_you_mean(code, codes);
  return fail(exit_code::usage,
              "expected a code such as M0101, a condition or an alert, found '" + code + "'; " +
                  (nearest.empty() ? "parley explain lists them" : nearest),
              json);
}

}  // namespace

void add_explain(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("explain", "Explain an error code, a condition or an alert");
  verb->footer(
      "Examples:\n  parley explain M0101\n  parley explain no_quorum\n  parley explain "
      "ParleyNoLeader\n\n"
      "Codes begin with D for deployments, M for .mommie programs, P for .pf protocols\n"
      "and A for .ado sources, which also use M codes.\n"
      "Without an argument, all codes, conditions and alerts are listed.");
  auto code = std::make_shared<std::string>();
  auto json = std::make_shared<bool>(false);
  verb->add_option("code", *code,
                   "The code in brackets after 'error', or the name of a condition or an alert");
  verb->add_flag("--json", *json, "Print JSON");
  verb->callback(
      [&action, code, json] { action = [code, json] { return explain(*code, *json); }; });
}

}  // namespace parley::verbs
