// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/tuning/network_file.h"

#include <fmt/format.h>

#include <regex>

#include "apps/parley/tuning/settings_file.h"
#include "apps/text/units.h"

namespace parley::tune {
namespace {

/// Every node and link is simulated, for each of many choices.
constexpr std::size_t tuned_principals_max = 128;

std::optional<std::int64_t> parse_bandwidth(const std::string& text) {
  const std::regex form{R"((\d{1,9}(?:\.\d{1,9})?) ?([kKMG])bit(?:/s)?)"};
  std::smatch match;
  if (text.size() > 40 || !std::regex_match(text, match, form)) return std::nullopt;
  const double unit = match[2] == "G" ? 1e9 : match[2] == "M" ? 1e6 : 1e3;
  const double bits = std::stod(match[1]) * unit;
  if (bits < 1e3 || bits > 1e13) return std::nullopt;
  return static_cast<std::int64_t>(bits);
}

class NetworkReader {
 public:
  NetworkReader(const std::filesystem::path& file, const Deployment& deployment)
      : file_(file), deployment_(deployment) {}

  Status read(Environment& environment, Computer& usual) {
    const TomlValue& root = file_.root();
    file_.allow_only(root, {"delay", "bandwidth", "cores", "uplink", "sync", "link", "machine"});
    const PrincipalSet all = principals_named(deployment_, "*");
    read_speed(root, all, all, environment);
    read_computer(root, usual);
    // The first rule that covers a pair wins, as in a deployment.
    const std::vector<const TomlValue*> links = tables("link");
    for (auto link = links.rbegin(); link != links.rend(); ++link) read_link(**link, environment);
    PrincipalSet placed;
    for (const TomlValue* table : tables("machine")) {
      file_.allow_only(*table, {"nodes", "cores", "uplink", "sync"});
      Computer computer = usual;
      computer.nodes = names(*table, "nodes");
      read_computer(*table, computer);
      if (!(computer.nodes & placed).empty()) {
        file_.report(table->span, "nodes: expected each node on one machine, found one on two");
      }
      placed |= computer.nodes;
      environment.computers.push_back(std::move(computer));
    }
    return file_.status();
  }

 private:
  std::vector<const TomlValue*> tables(const std::string& key) {
    std::vector<const TomlValue*> found;
    const TomlEntry* entry = file_.root().find(key);
    if (entry == nullptr) return found;
    for (const TomlValue& item : entry->value.items) {
      if (item.kind == TomlValue::Kind::Table) found.push_back(&item);
    }
    if (entry->value.kind != TomlValue::Kind::Array || found.size() != entry->value.items.size()) {
      file_.report(*entry, "[[" + key + "]] tables");
    }
    return found;
  }

  PrincipalSet names(const TomlValue& table, const std::string& key) {
    const TomlEntry* entry = table.find(key);
    if (entry == nullptr) {
      file_.report(table.span, "missing key '" + key + '\'');
      return {};
    }
    const bool is_list = !entry->value.items.empty();
    PrincipalSet all;
    for (const TomlValue& item : is_list ? entry->value.items : std::vector{entry->value}) {
      const PrincipalSet named = principals_named(deployment_, item.text);
      if (named.empty()) file_.report(*entry, "principals or groups of the deployment");
      all |= named;
    }
    return all;
  }

  void read_link(const TomlValue& table, Environment& environment) {
    const TomlEntry* between = table.find("between");
    if (between == nullptr) {
      file_.allow_only(table, {"between", "from", "to", "delay", "bandwidth"});
      const PrincipalSet from = names(table, "from");
      return read_speed(table, from, names(table, "to"), environment);
    }
    file_.allow_only(table, {"between", "delay", "bandwidth"});
    const std::regex form{R"(\s*([^\s<]+)\s*<->\s*(\S+)\s*)"};
    std::smatch match;
    const std::string& text = between->value.text;
    const bool is_pair = text.size() < 200 && std::regex_match(text, match, form);
    const PrincipalSet left = principals_named(deployment_, is_pair ? match.str(1) : "");
    const PrincipalSet right = principals_named(deployment_, is_pair ? match.str(2) : "");
    if (left.empty() || right.empty()) {
      return file_.report(*between, "\"a <-> b\" with principals or groups of the deployment");
    }
    read_speed(table, left, right, environment, true);
  }

  void read_speed(const TomlValue& table, const PrincipalSet& from, const PrincipalSet& to,
                  Environment& environment, bool both_ways = false) {
    const std::optional<Duration> delay = duration(table, "delay");
    const std::optional<std::int64_t> bits = bandwidth(table, "bandwidth");
    const auto set = [&](LinkSpeed& link) {
      link = {delay.value_or(link.delay), bits.value_or(link.bits_per_second)};
    };
    for (const PrincipalId sender : from.members()) {
      for (const PrincipalId receiver : to.members()) {
        set(environment.links[sender.value][receiver.value]);
        if (both_ways) set(environment.links[receiver.value][sender.value]);
      }
    }
  }

  void read_computer(const TomlValue& table, Computer& computer) {
    computer.sync = duration(table, "sync").value_or(computer.sync);
    computer.uplink_bits_per_second =
        bandwidth(table, "uplink").value_or(computer.uplink_bits_per_second);
    const TomlEntry* cores = table.find("cores");
    if (cores == nullptr) return;
    computer.cores = cores->value.integer;
    if (computer.cores < 1 || computer.cores > 1'024) file_.report(*cores, "1 to 1024");
  }

  std::optional<Duration> duration(const TomlValue& table, std::string_view key) {
    const TomlEntry* entry = table.find(key);
    if (entry == nullptr) return std::nullopt;
    const std::optional<Duration> value = parse_duration(entry->value.text);
    if (!value || *value > 2s) file_.report(*entry, "a duration of at most 2s, such as \"20ms\"");
    return value;
  }

  std::optional<std::int64_t> bandwidth(const TomlValue& table, std::string_view key) {
    const TomlEntry* entry = table.find(key);
    if (entry == nullptr) return std::nullopt;
    const std::optional<std::int64_t> value = parse_bandwidth(entry->value.text);
    if (!value) file_.report(*entry, "a rate from \"1kbit\" to \"10000Gbit\", such as \"100Mbit\"");
    return value;
  }

  SettingsFile file_;
  const Deployment& deployment_;
};

}  // namespace

PrincipalSet principals_named(const Deployment& deployment, std::string_view name) {
  const auto group = deployment.groups.find(name);
  if (group != deployment.groups.end()) return group->second;
  PrincipalSet named;
  for (std::uint32_t i = 0; i < deployment.principals.size(); ++i) {
    if (name == "*" || deployment.principals[i].name == name) named.insert(PrincipalId{i});
  }
  return named;
}

Result<Environment> read_environment(const std::filesystem::path& file,
                                     const Deployment& deployment) {
  const std::size_t count = deployment.principals.size();
  if (count > tuned_principals_max) {
    return Error{ErrorCode::Configuration,
                 fmt::format("expected a deployment of at most {} principals, found {}",
                             tuned_principals_max, count)};
  }
  Environment environment{.links = {count, std::vector<LinkSpeed>(count)}, .computers = {}};
  Computer usual;
  if (!file.empty()) {
    if (Status read = NetworkReader{file, deployment}.read(environment, usual); !read) {
      return read.error();
    }
  }
  PrincipalSet alone = principals_named(deployment, "*");
  for (const Computer& computer : environment.computers) alone -= computer.nodes;
  for (const PrincipalId node : alone.members()) {
    environment.computers.emplace_back(usual).nodes = {node};
  }
  return environment;
}

}  // namespace parley::tune
