// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/fault_pages.h"

#include <filesystem>
#include <sstream>
#include <utility>

#include "apps/parley/monitor/embedded_sources.h"

namespace parley {
namespace {

/// Replaces each link by its text. A link to another page is followed by that page's path, unless
/// `parley explain` knows the text itself.
std::string without_links(std::string line, const std::filesystem::path& page) {
  for (std::size_t middle = 0; (middle = line.find("](")) != std::string::npos;) {
    const std::size_t begin = line.rfind('[', middle);
    const std::size_t end = line.find(')', middle);
    if (begin == std::string::npos || end == std::string::npos) break;
    std::string text = line.substr(begin + 1, middle - begin - 1);
    const std::string target =
        line.substr(middle + 2, line.find_first_of("#)", middle) - middle - 2);
    const std::string path = (page.parent_path() / target).lexically_normal().string();
    if (!target.empty() && !text.starts_with("Parley") && text != path) text += " (" + path + ')';
    line.replace(begin, end + 1 - begin, text);
  }
  return line;
}

/// The items of a list such as "- **Remedy.** Wait.", as paragraphs such as "Remedy: Wait.".
void add_fault_line(const std::string& line, std::string& text) {
  constexpr std::string_view item = "- **";
  constexpr std::string_view label_end = ".**";
  const std::size_t label = line.find(label_end);
  if (line.starts_with(item) && label != std::string::npos) {
    text += (text.empty() ? "" : "\n\n") + line.substr(item.size(), label - item.size()) + ':' +
            line.substr(label + label_end.size());
  } else if (const std::size_t word = line.find_first_not_of(' '); word != std::string::npos) {
    text += (word == 0 ? "\n\n" : " ") + line.substr(word);
  }
}

/// Each heading of the third level begins an entry. In the reference, one of the second names the
/// effect of the conditions below it.
void add_faults_of(const std::string& page, std::string_view markdown,
                   std::vector<FaultPage>& out) {
  constexpr std::string_view effect_heading = "## Effect ";
  std::string effect;
  bool is_in_entry = false;
  const auto end_entry = [&] {
    if (!std::exchange(is_in_entry, false)) return;
    FaultPage& fault = out.back();
    fault.text = without_links(fault.text, page);
    const std::size_t begin = fault.text.find(' ') + 1;
    const std::size_t end = std::min(fault.text.find(". ", begin), fault.text.find(".\n", begin));
    fault.title = fault.text.substr(begin, end - begin);
    if (!effect.empty()) fault.text += "\n\nEffect: " + effect;
    fault.text += "\n\nSee " + page + ".\n";
  };
  std::istringstream lines{std::string{markdown}};
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with('#')) {
      end_entry();
      std::erase(line, '`');
    }
    if (line.starts_with(effect_heading)) effect = line.substr(effect_heading.size());
    if (is_in_entry && !line.starts_with("<!--")) add_fault_line(line, out.back().text);
    if (!line.starts_with("### ")) continue;
    out.push_back({line.substr(4), "", ""});
    is_in_entry = true;
  }
  end_entry();
}

}  // namespace

std::vector<FaultPage> fault_pages() {
  std::vector<FaultPage> faults;
  for (const auto& [path, markdown] : operator_documents()) {
    if (path == "reference/conditions.md" || path.starts_with("runbooks/alerts"))
      add_faults_of("docs/" + path, markdown, faults);
  }
  return faults;
}

}  // namespace parley
