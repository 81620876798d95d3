// SPDX-License-Identifier: Apache-2.0
#include "tests/torture/options.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <sstream>

#include "apps/text/suggestion.h"
#include "core/text/text.h"

namespace parley::torture {
namespace {

struct Named {
  const char* name;
  FaultClass fault;
};
constexpr Named fault_names[fault_classes_count] = {
    {"kill", FaultClass::Kill},
    {"crash_all", FaultClass::CrashAll},
    {"pause", FaultClass::Pause},
    {"partition", FaultClass::Partition},
    {"disk", FaultClass::Disk},
    {"slow_disk", FaultClass::SlowDisk},
    {"clock", FaultClass::ClockJump},
    {"bit_rot", FaultClass::BitRot},
    {"lost_file", FaultClass::LostFile},
    {"rollback", FaultClass::Rollback},
    {"wipe", FaultClass::Wipe},
    {"one_way", FaultClass::OneWay},
    {"black_hole", FaultClass::BlackHole},
    {"bandwidth", FaultClass::Bandwidth},
    {"apply", FaultClass::Apply},
    {"power_failure", FaultClass::PowerFailure},
};

std::vector<std::string> names_of_faults() {
  std::vector<std::string> names;
  for (const Named& one : fault_names) names.emplace_back(one.name);
  return names;
}

Error wrong(const std::string& option, const std::string& expected, const std::string& found) {
  return {ErrorCode::Configuration, option + ": expected " + expected + ", found '" + found + "'"};
}

Status read_number(const std::string& option, const std::string& text, std::uint64_t low,
                   std::uint64_t high, std::uint64_t& out) {
  std::uint64_t number = 0;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (failure != std::errc{} || end != text.data() + text.size() || number < low || number > high) {
    return wrong(option, fmt::format("{}..{}", low, high), text);
  }
  out = number;
  return {};
}

Status read_faults(const std::string& text, Options& options) {
  options.faults.clear();
  for (std::size_t at = 0; at <= text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const std::string name = text.substr(at, end - at);
    at = end + 1;
    const auto* found = std::find_if(std::begin(fault_names), std::end(fault_names),
                                     [&](const Named& one) { return one.name == name; });
    if (found == std::end(fault_names)) {
      return wrong("--faults",
                   "one or more of " + listed(names_of_faults()) + ", separated by commas", name);
    }
    if (!options.has(found->fault)) options.faults.push_back(found->fault);
  }
  std::sort(options.faults.begin(), options.faults.end());
  return {};
}

Status read_option(const std::string& option, const std::string& value, Options& options) {
  std::uint64_t number = 0;
  if (option == "--seconds") return read_number(option, value, 1, 86'400, options.seconds);
  if (option == "--rounds") return read_number(option, value, 1, 100'000, options.rounds);
  if (option == "--seed") return read_number(option, value, 0, UINT64_MAX, options.seed);
  if (option == "--nodes") {
    Status read = read_number(option, value, 3, 9, number);
    options.nodes = number;
    return read;
  }
  if (option == "--clients") {
    Status read = read_number(option, value, 1, 256, number);
    options.clients = number;
    return read;
  }
  if (option == "--faults") return read_faults(value, options);
  if (option == "--keys") return read_number(option, value, 0, 100'000'000, options.keys);
  if (option == "--handover") {
    std::istringstream names{value};
    for (std::string name; std::getline(names, name, ',');) options.tour.push_back(name);
    if (options.tour.empty()) return wrong(option, "backends, separated by commas", value);
  }
  if (option == "--backend") options.backend = value;
  if (option == "--store") options.store = value;
  // Nodes are started in a folder of their own.
  if (option == "--programs") options.programs = std::filesystem::absolute(value).string();
  return {};
}

}  // namespace

std::string name_of(FaultClass one) {
  return fault_names[static_cast<std::size_t>(one)].name;
}

bool Options::has(FaultClass one) const {
  return std::find(faults.begin(), faults.end(), one) != faults.end();
}

bool Options::has_collections() const {
  return backend == "multi_paxos" || backend == "chain" || backend == "primary_backup" ||
         backend == "vertical_paxos" || backend == "proved_paxos" || backend == "raft";
}

bool Options::needs_network() const {
  return has(FaultClass::Partition) || has(FaultClass::OneWay) || has(FaultClass::BlackHole) ||
         has(FaultClass::Bandwidth);
}

std::string Options::as_command() const {
  std::string list;
  for (const std::string& name : tour) list += (list.empty() ? "" : ",") + name;
  if (!tour.empty()) {
    return fmt::format(
        "{} --seed {} --clients {} --backend {} --store {} --handover {} --keys {}{}",
        shell_word(programs + "/parley_torture"), seed, clients, shell_word(backend),
        shell_word(store), shell_word(list), keys, kills ? " --kills" : "");
  }
  for (const FaultClass one : faults) list += (list.empty() ? "" : ",") + name_of(one);
  return fmt::format(
      "{} --seed {} {} {} --nodes {} --clients {} --backend {} --store {} "
      "--faults {}",
      shell_word(programs + "/parley_torture"), seed, rounds > 0 ? "--rounds" : "--seconds",
      rounds > 0 ? rounds : seconds, nodes, clients, shell_word(backend), shell_word(store), list);
}

Result<Options> parse_options(const std::vector<std::string>& arguments,
                              const std::string& own_folder) {
  static const std::vector<std::string> known = {"--seconds",  "--rounds",   "--seed",    "--nodes",
                                                 "--clients",  "--faults",   "--backend", "--store",
                                                 "--programs", "--handover", "--keys"};
  Options options;
  options.programs = own_folder;
  for (const Named& one : fault_names) options.faults.push_back(one.fault);
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& option = arguments[i];
    if (option == "--help" || option == "-h") {
      options.help = true;
      return options;
    }
    if (option == "--keep" || option == "--kills") {
      (option == "--keep" ? options.keep : options.kills) = true;
      continue;
    }
    if (std::find(known.begin(), known.end(), option) == known.end()) {
      const std::string meant = did_you_mean(option, known);
      return wrong("parley_torture", "an option listed by --help",
                   option + (meant.empty() ? "" : "'; " + meant + " '"));
    }
    if (i + 1 == arguments.size()) return wrong(option, "a value", "none");
    if (Status read = read_option(option, arguments[++i], options); !read) return read.error();
  }
  if (!options.tour.empty() || is_byzantine_backend(options.backend)) options.nodes = 6;
  if (!options.tour.empty()) options.faults.clear();
  return options;
}

std::string usage() {
  return "Usage: parley_torture [--seconds N | --rounds N] [--seed N] [--nodes N] [--clients N]\n"
         "                      [--backend NAME] [--store journal|rocksdb|faulty] [--faults LIST]\n"
         "                      [--programs FOLDER] [--keep]\n"
         "                      [--handover BACKEND,... [--keys N] [--kills]]\n\n"
         "Runs a replicated key-value store as real processes, injects faults while clients\n"
         "write and read, and then checks the client history.\n"
         "Faults: kill crash_all pause partition disk slow_disk clock bit_rot lost_file\n"
         "rollback wipe one_way black_hole bandwidth apply power_failure (default: all of them).\n"
         "With apply, settings change and the store is handed over during the other faults.\n"
         "--handover moves the store through these backends on six nodes, in place of the faults.\n"
         "Exit status: 0 all checks passed, 1 a check failed, 2 usage error, 3 undecided.\n";
}

}  // namespace parley::torture
