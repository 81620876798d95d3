// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "apps/parley/building/compile_command.h"
#include "apps/parley/verbs/verb.h"
#include "core/text/text.h"

namespace parley::verbs {

void add_compile(CLI::App& app, Action& action) {
  CLI::App* verb =
      app.add_subcommand("compile", "Compile a .mommie, .pf or .ado source into a plugin");
  verb->footer(
      "Examples:\n"
      "  parley compile apps/examples/paxos/paxos.mommie -o paxos.so\n"
      "  parley compile apps/examples/paxos/paxos.mommie -o paxos.cc\n"
      "  parley compile apps/examples/coordinated_phases/coordinated_phases.pf -o "
      "coordinated_phases.so\n"
      "  parley compile apps/examples/multi_paxos/multi_paxos.mommie --name own_paxos -o "
      "own_paxos.so\n"
      "  parley compile apps/examples/kvlock/kvlock.ado --ado 'DVec[Bytes]' --name table -o "
      "table.so\n\n"
      "Compiling is optional: a program also runs from its source, but more slowly. With -o "
      "FILE.cc\n"
      "only the C++ is written. The compiler is CXX if set, or else the one that built this\n"
      "parley, or c++ on a machine that lacks it.\n"
      "Exit codes: 0 ok, 2 usage error, 65 the program or a BODY CPP is invalid, 74 a file\n"
      "cannot be read or written, 78 no suitable compiler was found.\n"
      "See docs/protocols/mommie-bodies.md, docs/protocols/properties-deployment.md and\n"
      "docs/protocols/ado-running.md.");
  auto request = std::make_shared<CompileRequest>();
  verb->add_option("file", request->source, "Program")->required();
  verb->add_option("-o,--output", request->output, "Plugin (.so) or C++ (.cc)")
      ->required()
      ->check([](const std::string& name) {
        return name.ends_with(".so") || name.ends_with(".cc")
                   ? std::string{}
                   : "expected a name that ends in .so or .cc, found '" + name + '\'';
      });
  verb->add_option("--name", request->name,
                   "Name of the plugin in deployments (default: the name after PROGRAM, the "
                   "name of the .pf file, or the name of the ADO)")
      ->check([](const std::string& name) {
        return is_snake_case(name) ? std::string{}
                                   : "expected a snake_case word, found '" + name + '\'';
      });
  verb->add_option("--ado", request->ado,
                   "The ADO of an .ado source, with its type arguments (default: its only one)");
  verb->add_flag("--checked", request->checked,
                 "Check every BODY CPP against its specification, even in production");
  verb->add_flag("--json", request->json, "Print errors as JSON");
  verb->callback([&action, request] { action = [request] { return compile_program(*request); }; });
}

}  // namespace parley::verbs
