// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/file_types.h"

#include <fmt/format.h>

#include <filesystem>
#include <string_view>

#include "apps/host/deployment/text_file.h"
#include "apps/host/startup/failure.h"
#include "apps/parley/verbs/verb.h"
#include "core/text/text.h"

namespace parley::verbs {
namespace {

/// Sets of file types.
namespace file_type {
constexpr unsigned deployment = 1U << 0;
constexpr unsigned mommie = 1U << 1;
constexpr unsigned ado = 1U << 2;
constexpr unsigned properties = 1U << 3;
constexpr unsigned plugin = 1U << 4;
constexpr unsigned trace = 1U << 5;
constexpr unsigned state = 1U << 6;
constexpr unsigned other = 1U << 7;  ///< No argument takes these.
constexpr unsigned sources = mommie | ado | properties;
}  // namespace file_type

struct KnownFile {
  unsigned type;
  std::string_view magic;
  std::string_view extension;
  const char* name;
  const char* command;  ///< The file's path replaces `{}`.
};

/// The rows with a magic come first, because the content says more than the name.
constexpr KnownFile known_files[] = {
    {file_type::plugin, "\177ELF", "", "a plugin or another binary", "parley plugins inspect {}"},
    {file_type::trace, "PARLEYTR", "", "a trace", "parley trace show {}"},
    {file_type::state, "PARLEYOB", "", "an export", "parley objects import OBJECT {}"},
    {file_type::state, "REDIS0", "", "an RDB file", "parley objects import OBJECT {}"},
    {file_type::state, "VALKEY0", "", "an RDB file", "parley objects import OBJECT {}"},
    {file_type::deployment, "", ".toml", "a deployment file", "parley config check {}"},
    {file_type::mommie, "", ".mommie", "a .mommie source", "parley check {}"},
    {file_type::ado, "", ".ado", "an .ado source", "parley check {}"},
    {file_type::properties, "", ".pf", "a .pf source", "parley check {}"},
    {file_type::other, "", ".tar", "an archive", "tar -tf {}"},
    // A syntax error would print the secret that these files contain.
    {file_type::other, "", ".password", "a password file", "parley config check"},
    {file_type::other, "", ".secret", "a key", "parley keys show"},
    {file_type::other, "", ".pem", "a key or a certificate", "parley keys show"},
};

/// A positional argument that names files to read.
struct FileArgument {
  std::string_view command;  ///< Empty: every command that has the argument.
  const char* argument;
  unsigned types;
  const char* expected;
  int status;  ///< That of the command for a file that it cannot parse.
};

constexpr const char* any_source = "a .mommie, .ado or .pf source";

constexpr FileArgument file_arguments[] = {
    {"", "deployment", file_type::deployment, "a deployment file", exit_code::configuration},
    {"start", "folder", file_type::deployment, "a folder or a deployment file", exit_code::io},
    {"check", "file", file_type::sources, any_source, exit_code::bad_source},
    {"compile", "file", file_type::sources, any_source, exit_code::bad_source},
    {"fmt", "files", file_type::sources, any_source, exit_code::bad_source},
    {"tla", "file", file_type::sources, any_source, exit_code::bad_source},
    {"prove", "file", file_type::sources, "a .mommie or .ado source", exit_code::bad_source},
    {"plugins inspect", "file", file_type::plugin, "a plugin", exit_code::configuration},
    {"plugins validate", "file", file_type::plugin | file_type::mommie,
     "a plugin or a .mommie source", exit_code::check_failed},
    {"replay", "trace", file_type::trace, "a trace", exit_code::bad_source},
    {"trace show", "file", file_type::trace, "a trace", exit_code::bad_source},
    {"trace export", "file", file_type::trace, "a trace", exit_code::bad_source},
    {"verify trace", "files", file_type::trace, "a trace", exit_code::bad_source},
    {"objects tree", "traces", file_type::trace, "a trace", exit_code::bad_source},
    {"verify history", "file", 0, "a history in JSON or EDN", exit_code::bad_source},
    {"verify evidence", "file", 0, "a file of evidence", exit_code::bad_source},
    {"objects import", "file", file_type::state, "an export, an RDB file or an append-only file",
     exit_code::bad_source},
    {"store verify", "dir", 0, "the directory of a node or a store", exit_code::io},
};

/// Only a regular file is read, because the command needs all of a pipe.
const KnownFile* known_type_of(const std::string& path) {
  if (std::error_code ignored; !std::filesystem::is_regular_file(path, ignored)) return nullptr;
  const Result<std::string> head = read_text_file(path, 8);
  if (!head) return nullptr;
  for (const KnownFile& each : known_files) {
    if (each.magic.empty() ? path.ends_with(each.extension) : head->starts_with(each.magic))
      return &each;
  }
  return nullptr;
}

}  // namespace

std::optional<int> refuse_wrong_file_type(const CLI::App& parsed) {
  const CLI::App* command = &parsed;
  std::string words;
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    words += (words.empty() ? "" : " ") + command->get_name();
  }
  if (const CLI::Option* json = command->get_option_no_throw("--json");
      json != nullptr && !json->empty())
    return std::nullopt;
  for (const FileArgument& wanted : file_arguments) {
    const CLI::Option* const option = command->get_option_no_throw(wanted.argument);
    if (option == nullptr || (!wanted.command.empty() && wanted.command != words)) continue;
    for (const std::string& path : option->results()) {
      const KnownFile* const found = known_type_of(path);
      if (found == nullptr || (found->type & wanted.types) != 0) continue;
      const std::string remedy = fmt::format(fmt::runtime(found->command), shell_word(path));
      return fail(wanted.status, printable(fmt::format("{}: expected {}, found {}; try `{}`", path,
                                                       wanted.expected, found->name, remedy)));
    }
  }
  return std::nullopt;
}

}  // namespace parley::verbs
