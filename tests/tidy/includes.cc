// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <boost/regex.hpp>
#include <optional>

#include "tests/tidy/rules.h"

namespace parley::tidy {
namespace {

struct Include {
  std::string target;
  bool quoted;
};

std::optional<Include> include_on(const std::string& line) {
  static const boost::regex pattern(R"(^\s*#\s*include\s*([<"])([^>"]+)[>"])");
  boost::smatch match;
  if (!boost::regex_search(line, match, pattern)) return std::nullopt;
  return Include{match[2], match[1] == "\""};
}

template <class Visit>
void for_each_include(const Source& source, Visit&& visit) {
  if (!source.is_cpp()) return;
  for (std::size_t i = 0; i < source.lines.size(); ++i) {
    if (const auto include = include_on(source.lines[i])) visit(*include, i + 1);
  }
}

bool within(std::string_view path, std::string_view folder) {
  return Source{.path = std::string(path), .lines = {}, .code = {}}.in(folder);
}

/// plugins/<kind>/<name> of a path under plugins.
std::string_view plugin_folder(std::string_view path) {
  std::size_t end = 0;
  for (int parts = 0; parts < 3 && end != std::string_view::npos; ++parts) {
    end = path.find('/', end + 1);
  }
  return path.substr(0, end);
}

/// Lies in the build folder, made from files that the same room may include.
bool is_generated(std::string_view target) {
  return target.starts_with("parley_") && target.find('/') == std::string_view::npos;
}

struct Room {
  const char* folder;
  std::vector<const char*> may_include;
};

/// The innermost folder applies. A room may always include itself and core/base.
const std::vector<Room>& rooms() {
  static const std::vector<Room> table = {
      {"core/base", {}},
      {"core/api", {}},
      {"core/text", {}},
      {"core/kernel", {"core/api"}},
      {"core/objects", {"core/api"}},
      {"core/pool", {"core/api"}},
      {"core/loader", {"core/api", "core/kernel", "core/text"}},
      {"plugins/kit", {"core/api"}},
      {"plugins", {"core/api", "plugins/kit"}},
      {"oracle/hierarchy", {"core/api", "core/kernel"}},
      {"oracle", {"core/api"}},
      {"apps/text", {"core/text"}},
      {"apps/lang", {"core/api", "core/text", "plugins/kit"}},
      {"apps/lang/prover", {"core/text", "apps/lang"}},
      {"apps/checkers/trace", {"core/api", "core/kernel"}},
      {"apps/service/handover", {"core/api", "core/objects", "plugins/kit"}},
      {"apps/service",
       {"apps/service/handover", "core/api", "core/kernel", "core/objects", "core/text",
        "plugins/kit"}},
      {"apps/checkers",
       {"core/api", "core/kernel", "core/objects", "core/pool", "apps/checkers/trace"}},
      {"apps/lang/dapp",
       {"apps/service/handover", "core/api", "core/kernel", "core/objects", "core/text",
        "apps/lang"}},
      {"apps/control",
       {"core/api", "core/kernel", "core/text", "oracle/hierarchy", "apps/assembly",
        "apps/service"}},
      {"apps/assembly",
       {"core/api", "core/kernel", "core/objects", "core/pool", "plugins/kit", "oracle/hierarchy",
        "apps/checkers/trace", "apps/service", "apps/service/handover"}},
      {"apps/lab",
       {"core/api", "core/kernel", "core/objects", "core/pool", "core/text", "oracle/hierarchy",
        "apps/lang", "apps/assembly", "apps/checkers", "apps/lang/dapp", "apps/checkers/trace",
        "apps/service", "apps/kv", "apps/service/handover", "apps/control",
        "plugins/kit/frontend"}},
      {"apps/host/os", {"core/text"}},
      {"apps/host/http", {"apps/host/os"}},
      {"apps/host/tls", {"core/kernel", "core/text", "apps/host/os", "apps/host/deployment"}},
      {"apps/host/links",
       {"core/api", "core/kernel", "core/text", "apps/control/links", "apps/control/start",
        "apps/host/os", "apps/host/tls"}},
      {"apps/host/keys",
       {"core", "apps/service", "apps/host/os", "apps/host/tls", "apps/host/deployment"}},
      {"apps/host/dashboard",
       {"core", "apps/host/os", "apps/host/http", "apps/host/links", "apps/control"}},
      {"apps/host/storage",
       {"core", "apps/checkers/trace", "apps/service", "apps/control", "oracle/hierarchy",
        "apps/host/os", "apps/host/keys", "apps/host/deployment"}},
      {"apps/host/languages", {"core", "apps/checkers/trace"}},
      {"apps/host/deployment",
       {"core", "apps/assembly", "apps/service", "apps/host/languages", "apps/host/os",
        "apps/host/s3"}},
      {"apps/host/guards",
       {"core", "apps/checkers/refinement", "apps/host/languages", "apps/host/os"}},
      // Not apps/host/os: the module would get a second copy of the log and the metrics.
      {"apps/lang/module",
       {"core", "apps/lang", "apps/lang/dapp", "apps/checkers", "apps/checkers/trace",
        "apps/host/deployment", "apps/host/languages"}},
      {"apps/host/admin",
       {"core", "apps/service", "apps/control", "apps/host/os", "apps/host/http", "apps/host/keys",
        "apps/host/deployment"}},
      {"apps/host/backup", {"core", "apps/service", "apps/control", "apps/host"}},
      {"apps/host/s3",
       {"apps/control", "apps/service/backup", "apps/host/os", "apps/host/keys",
        "apps/host/storage"}},
      {"apps/host/code", {"core", "apps/control", "apps/service", "apps/host"}},
      {"apps/host/node",
       {"core", "plugins/kit", "oracle/hierarchy", "apps/assembly", "apps/checkers/trace",
        "apps/service", "apps/control", "apps/host"}},
      {"apps/host/redis", {"core", "apps/service", "apps/control", "apps/kv", "apps/host"}},
      {"apps/host/frontend", {"core", "apps/service", "apps/kv", "apps/host", "apps/host/redis"}},
      {"apps/kv", {"core/api", "core/kernel", "core/objects", "apps/service"}},
      {"apps/host/revision",
       {"core", "apps/assembly", "apps/service", "apps/control", "apps/host"}},
      {"apps/host/startup",
       {"core", "apps/control", "apps/assembly", "apps/service", "apps/host", "apps/kv",
        "apps/host/redis", "apps/host/frontend", "apps/checkers"}},
      {"apps/libraries/parley", {}},
      {"apps/libraries/client", {"apps/libraries/parley"}},
      {"apps/libraries/node",
       {"core", "apps/host", "apps/kv", "apps/host/redis", "apps/service", "apps/host/startup",
        "apps/libraries/client", "apps/libraries/parley"}},
      {"apps/parley", {"core", "plugins/kit", "oracle", "apps"}},
      {"tests/demo", {}},
      {"tests", {"core", "apps", "oracle", "plugins"}},
  };
  return table;
}

/// Whether the permission to include `folder` extends to `target`. These subfolders are layers of
/// their own, which a permission for their direct parent does not cover.
bool covers(std::string_view folder, std::string_view target) {
  for (const std::string_view layer :
       {"apps/lang/prover", "apps/lang/dapp", "apps/lang/module", "apps/service/handover",
        "apps/host/redis", "apps/host/frontend", "apps/host/startup"}) {
    if (within(target, layer) && folder == layer.substr(0, layer.rfind('/'))) return false;
  }
  return within(target, folder);
}

bool may_include(const Source& source, const Room& room, std::string_view target) {
  if (within(target, "core/base") || is_generated(target)) return true;
  if (target == "apps/assembly/numbering.h" && source.in("apps")) return true;  // Only a value.
  // An interface, which the language module implements for the host and the simulator.
  if (target == "apps/control/revision/proof_assumptions.h" && source.in("apps")) return true;
  // An application that may use the text functions of the core may also use apps/text.
  if (within(target, "apps/text") && source.in("apps")) target = "core/text/text.h";
  // Entry points reach an object only through apps/service.
  if (target == "core/objects/engine.h" &&
      (source.in("apps/kv") || source.in("apps/host") || source.in("apps/libraries"))) {
    return false;
  }
  // The installed headers find each other in their own folder, wherever that is.
  if (source.in("apps/libraries/parley")) return target.find('/') == std::string_view::npos;
  // The stores share their code for files, which is no plugin.
  if (within(target, "plugins/store/disk") && source.in("plugins/store")) return true;
  if (within(target, "plugins/authenticator/crypto") && source.in("plugins/authenticator")) {
    return true;
  }
  // The port and the kv object share these headers, which are no plugin and are not installed.
  if (within(target, "plugins/object/direct") &&
      (source.in("plugins/object/kv") || source.in("apps/kv") || source.in("apps/service"))) {
    return true;
  }
  // The frontend encodes the methods of its object.
  if (within(target, "plugins/object/mvcc/wire") && source.in("plugins/frontend/etcd")) return true;
  if (within(target, "plugins") && !within(target, "plugins/kit")) {
    // Tests link a plugin's object library; a plugin is otherwise alone.
    return room.folder == std::string_view("tests") ||
           plugin_folder(target) == plugin_folder(source.path);
  }
  if (covers(room.folder, target)) return true;
  for (const char* folder : room.may_include) {
    if (covers(folder, target)) return true;
  }
  return false;
}

struct Library {
  const char* prefix;
  const char* name;
  std::vector<const char*> folders;  ///< Where it may be included.
};

const std::vector<Library>& libraries() {
  static const std::vector<Library> table = {
      {"boost/",
       "Boost",
       {"core/loader", "apps/host", "apps/libraries/parley/client_asio.h", "tests"}},
      {"botan/",
       "Botan",
       {"core/loader/sha256", "apps/host/keys", "apps/host/s3", "plugins/authenticator",
        "plugins/object/kv/script", "plugins/object/kv/server/user.cc", "tests"}},
      {"curl/", "libcurl", {"apps/host/s3"}},
      {"pugixml.hpp", "pugixml", {"apps/host/s3"}},
      {"nghttp2/", "nghttp2", {"plugins/frontend/etcd", "tests"}},
      {"protozero/", "protozero", {"plugins/object/mvcc/wire"}},
      {"liblzf/", "LibLZF", {"plugins/object/kv/rdb"}},
      {"lua.hpp", "Lua", {"plugins/object/kv/script"}},
      {"openssl/", "OpenSSL", {"apps/host/tls", "apps/libraries/client", "tests"}},
      {"rocksdb/", "RocksDB", {"plugins/store/rocksdb", "tests"}},
      {"zstd.h", "Zstandard", {"apps/assembly"}},
      {"xxhash.h", "xxHash", {"apps/host/links", "plugins/object/kv", "plugins/store", "tests"}},
      {"toml++/", "toml++", {"apps/host/deployment", "tests"}},
      {"prometheus/", "prometheus-cpp", {"apps/host/os", "tests"}},
      {"spdlog/", "spdlog", {"apps/host", "tests"}},
      {"CLI/", "CLI11", {"apps/parley", "tests/bench"}},
      {"fmt/", "fmt", {"apps/control", "apps/host", "apps/kv", "apps/parley", "tests"}},
      {"nlohmann/",
       "nlohmann-json",
       {"apps/parley", "apps/kv", "apps/host/dashboard/status_json.cc", "apps/host/s3/s3_role.cc",
        "plugins/frontend/etcd/json.cc", "tests"}},
      {"md4c", "MD4C", {"apps/parley/monitor"}},
      {"gtest/", "GoogleTest", {"tests"}},
      {"gmock/", "GoogleTest", {"tests"}},
      {"benchmark/", "Google Benchmark", {"tests/bench"}},
  };
  return table;
}

/// Headers of the operating system, and of the standard library's threads.
bool is_system_header(const std::string& target) {
  static const boost::regex pattern(
      "(sys|netinet|arpa|linux|net)/.*|"
      "(unistd|fcntl|dlfcn|link|signal|pthread|poll|spawn|netdb|elf|sched|errno|time|signal)\\.h|"
      "thread|mutex|shared_mutex|condition_variable|future|semaphore|barrier|latch|stop_token|"
      "random|iostream|fstream|csignal|ctime|cerrno");
  return boost::regex_match(target, pattern);
}

bool may_meet_the_system(const Source& source, const std::string& target) {
  if (!source.is_pure()) return true;
  // An authenticator's seal and check may be called from any thread.
  return source.in("plugins/authenticator") && target.ends_with("mutex");
}

}  // namespace

