// SPDX-License-Identifier: Apache-2.0
//
// `parley __manual DIRECTORY` writes parley.1 and one manual page per subcommand. The build runs
// it. The pages are made from the same declarations as --help, so the two cannot differ.
#include <fmt/format.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/host/startup/exit_codes.h"
#include "apps/host/startup/failure.h"
#include "apps/parley/verbs/verb.h"
#include "parley_version.h"

namespace parley::verbs {
namespace {

constexpr std::array<std::pair<int, std::string_view>, 8> manual_exit_statuses{{
    {exit_code::ok, "Success."},
    {exit_code::check_failed, "The check failed."},
    {exit_code::usage, "Wrong usage."},
    {exit_code::undecided, "The check was inconclusive."},
    {exit_code::bad_source, "Invalid source or input file."},
    {exit_code::unavailable, "No quorum."},
    {exit_code::io, "Input/output error."},
    {exit_code::configuration, "Configuration error."},
}};

constexpr std::string_view manual_overview = R"(.PP
\fBparley_node\fR is a smaller program with only the subcommands that a server needs.
.SH FILES
.TP
.I /etc/parley/parley.toml
The deployment file of the systemd service \fBparley@\fINODE\fR.
.TP
.I /var/lib/parley
The data directory of that service.
.TP
.I /usr/share/parley
The documentation, the examples and the monitoring files.
Start with \fIdocs/operating/install.md\fR.
)";

/// Escapes text so that roff prints it as it is, and commands can be copied from the page.
std::string roff(std::string_view text) {
  constexpr std::string_view special = "\\-'`\"^~";
  constexpr std::array<std::string_view, special.size()> escapes{"\\e",   "\\-",   "\\(aq", "\\(ga",
                                                                 "\\(dq", "\\(ha", "\\(ti"};
  std::string escaped;
  for (const char letter : text) {
    if (letter == '.' && (escaped.empty() || escaped.back() == '\n')) escaped += "\\&";
    if (const std::size_t index = special.find(letter); index != std::string_view::npos) {
      escaped += escapes.at(index);
    } else {
      escaped += letter;
    }
  }
  return escaped;
}

std::vector<const CLI::App*> documented_subcommands(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App* below) { return !below->get_group().empty(); });
}

std::vector<const CLI::Option*> documented_options(const CLI::App& command) {
  return command.get_options([&command](const CLI::Option* option) {
    return !option->get_group().empty() && option != command.get_help_ptr();
  });
}

std::string manual_synopsis(const CLI::App& command, const std::string& name) {
  std::string options;
  std::string arguments;
  for (const CLI::Option* option : documented_options(command)) {
    if (option->nonpositional()) {
      options = " [\\fIoptions\\fR]";
      continue;
    }
    const std::string argument =
        "\\fI" + roff(option->get_name()) + "\\fR" + (option->get_expected_max() > 1 ? "..." : "");
    arguments += option->get_required() ? " " + argument : " [" + argument + "]";
  }
  if (!documented_subcommands(command).empty()) arguments += " \\fIsubcommand\\fR";
  return "\\fB" + roff(name) + "\\fR" + options + arguments + '\n';
}

std::string manual_options(const CLI::App& command) {
  std::string text;
  for (const CLI::Option* option : documented_options(command)) {
    const std::string name = option->get_name(false, option->nonpositional());
    const std::string value = roff(CLI::Formatter{}.make_option_opts(option));
    // A long list of values may break after any comma.
    text += fmt::format(".TP\n\\fB{}\\fR{}\n{}\n", roff(name),
                        CLI::detail::find_and_replace(value, ",", ",\\:"),
                        roff(option->get_description()));
  }
  return text;
}

/// The footer of a command is its example, followed by further help (see main.cc).
std::string manual_footer(const CLI::App& command) {
  const std::string footer = command.get_footer();
  return footer.empty() ? "" : ".PP\n.nf\n" + roff(footer) + "\n.fi\n";
}

std::string manual_description(const CLI::App& command) {
  return roff(command.get_description()) + ".\n" + manual_footer(command) + manual_options(command);
}

std::string manual_head(const CLI::App& command, const std::string& name) {
  const std::string page = roff(CLI::detail::find_and_replace(name, " ", "-"));
  return fmt::format(
      ".TH \"{0}\" 1 \"\" \"Parley {1}\" \"Parley Manual\"\n.nh\n.ad l\n"
      ".SH NAME\n{0} \\- {2}\n.SH SYNOPSIS\n{3}.SH DESCRIPTION\n{4}",
      page, PARLEY_VERSION, roff(command.get_description()), manual_synopsis(command, name),
      manual_description(command));
}

std::string manual_subsections(const CLI::App& command, const std::string& name) {
  std::string text;
  for (const CLI::App* below : documented_subcommands(command)) {
    const std::string full_name = name + ' ' + below->get_name();
    text += ".SS " + manual_synopsis(*below, full_name) + manual_description(*below) +
            manual_subsections(*below, full_name);
  }
  return text;
}

std::string subcommand_page(const CLI::App& command) {
  const std::string name = "parley " + command.get_name();
  const std::string subsections = manual_subsections(command, name);
  return manual_head(command, name) + (subsections.empty() ? "" : ".SH SUBCOMMANDS\n") +
         subsections + ".SH SEE ALSO\n.BR parley (1)\n";
}

std::string overview_page(const CLI::App& root) {
  std::string text = manual_head(root, "parley") + ".SH SUBCOMMANDS\n";
  for (const CLI::App* command : documented_subcommands(root)) {
    text += fmt::format(".TP\n.BR parley\\-{} (1)\n{}\n", roff(command->get_name()),
                        roff(command->get_description()));
  }
  text += manual_overview;
  text += ".SH EXIT STATUS\n";
  for (const auto& [status, meaning] : manual_exit_statuses) {
    text += fmt::format(".TP\n.B {}\n{}\n", status, meaning);
  }
  return text;
}

int write_manual(const CLI::App& root, const std::filesystem::path& directory) {
  std::vector<std::pair<std::string, std::string>> pages{{"parley.1", overview_page(root)}};
  for (const CLI::App* command : documented_subcommands(root)) {
    pages.emplace_back("parley-" + command->get_name() + ".1", subcommand_page(*command));
  }
  for (const auto& [name, text] : pages) {
    std::ofstream file{directory / name};
    file << text;
    file.close();
    if (!file) return fail({ErrorCode::Io, (directory / name).string() + ": cannot be written"});
  }
  return exit_code::ok;
}

}  // namespace

void add_manual(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("__manual", "Write the manual pages")->group("");
  auto directory = std::make_shared<std::string>();
  verb->add_option("directory", *directory)->required()->check(CLI::ExistingDirectory);
  verb->callback([&app, &action, directory] {
    action = [&app, directory] { return write_manual(app, *directory); };
  });
}

}  // namespace parley::verbs
