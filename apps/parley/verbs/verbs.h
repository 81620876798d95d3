// SPDX-License-Identifier: Apache-2.0
//
// The verbs of the command, by name alone: what chooses among them needs no CLI11.
#pragma once

#include <functional>
#include <initializer_list>

namespace CLI {
class App;
}

namespace parley::verbs {

/// Set by the chosen verb's callback; run by main after parsing.
using Action = std::function<int()>;

/// Effect: adds those of this program: every one in `parley`, those that a server needs
/// in `parley_node`.
void add_verbs(CLI::App& app, Action& action);

/// Adds subcommands that the help lists under one heading.
void add_group(CLI::App& app, Action& action, const char* heading,
               std::initializer_list<void (*)(CLI::App&, Action&)> verbs);

void add_start(CLI::App& app, Action& action);
void add_init(CLI::App& app, Action& action);
void add_grow(CLI::App& app, Action& action);
void add_run(CLI::App& app, Action& action);
void add_plan(CLI::App& app, Action& action);
void add_apply(CLI::App& app, Action& action);
void add_recover(CLI::App& app, Action& action);
void add_reload(CLI::App& app, Action& action);
void add_status(CLI::App& app, Action& action);
void add_call(CLI::App& app, Action& action);
void add_simulate(CLI::App& app, Action& action);
void add_tune(CLI::App& app, Action& action);
void add_explore(CLI::App& app, Action& action);
void add_check(CLI::App& app, Action& action);
void add_tla(CLI::App& app, Action& action);
void add_prove(CLI::App& app, Action& action);
void add_replay(CLI::App& app, Action& action);
void add_plugins(CLI::App& app, Action& action);
void add_config(CLI::App& app, Action& action);
void add_keys(CLI::App& app, Action& action);
void add_keys_rotate(CLI::App& keys, Action& action);
void add_trace(CLI::App& app, Action& action);
void add_objects(CLI::App& app, Action& action);
void add_backup(CLI::App& app, Action& action);
void add_store(CLI::App& app, Action& action);
void add_oracle(CLI::App& app, Action& action);
void add_monitor(CLI::App& app, Action& action);
void add_submit(CLI::App& app, Action& action);
void add_watch(CLI::App& app, Action& action);
void add_verify(CLI::App& app, Action& action);
void add_fmt(CLI::App& app, Action& action);
void add_lsp(CLI::App& app, Action& action);
void add_explain(CLI::App& app, Action& action);
void add_compile(CLI::App& app, Action& action);
void add_version(CLI::App& app, Action& action);
void add_completion(CLI::App& app, Action& action);
void add_manual(CLI::App& app, Action& action);

}  // namespace parley::verbs
