// SPDX-License-Identifier: Apache-2.0
//
// FCALL and FUNCTION. State::scripts holds the source of each library under its name, and a
// StoredFunction for each function under its name in lower case. Their versions are 0.
#include <algorithm>
#include <map>

#include "plugins/object/kv/rdb/format.h"
#include "plugins/object/kv/rdb/input.h"
#include "plugins/object/kv/rdb/output.h"
#include "plugins/object/kv/script/commands.h"
#include "plugins/object/kv/script/preparation.h"
#include "plugins/object/kv/script/source.h"

namespace parley::kv::script {
namespace {

struct StoredFunction {
  std::string library_name;
  std::string sha;  ///< Of the library's source.
  Function function;

  std::string encoded() const {
    Bytes bytes;
    Writer out{bytes};
    out.text(library_name);
    out.text(sha);
    out.text(function.name);
    out.varint(function.flags.bits);
    if (function.description) out.text(*function.description);
    return std::string{text_of(bytes)};
  }
  static StoredFunction of(const Entry& entry) {
    Reader in{view_of(entry.value())};
    StoredFunction stored{std::string{in.text()}, std::string{in.text()}, {std::string{in.text()}}};
    stored.function.flags.bits = in.varint();
    if (in.remaining() > 0) stored.function.description = in.text();
    return stored;
  }
};

std::string library_key(std::string_view name) {
  return library_prefix + std::string{name};
}

std::string function_key(std::string_view name) {
  return function_prefix + lower_case(name);
}

/// The functions of each library, by the library's name.
std::map<std::string, std::vector<Function>> all_libraries(Execution& execution) {
  const Tree& store = execution.call().state.scripts;
  execution.budget().steps += 16 * store.size();
  std::map<std::string, std::vector<Function>> libraries;
  for (Tree::Cursor at = store.begin(); at; at.next()) {
    if (!at->key().starts_with(function_prefix)) continue;
    StoredFunction stored = StoredFunction::of(*at);
    libraries[stored.library_name].push_back(std::move(stored.function));
  }
  return libraries;
}

void erase_library(Execution& execution, const std::string& name,
                   const std::vector<Function>& functions) {
  for (const Function& function : functions) {
    execution.change_store({ChangeKind::Erase, function_key(function.name)});
  }
  execution.change_store({ChangeKind::Erase, library_key(name)});
}

/// Below cluster version 5, a leader of this release must log what one of release 0.2.0 would.
bool acts_as_version_4(Execution& execution) {
  return !execution.call().state.has_newer_options();
}

/// Sets `name`, or returns the error.
std::optional<CommandReply> read_library_name(Execution& execution, const Source& source,
                                              std::string& name) {
  const bool is_earlier = acts_as_version_4(execution);
  if (source.shebang.empty()) return error("Missing library metadata");
  if (source.body.empty()) return error("Invalid library metadata");
  if (!is_word(source.shebang[0], "#!lua")) {
    return error("Engine '" + printable(source.shebang[0].substr(2)) + "' not found");
  }
  if (source.shebang.size() == 1) return error("Library name was not given");
  const std::string_view option = source.shebang.back();
  if (!is_earlier && source.shebang.size() > 2 && option.starts_with("name=") &&
      source.shebang[1].starts_with("name="))
    return error("Invalid metadata value, name argument was given multiple times");
  if (source.shebang.size() > 2 || !option.starts_with("name=")) {
    return error("Invalid metadata value given: " + printable(option));
  }
  std::string_view given = option.substr(5);
  if (is_earlier && !is_valid_name(given))
    return error("a library's name must have 1 to 256 letters, digits or underscores");
  if (given.size() > 1 && given.front() == given.back() &&
      (given.front() == '"' || given.front() == '\''))
    given = given.substr(1, given.size() - 2);
  if (!is_valid_name(given)) return error(invalid_name_error);
  name = given;
  return std::nullopt;
}

CommandReply load_library(Execution& execution, std::string_view text, bool replaces) {
  const Source source{text};
  std::string name;
  if (auto wrong = read_library_name(execution, source, name)) return *std::move(wrong);
  const bool exists = execution.stored(library_key(name)).get() != nullptr;
  if (exists && !replaces) return error("Library '" + name + "' already exists");
  const std::string sha = sha1_hex(text);
  std::vector<Function> functions;
  const Script library{sha, source.body, {}, acts_as_version_4(execution)};
  if (auto wrong = execution.interpreter().load_library(library, functions, execution.budget())) {
    return *std::move(wrong);
  }
  if (functions.empty()) return error("No functions registered");
  for (const Function& function : functions) {
    const EntryPointer other = execution.stored(function_key(function.name));
    if (other.get() != nullptr && StoredFunction::of(*other).library_name != name) {
      return error("Function " + function.name + " already exists");
    }
  }
  if (exists) erase_library(execution, name, all_libraries(execution)[name]);
  execution.change_store({ChangeKind::Put, library_key(name), text});
  for (const Function& function : functions) {
    execution.change_store({ChangeKind::Put, function_key(function.name),
                            StoredFunction{name, sha, function}.encoded()});
  }
  if (!execution.may_store(0)) execution.budget().exceed(Excess::Quota);
  return text_reply(name);
}

CommandReply describe_function(const Function& function) {
  CommandReply::Array flags;
  for (std::size_t flag = 0; flag < std::size(Flags::names); ++flag) {
    if (function.flags.has(flag))
      flags.push_back({CommandReply::Status{std::string{Flags::names[flag]}}});
  }
  return {
      CommandReply::Map{{text_reply("name"), text_reply(function.name)},
                        {text_reply("description"),
                         function.description ? text_reply(*function.description) : CommandReply{}},
                        {text_reply("flags"), {std::move(flags), CommandReply::Shape::Set}}}};
}

CommandReply list_libraries(Execution& execution, Words options) {
  bool with_code = false;
  bool has_pattern = false;
  const bool takes_repeats = !execution.call().moment.like_valkey;
  std::string pattern = "*";
  for (std::size_t i = 0; i < options.size(); ++i) {
    if (is_word(options[i], "withcode") && (takes_repeats || !with_code)) {
      with_code = true;
    } else if (!is_word(options[i], "libraryname") ||
               (std::exchange(has_pattern, true) && !takes_repeats)) {
      return error("Unknown argument " + printable(options[i]));
    } else if (++i < options.size()) {
      pattern = lower_case(options[i]);
    } else {
      return error("library name argument was not given");
    }
  }
  if (!execution.hold(cost::pattern_byte * pattern.size())) return {};
  std::size_t looks_again = 0;
  Glob glob{pattern, looks_again};
  CommandReply::Array listed;
  for (const auto& [name, functions] : all_libraries(execution)) {
    const EntryPointer library = execution.stored(library_key(name));
    if (library.get() == nullptr || !glob.matches(lower_case(name))) continue;
    // The description of a function has about a dozen items, and they are copied once.
    if (!execution.hold(24 * cost::reply_item * functions.size() +
                        (with_code ? cost::growing(library->value().size()) : 0)))
      return {};
    CommandReply::Array described;
    for (const Function& function : functions) described.push_back(describe_function(function));
    CommandReply::Map fields{{text_reply("library_name"), text_reply(name)},
                             {text_reply("engine"), text_reply("LUA")},
                             {text_reply("functions"), {std::move(described)}}};
    if (with_code) fields.emplace_back(text_reply("library_code"), text_reply(library->value()));
    listed.push_back({std::move(fields)});
  }
  return {std::move(listed)};
}

void erase_all_libraries(Execution& execution) {
  for (const auto& [name, functions] : all_libraries(execution))
    erase_library(execution, name, functions);
}

CommandReply too_many_arguments(std::string_view subcommand) {
  return error("unknown subcommand or wrong number of arguments for '" + printable(subcommand) +
               "'. Try FUNCTION HELP.");
}

CommandReply function_statistics(Execution& execution) {
  const auto libraries = all_libraries(execution);
  std::size_t functions_count = 0;
  for (const auto& [name, functions] : libraries) functions_count += functions.size();
  const CommandReply counts{
      CommandReply::Map{{text_reply("libraries_count"), number_reply(libraries.size())},
                        {text_reply("functions_count"), number_reply(functions_count)}}};
  const CommandReply engines{CommandReply::Map{{text_reply("LUA"), counts}}};
  return {CommandReply::Map{{text_reply("running_script"), CommandReply{}},
                            {text_reply("engines"), engines}}};
}

// A payload has the libraries as an RDB file holds them, then the version and a checksum.
constexpr std::size_t libraries_version_size = 2;

CommandReply dump_libraries(Execution& execution) {
  Bytes payload;
  rdb::Output out{payload};
  for (const auto& [name, functions] : all_libraries(execution)) {
    const EntryPointer library = execution.stored(library_key(name));
    if (library.get() == nullptr) continue;
    if (!execution.hold(cost::growing(library->value().size()))) return {};
    out.opcode(rdb::Opcode::Function);
    out.string(library->value());
  }
  out.little_endian(rdb::version_written, libraries_version_size);
  out.little_endian(rdb::crc64(0, payload), rdb::checksum_size);
  return text_reply(text_of(payload));
}

/// Every RDB version encodes a library in the same way, so the version is not checked.
std::optional<CommandReply> read_libraries(Execution& execution, ByteView payload,
                                           std::vector<std::string>& sources) {
  const ByteView covered =
      payload.first(payload.size() - std::min(payload.size(), rdb::checksum_size));
  if (covered.size() < libraries_version_size ||
      rdb::Input{payload.last(rdb::checksum_size)}.little_endian(rdb::checksum_size) !=
          rdb::crc64(0, covered)) {
    return error("DUMP payload version or checksum are wrong");
  }
  rdb::Input in{covered.first(covered.size() - libraries_version_size)};
  const std::size_t size_max = std::min(execution.budget().memory / 2, large_value_size_max);
  for (std::string buffer; in.remaining() > 0;) {
    if (static_cast<rdb::Opcode>(in.byte()) != rdb::Opcode::Function)
      return error("given type is not a function");
    const std::string_view source = in.string(buffer, size_max, "a library");
    if (!in.ok()) return error("Bad data format: " + in.fault()->cause);
    if (!execution.hold(key_charge + 2 * source.size())) return CommandReply{};
    sources.emplace_back(source);
  }
  return std::nullopt;
}

/// After an error, the caller must undo the changes.
CommandReply add_libraries(Execution& execution, const std::vector<std::string>& sources,
                           bool replaces) {
  // The old libraries go first, because a function may have moved from one to another.
  auto libraries = all_libraries(execution);
  for (const std::string& source : sources) {
    std::string name;
    if (auto wrong = read_library_name(execution, Source{source}, name)) return *std::move(wrong);
    const auto old = libraries.extract(name);
    if (old.empty()) continue;
    if (!replaces) return error("Library " + name + " already exists");
    erase_library(execution, name, old.mapped());
  }
  for (const std::string& source : sources) {
    CommandReply reply = load_library(execution, source, false);
    if (is_failure(reply)) return reply;
  }
  return ok_reply();
}

CommandReply restore_libraries(Execution& execution, Words arguments) {
  if (arguments.empty()) return wrong_arity("function|restore");
  if (arguments.size() > 2) return too_many_arguments(execution.call().words[1]);
  const std::string_view policy = arguments.size() == 2 ? arguments[1] : "append";
  if (!is_word(policy, "append") && !is_word(policy, "replace") && !is_word(policy, "flush")) {
    return error("Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
  }
  std::vector<std::string> sources;
  if (auto wrong = read_libraries(execution, view_of(arguments[0]), sources))
    return *std::move(wrong);
  if (is_word(policy, "flush")) erase_all_libraries(execution);
  CommandReply reply = add_libraries(execution, sources, is_word(policy, "replace"));
  if (is_failure(reply)) execution.undo();
  return reply;
}

CommandReply function_help(Execution& execution) {
  std::vector<const char*> lines;
  const auto add = [&](std::initializer_list<const char*> more) {
    lines.insert(lines.end(), more);
  };
  add({"FUNCTION <subcommand> [<argument> ...]. The subcommands are:", "LOAD [REPLACE] <source>",
       "    Stores a library on all replicas.", "DELETE <library>", "    Removes a library.",
       "FLUSH [ASYNC|SYNC]", "    Removes all libraries.",
       "LIST [LIBRARYNAME <pattern>] [WITHCODE]",
       "    Describes the libraries and their functions."});
  if (!acts_as_version_4(execution)) {
    add({"DUMP", "    Returns all libraries as a payload.",
         "RESTORE <payload> [APPEND|REPLACE|FLUSH]",
         "    Loads all libraries of a payload, or none.", "STATS",
         "    Counts the libraries and functions."});
  }
  add({"KILL", "    Answers NOTBUSY, because a function stops when it exceeds a budget.", "HELP",
       "    Prints this text."});
  return help_lines(lines);
}

CommandReply manage_functions(Execution& execution) {
  const std::string_view what = execution.call().words[1];
  const Words rest = execution.call().words.subspan(2);
  if (is_word(what, "load")) {
    if (rest.empty()) return wrong_arity("function|load");
    for (const std::string_view option : rest.first(rest.size() - 1)) {
      if (!is_word(option, "replace")) return error("Unknown option given: " + printable(option));
    }
    return load_library(execution, rest.back(), rest.size() > 1);
  }
  if (is_word(what, "delete")) {
    if (rest.size() != 1) return wrong_arity("function|delete");
    if (execution.stored(library_key(rest[0])).get() == nullptr) return error("Library not found");
    const std::string name{rest[0]};
    erase_library(execution, name, all_libraries(execution)[name]);
    return ok_reply();
  }
  if (is_word(what, "flush")) {
    if (rest.size() > 1 && !acts_as_version_4(execution)) return too_many_arguments(what);
    if (!is_flush_mode(rest)) return error("FUNCTION FLUSH only supports SYNC|ASYNC option");
    erase_all_libraries(execution);
    return ok_reply();
  }
  if (is_word(what, "list")) return list_libraries(execution, rest);
  if (!acts_as_version_4(execution)) {
    if (is_word(what, "restore")) return restore_libraries(execution, rest);
    if (is_word(what, "dump"))
      return rest.empty() ? dump_libraries(execution) : wrong_arity("function|dump");
    if (is_word(what, "stats"))
      return rest.empty() ? function_statistics(execution) : wrong_arity("function|stats");
  }
  if (is_word(what, "kill")) return rest.empty() ? not_busy() : wrong_arity("function|kill");
  if (!is_word(what, "help")) return unknown_subcommand("FUNCTION", what);
  return function_help(execution);
}

CommandReply call_function(Execution& execution) {
  const Words words = execution.call().words;
  const EntryPointer entry =
      is_valid_name(words[1]) ? execution.stored(function_key(words[1])) : EntryPointer{};
  if (entry.get() == nullptr) return error("Function not found");
  const StoredFunction stored = StoredFunction::of(*entry);
  const EntryPointer library = execution.stored(library_key(stored.library_name));
  if (library.get() == nullptr) return error("Library not found");
  if (!parse_integer(words[2])) return error("Bad number of keys provided");
  if (auto wrong = check_key_count(words)) return *std::move(wrong);
  const bool may_be_kept = execution.call().state.cluster_version >= version_with_independent_costs;
  return execution.invoke({stored.sha, Source{library->value()}.body, stored.function.name,
                           acts_as_version_4(execution), may_be_kept},
                          stored.function.flags);
}

}  // namespace

bool is_read_only_function(const State& state, std::string_view name) {
  if (!is_valid_name(name)) return false;
  const std::string key = function_key(name);
  const Entry* const entry = state.scripts.find(hash_of(key), key);
  return entry != nullptr && StoredFunction::of(*entry).function.flags.has(Flags::no_writes);
}

CommandReply run_fcall(Call& call) {
  return run_prepared(call, call_function);
}

CommandReply run_function(Call& call) {
  return run_prepared(call, manage_functions);
}

}  // namespace parley::kv::script
