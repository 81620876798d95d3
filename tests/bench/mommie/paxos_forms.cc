// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/mommie/paxos_forms.h"

#include <fstream>
#include <iterator>

#include "apps/assembly/runners/object_role.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/interpreted_backend.h"
#include "core/loader/loader.h"
#include "tests/support/directories.h"

namespace parley::bench {
namespace {

constexpr const char* plugin_name = "compiled_paxos";
constexpr const char* compiled_name = "compiled_paxos_without_snapshots";
constexpr const char* interpreted_name = "interpreted_paxos";
constexpr std::int64_t never = std::int64_t{1} << 40;  ///< Bytes of log before a snapshot.

/// A program as a backend whose engine takes no snapshots, as the form by hand takes none.
class WithoutSnapshots final : public BackendFactory {
 public:
  explicit WithoutSnapshots(const BackendFactory& program) : program_(program) {}

  std::uint32_t invokes_per_pull_max() const override { return program_.invokes_per_pull_max(); }
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override {
    BackendSpec without = spec;
    without.role_backend = [](std::unique_ptr<Role> role, const BackendSpec& own) {
      return std::unique_ptr<Machine>{std::make_unique<ObjectRole>(std::move(role), own, never)};
    };
    return program_.create(without);
  }

 private:
  const BackendFactory& program_;
};

const BackendFactory& interpreted() {
  const std::string path = source_root() + "/apps/examples/multi_paxos/multi_paxos.mommie";
  std::ifstream file{path};
  const SourceText source{path, {std::istreambuf_iterator<char>{file}, {}}};
  Diagnostics diagnostics;
  mommie::CompiledSource compiled = mommie::compile(source, diagnostics);
  PARLEY_ASSERT(compiled.ok);
  static const mommie::InterpretedBackend backend{std::move(compiled.analysis.program)};
  return backend;
}

Catalogue* with_all_forms() {
  PluginSearchPath path = plugin_directories({});
  path.directories.emplace_back(build_root() + "/bench_plugins");
  auto* catalogue = new Catalogue(load_plugins(scan_plugins(path)).catalogue);
  const Plugin* compiled = catalogue->find(PARLEY_KIND_BACKEND, plugin_name);
  PARLEY_ASSERT(compiled != nullptr);
  const auto add = [&](const char* name, const BackendFactory& program) {
    auto* descriptor = new parley_plugin(*compiled->descriptor);  // It says the same of itself.
    descriptor->name = name;
    catalogue->add({descriptor, std::make_shared<WithoutSnapshots>(program)});
  };
  add(compiled_name, *catalogue->backend(plugin_name));
  add(interpreted_name, interpreted());
  return catalogue;
}

}  // namespace

std::vector<PaxosForm> paxos_forms() {
  return {
      {"by hand",
       "multi_paxos",
       {{"lease", Duration{0}}, {"snapshot_after", never}, {"election_timeout", Duration{300ms}}}},
      {"compiled", compiled_name},
      {"interpreted", interpreted_name}};
}

const Catalogue& paxos_forms_plugins() {
  static const Catalogue* const catalogue = with_all_forms();  // Plugins are never unloaded.
  return *catalogue;
}

}  // namespace parley::bench
