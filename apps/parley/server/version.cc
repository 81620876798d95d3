// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include "apps/host/startup/exit_codes.h"
#include "apps/parley/verbs/verb.h"
#include "apps/text/json_writer.h"
#include "core/api/parley_c_plugin.h"
#include "core/api/plugin.h"
#include "core/api/toolchain.h"
#include "core/loader/facts.h"
#include "parley_api_digest.h"
#include "parley_commit.h"
#include "parley_version.h"

namespace parley::verbs {
namespace {

int print_version(bool json) {
  if (json) {
    JsonWriter facts;
    facts.begin_object().key("version").text(PARLEY_VERSION).key("commit").text(source_commit());
    facts.key("abi_major").number(parley_abi_major).key("abi_minor").number(parley_abi_minor);
    facts.key("api_digest").text(PARLEY_API_DIGEST).key("toolchain").text(PARLEY_TOOLCHAIN);
    facts.key("c_abi").number(PARLEY_C_ABI);
    facts.key("api_digests").begin_object();
    for (std::uint32_t kind = PARLEY_KIND_AUTHENTICATOR; kind <= PARLEY_KIND_FRONTEND; ++kind) {
      facts.key(kind_words(kind)).text(parley_api_digest_of(kind));
    }
    fmt::print("{}", facts.end_object().end_object().take());
    return exit_code::ok;
  }
  fmt::print("parley {}\nplugin ABI {}.{}\napi digest {}\ntoolchain {}\n", PARLEY_VERSION,
             parley_abi_major, parley_abi_minor, PARLEY_API_DIGEST, PARLEY_TOOLCHAIN);
  fmt::print("C plugin ABI {}\ncommit {}\n", PARLEY_C_ABI, source_commit());
  return exit_code::ok;
}

}  // namespace

void add_version(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("version", "Print version, commit, plugin ABI and toolchain");
  verb->footer("Example:\n  parley version --json");
  auto json = std::make_shared<bool>(false);
  verb->add_flag("--json", *json, "Print JSON");
  verb->callback([&action, json] { action = [json] { return print_version(*json); }; });
}

}  // namespace parley::verbs
