// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/simulation/byzantine_options.h"

#include <algorithm>
#include <vector>

#include "core/text/text.h"

namespace parley {
namespace {

/// An empty list has one empty item, which is then reported as an unknown name.
std::vector<std::string> split_at_commas(std::string_view list) {
  std::vector<std::string> items;
  for (std::size_t begin = 0; begin <= list.size();) {
    const std::size_t end = std::min(list.find(',', begin), list.size());
    items.emplace_back(list.substr(begin, end - begin));
    begin = end + 1;
  }
  return items;
}

Result<std::vector<Behaviour>> parse_behaviours(std::string_view list) {
  std::vector<Behaviour> behaviours;
  if (list == "none") return behaviours;
  for (const std::string& name : split_at_commas(list)) {
    if (const std::optional<Behaviour> behaviour = behaviour_named(name)) {
      behaviours.push_back(*behaviour);
      continue;
    }
    std::string message = "--behaviours: expected one or more of";
    for (const std::string_view known : behaviour_names) message.append(" ").append(known);
    return Error{ErrorCode::Configuration, message.append(", found '").append(name).append("'")};
  }
  return behaviours;
}

}  // namespace

Status apply_byzantine_options(const SimulateRequest& request, ByzantinePlan& plan) {
  plan.count = request.byzantine.value_or(plan.count);
  if (request.among) plan.among = split_at_commas(*request.among);
  if (request.behaviours) {
    Result<std::vector<Behaviour>> behaviours = parse_behaviours(*request.behaviours);
    if (!behaviours) return behaviours.error();
    plan.behaviours = std::move(*behaviours);
  }
  const bool is_described = request.among || (request.behaviours && *request.behaviours != "none");
  if (is_described && !plan.is_active()) {
    return Error{
        ErrorCode::Configuration,
        "--among and --behaviours: expected Byzantine nodes, found none; add --byzantine 1"};
  }
  return {};
}

std::string byzantine_options_of(const SimulateRequest& request) {
  std::string options;
  if (request.byzantine) options += " --byzantine " + std::to_string(*request.byzantine);
  if (request.among) options += " --among " + shell_word(*request.among);
  if (request.behaviours) options += " --behaviours " + shell_word(*request.behaviours);
  return options;
}

std::string behaviours_option(const ByzantinePlan& plan) {
  std::string list;
  for (const Behaviour behaviour : plan.behaviours.value_or(std::vector<Behaviour>{})) {
    list.append(list.empty() ? "" : ",").append(name_of(behaviour));
  }
  return list.empty() ? "none" : list;
}

}  // namespace parley
