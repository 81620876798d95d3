// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>
#include <sys/resource.h>

#include <cstdio>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/parley/verbs/verb.h"
#include "apps/startup/exit_codes.h"
#include "apps/text/suggestion.h"
#include "parley_version.h"

/// The options of jemalloc, which it reads at the first allocation.
extern "C" {
[[gnu::visibility("default")]] const char* malloc_conf = nullptr;
}

namespace {

#define PARLEY_LIMITED_HEAP "narenas:1,oversize_threshold:0"

/// By default jemalloc has several arenas and never unmaps what one of them has freed, which can
/// double the address space in use. A large heap is still not unmapped, because the holes could
/// exceed the kernel's limit on the number of mappings. For the same reason, a heap that is
/// unmapped gets slabs of four pages where jemalloc would use one or two.
void fit_allocator_to_address_space(int /*argc*/, char** /*argv*/, char** /*environment*/) {
  constexpr rlim_t unmapped_heap_max = rlim_t{2} << 30;
  rlimit space{RLIM_INFINITY, RLIM_INFINITY};
  rlimit data = space;
  ::getrlimit(RLIMIT_AS, &space);
  ::getrlimit(RLIMIT_DATA, &data);
  const rlim_t limit = space.rlim_cur < data.rlim_cur ? space.rlim_cur : data.rlim_cur;
  if (limit > unmapped_heap_max) {
    malloc_conf = limit == RLIM_INFINITY ? nullptr : PARLEY_LIMITED_HEAP;
    return;
  }
  malloc_conf = PARLEY_LIMITED_HEAP
      ",retain:false,dirty_decay_ms:0,slab_sizes:32-32:4|64-64:4|128-128:4|256-256:4|"
      "512-512:4|1024-1024:4|2048-2048:4|4096-4096:4|8192-8192:4";
}

// Runs before the constructors of shared libraries, which allocate.
[[gnu::used, gnu::section(".preinit_array")]] auto* before_any_allocation =
    &fit_allocator_to_address_space;

/// Help that starts with what to type. The footer is that example; what follows
/// its first empty line comes last.
class ExampleFirst final : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override {
    const std::string footer = app->get_footer();
    const std::string example = footer.substr(0, footer.find("\n\n"));
    return example + "\n\n" + CLI::Formatter::make_help(app, std::move(name), mode);
  }

  std::string make_footer(const CLI::App* app) const override {
    const std::string footer = app->get_footer();
    const std::size_t gap = footer.find("\n\n");
    return gap == std::string::npos ? "" : footer.substr(gap + 2) + '\n';
  }
};

/// CLI11 says only that a verb is required; a typo deserves better.
bool refused_unknown_verb(const CLI::App& app, int argc, char** argv) {
  if (argc < 2 || argv[1][0] == '-') return false;
  std::vector<std::string> names;
  for (const CLI::App* verb : app.get_subcommands(nullptr)) {
    if (verb->check_name(argv[1])) return false;
    if (!verb->get_name().starts_with("__")) names.push_back(verb->get_name());
  }
  const std::string nearest = parley::did_you_mean(argv[1], names);
  fmt::print(stderr, "parley: expected a subcommand, found '{}'; {}\n", argv[1],
             nearest.empty() ? "parley --help lists them" : nearest);
  return true;
}

/// `code`, unless the result that it speaks of did not arrive.
int delivered(int code) {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
  std::fputs("parley: cannot write to standard output\n", stderr);
  return parley::exit_code::io;
}

int run_action(const parley::verbs::Action& action) {
  try {
    return delivered(action());
  } catch (const std::system_error& error) {  // How fmt says that a stream is broken.
    if (std::ferror(stdout) == 0) {
      std::fputs(("parley: " + std::string{error.what()} + '\n').c_str(), stderr);
    }
    return delivered(parley::exit_code::io);
  }
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app{"Compose, run, simulate and explore distributed protocols"};
  app.name("parley");
  app.require_subcommand(1);
  app.set_version_flag("--version", "parley " PARLEY_VERSION);
  app.formatter(std::make_shared<ExampleFirst>());
  app.footer("Example:\n  parley run configs/register.toml");
  parley::verbs::Action action;
  parley::verbs::add_verbs(app, action);
  if (refused_unknown_verb(app, argc, argv)) return parley::exit_code::usage;

  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    // CLI11 exits with 0 for --help and --version, and with codes of its own otherwise.
    const bool helped = app.exit(error) == 0;
    return helped ? delivered(parley::exit_code::ok) : parley::exit_code::usage;
  }
  return run_action(action);
}
