// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/deployment/replayed_trace.h"

#include <algorithm>
#include <deque>
#include <fstream>
#include <map>
#include <sstream>
#include <utility>

#include "apps/host/keys/load_keys.h"
#include "apps/lab/replay/recorded_components.h"
#include "apps/lab/world/keys.h"
#include "apps/parley/deployment/recorded_settings.h"

namespace parley {
namespace {

Result<std::string> content_of(const std::filesystem::path& trace) {
  std::ifstream in{trace, std::ios::binary};
  if (!in) return Error{ErrorCode::Io, trace.string() + ": cannot be read"};
  std::ostringstream content;
  content << in.rdbuf();
  return content.str();
}

}  // namespace

Result<std::shared_ptr<const Tables>> tables_for_replay(OpenedDeployment& opened) {
  opened.catalogue = std::make_unique<const Catalogue>(with_recorded_components(*opened.catalogue));
  return opened.tables();
}

Result<ReplayReport> replay_file(const Tables& tables, const std::filesystem::path& trace,
                                 bool simulated, const ReplayListener& listener,
                                 const std::function<void(PrincipalId)>& began) {
  const Result<std::string> bytes = content_of(trace);
  if (!bytes) return bytes.error();
  const Result<TraceReader> reader = TraceReader::open(view_of(*bytes));
  if (!reader) return reader.error();
  const PrincipalId node = reader->header().principal;
  if (node.value >= tables.deployment.principals.size()) {
    return Error{ErrorCode::Configuration, "trace: its node is not in this deployment"};
  }
  if (began) began(node);
  const ResolveSettings resolve = recorded_settings(tables, {*reader}, simulated);
  if (simulated) {
    const SimulatedKeys keys{tables};
    return replay(tables, keys.of(node), *reader, listener, resolve);
  }
  const Result<std::unique_ptr<Keys>> keys = load_keys(tables, node, tables.deployment.data_dir);
  if (!keys) return keys.error();
  return replay(tables, **keys, *reader, listener, resolve);
}

Result<TogetherReport> replay_files(const Tables& tables,
                                    const std::vector<std::filesystem::path>& traces,
                                    bool simulated) {
  std::deque<std::string> contents;
  std::vector<TraceReader> readers;
  std::map<PrincipalId, std::unique_ptr<Keys>> loaded;
  for (const std::filesystem::path& trace : traces) {
    Result<std::string> bytes = content_of(trace);
    if (!bytes) return bytes.error();
    contents.push_back(std::move(*bytes));
    const Result<TraceReader> reader = TraceReader::open(view_of(contents.back()));
    if (!reader) return Error{reader.error().code, trace.string() + ": " + reader.error().message};
    const PrincipalId node = reader->header().principal;
    if (node.value >= tables.deployment.principals.size()) {
      return Error{ErrorCode::Configuration,
                   trace.string() + ": its node is not in this deployment"};
    }
    readers.push_back(*reader);
    if (simulated || loaded.contains(node)) continue;
    Result<std::unique_ptr<Keys>> keys = load_keys(tables, node, tables.deployment.data_dir);
    if (!keys) return keys.error();
    loaded.emplace(node, std::move(*keys));
  }
  const SimulatedKeys of_simulations{tables};
  const auto keys = [&](PrincipalId node) -> const Keys& {
    return simulated ? of_simulations.of(node) : *loaded.at(node);
  };
  return replay_together(tables, keys, readers, simulated,
                         recorded_settings(tables, readers, simulated));
}

Result<std::vector<std::filesystem::path>> by_life(std::vector<std::filesystem::path> traces) {
  std::vector<std::pair<std::uint64_t, std::filesystem::path>> lives;
  for (std::filesystem::path& trace : traces) {
    const Result<std::string> bytes = content_of(trace);
    if (!bytes) return bytes.error();
    const Result<TraceReader> reader = TraceReader::open(view_of(*bytes));
    if (!reader) {
      return Error{reader.error().code, trace.string() + ": " + reader.error().message};
    }
    lives.emplace_back(reader->header().life, std::move(trace));
  }
  std::stable_sort(lives.begin(), lives.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  traces.clear();
  for (auto& [life, trace] : lives) traces.push_back(std::move(trace));
  return traces;
}

}  // namespace parley
