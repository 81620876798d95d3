// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <memory>

#include "apps/parley/server/key_rotation.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

struct RotateOptions {
  std::string file;
  std::vector<std::string> directories;
  std::string step;
  bool force = false;
  bool discard_proofs = false;
};

int rotate(const RotateOptions& options) {
  const std::map<std::string, RotationStep> steps{{"", RotationStep::All},
                                                  {"generate", RotationStep::Generate},
                                                  {"switch", RotationStep::Switch},
                                                  {"retire", RotationStep::Retire}};
  return rotate_keys({.file = options.file,
                      .directories = {options.directories.begin(), options.directories.end()},
                      .step = steps.at(options.step),
                      .force = options.force,
                      .discard_proofs = options.discard_proofs});
}

}  // namespace

void add_keys_rotate(CLI::App& keys, Action& action) {
  CLI::App* verb = keys.add_subcommand("rotate", "Replace the keys of a running cluster");
  verb->footer(
      "Example:\n  parley keys rotate configs/kv.toml\n\n"
      "Without --step, all nodes must share this machine's directories. Otherwise run `generate` "
      "once,\ncopy the keys, and run `switch` and then `retire` on every host. The command raises "
      "[keys] epoch\nin the file.");
  const auto options = std::make_shared<RotateOptions>();
  verb->add_option("deployment", options->file, "Deployment file")->required();
  verb->add_option("--step", options->step, "Run only this step")
      ->check(CLI::IsMember({"generate", "switch", "retire"}));
  verb->add_flag("--force", options->force,
                 "Continue although the metrics of a node on another host cannot be read");
  verb->add_flag("--discard-proofs", options->discard_proofs,
                 "Retire the old keys although stored proofs are signed with them");
  add_directories(*verb, options->directories);
  verb->callback([&action, options] { action = [options] { return rotate(*options); }; });
}

}  // namespace parley::verbs
