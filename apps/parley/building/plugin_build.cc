// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/building/plugin_build.h"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <sstream>

#include "apps/host/os/child.h"
#include "apps/host/os/durable_file.h"
#include "core/api/toolchain.h"
#include "core/base/digest.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds compile_time_max{600};

struct Recipe {
  std::vector<std::string> compiler{};  ///< With arguments, as CXX may have.
  std::vector<std::string> options{};
};

std::vector<std::string> words_of(const std::string& text) {
  std::istringstream in{text};
  return {std::istream_iterator<std::string>{in}, {}};
}

/// Lines `compiler NAME` and `option TEXT`, with `@here@` for the file's own folder.
Result<Recipe> read_recipe() {
  std::error_code ignored;
  const fs::path command = fs::read_symlink("/proc/self/exe", ignored);
  const fs::path folder = command.parent_path().parent_path() / "lib" / "parley";
  std::ifstream file{folder / "plugin_build.txt"};
  if (!file) {
    return Error{ErrorCode::Configuration,
                 (folder / "plugin_build.txt").string() +
                     ": not found; to compile programs, install Parley's component 'development'"};
  }
  Recipe recipe;
  for (std::string key, text; file >> key && std::getline(file >> std::ws, text);) {
    const std::size_t here = text.find("@here@");
    if (here != std::string::npos) text.replace(here, 6, folder.string());
    (key == "compiler" ? recipe.compiler : recipe.options).push_back(std::move(text));
  }
  if (const char* chosen = std::getenv("CXX"); chosen != nullptr && *chosen != '\0') {
    recipe.compiler = words_of(chosen);
  } else if (recipe.compiler.empty() || !fs::exists(recipe.compiler.front(), ignored)) {
    recipe.compiler = {"c++"};  // Parley was built on another machine, or its compiler has moved.
  }
  return recipe;
}

/// "gcc-16 ..." is made by a compiler whose version begins with 16.
Status check_compiler(const Recipe& recipe) {
  const std::string_view toolchain = PARLEY_TOOLCHAIN;
  const std::string made_by{toolchain.substr(0, toolchain.find(' '))};
  const std::string major = made_by.substr(made_by.find('-') + 1);
  ChildRequest request{recipe.compiler.front(),
                       {recipe.compiler.begin() + 1, recipe.compiler.end()}};
  request.arguments.emplace_back("-dumpversion");
  const ChildReport found = run_child(request);
  const std::string wanted = "a C++ compiler (" + made_by + ", which built this parley)";
  const std::string help =
      "; set CXX, or run the source without compiling it: [[program]] source = \"FILE.mommie\"";
  if (!found.failure.empty() || found.exit_status != 0) {
    return Error{ErrorCode::Configuration, "expected " + wanted + ", found none as '" +
                                               recipe.compiler.front() + '\'' + help};
  }
  const std::string version = found.output.substr(0, found.output.find_first_of(".\n"));
  if (version == major) return {};
  return Error{ErrorCode::Configuration, "expected " + wanted + ", found version " + version +
                                             " as '" + recipe.compiler.front() + '\'' + help};
}

/// Effect: the digest of its bytes stands behind them (core/cmake/append_digest.cmake).
bool append_digest(const fs::path& path) {
  std::ifstream in{path, std::ios::binary};
  const std::string bytes{std::istreambuf_iterator<char>{in}, {}};
  std::ofstream out{path, std::ios::binary | std::ios::app};
  out << "\nparley-sha256 " << to_hex(sha256(view_of(bytes)).bytes) << '\n';
  out.close();
  return in && out;
}

}  // namespace

Result<std::string> build_plugin(const BuildRequest& request) {
  Result<Recipe> recipe = read_recipe();
  if (!recipe) return recipe.error();
  if (Status found = check_compiler(*recipe); !found) return found.error();
  const fs::path aside = request.output.string() + ".new";  // Loaders never see half a file.
  ChildRequest compile{.program = recipe->compiler.front(),
                       .arguments = {recipe->compiler.begin() + 1, recipe->compiler.end()},
                       .time_limit = compile_time_max,
                       .with_errors = true};
  const auto add = [&](const auto&... words) { (compile.arguments.emplace_back(words), ...); };
  for (const std::string& option : request.options) add(option);
  add(request.source.string(), "-o", aside.string());
  for (const std::string& option : recipe->options) add(option);  // Libraries come last.
  ChildReport compiled = run_child(compile);
  std::error_code failure;
  if (!compiled.failure.empty() || compiled.exit_status != 0) {
    fs::remove(aside, failure);
    return compiled.output + (compiled.failure.empty() ? "" : "the compiler " + compiled.failure) +
           '\n';
  }
  if (append_digest(aside) && commit_file(aside, request.output)) return std::string{};
  fs::remove(aside, failure);
  return Error{ErrorCode::Io, request.output.string() + ": cannot be written"};
}

}  // namespace parley