void check_includes(const Source& source, Findings& findings) {
  const Room* room = nullptr;
  for (const Room& candidate : rooms()) {
    if (!source.in(candidate.folder)) continue;
    if (room == nullptr || within(candidate.folder, room->folder)) room = &candidate;
  }
  if (room == nullptr) {
    if (!source.is_cpp()) return;
    findings.push_back(
        {source.path, 0, "its folder has no include rule; add one to tests/tidy/includes.cc"});
    return;
  }
  for_each_include(source, [&](const Include& include, std::size_t line) {
    if (!include.quoted || may_include(source, *room, include.target)) return;
    findings.push_back({source.path, line,
                        std::string(room->folder) + " may not include " + include.target +
                            "; write it from the repository's root, pass a value in from "
                            "outside, or move the code to the room it belongs to"});
  });
}

void check_third_party(const Source& source, Findings& findings) {
  for_each_include(source, [&](const Include& include, std::size_t line) {
    for (const Library& library : libraries()) {
      if (!include.target.starts_with(library.prefix)) continue;
      bool allowed = false;
      std::string places;
      for (const char* folder : library.folders) {
        allowed = allowed || source.path.starts_with(folder);
        places += std::string(places.empty() ? "" : ", ") + folder;
      }
      if (allowed) continue;
      findings.push_back({source.path, line,
                          std::string(library.name) + " is included only in " + places +
                              "; hide it behind an interface of one of these"});
    }
  });
}

void check_system_headers(const Source& source, Findings& findings) {
  for_each_include(source, [&](const Include& include, std::size_t line) {
    if (include.quoted || !is_system_header(include.target)) return;
    if (may_meet_the_system(source, include.target)) return;
    findings.push_back({source.path, line,
                        "<" + include.target +
                            "> has no place in pure code; turn what it gives into an input or "
                            "an effect, or move the code to apps/host"});
  });
}

}  // namespace parley::tidy
