// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/monitor/web_pages.h"

#include <fmt/format.h>
#include <md4c-html.h>

#include <cctype>
#include <filesystem>
#include <sstream>

#include "apps/host/dashboard/page_files.h"
#include "apps/parley/monitor/embedded_sources.h"
#include "apps/parley/monitor/replace_each.h"
#include "apps/text/json_writer.h"

namespace parley {
namespace {

using Documents = std::map<std::string, std::string_view>;

constexpr std::string_view page_style = R"(
:root { color-scheme: light dark; }
body { font: 16px/1.5 system-ui, sans-serif; max-width: 60rem; margin: 2rem auto; padding: 0 1rem; }
code, pre { background: #8882; border-radius: 3px; padding: 0 0.2em; }
pre { padding: 0.7em; overflow-x: auto; }
pre code { background: none; padding: 0; }
table { border-collapse: collapse; }
td, th { border: 1px solid #8886; padding: 0.3em 0.6em; text-align: left; vertical-align: top; }
:target { background: #fc04; }
)";

std::string html_text(std::string_view text) {
  return replace_each(replace_each(text, "&", "&amp;"), "<", "&lt;");
}

std::string html_page(std::string_view title, std::string_view body) {
  return fmt::format(
      "<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width\">\n"
      "<title>{}</title>\n<style>{}</style>\n{}</html>\n",
      html_text(title), page_style, body);
}

/// See `Definitions` in definitions.d.ts.
std::string definitions_json(const std::string& deployment, const std::string& prometheus_url,
                             const std::vector<Dashboard>& dashboards) {
  std::string list;
  for (const Dashboard& one : dashboards) {
    list += fmt::format(R"({}{{"title": {}, "grafana": {}}})", list.empty() ? "" : ",\n",
                        json_quoted(one.title), one.grafana_json);
  }
  return fmt::format(R"({{"deployment": {}, "prometheus": {}, "dashboards": [{}]}})",
                     json_quoted(deployment), json_quoted(prometheus_url), list);
}

/// Gives a heading the anchor that it has on GitHub. Other lines are returned unchanged.
std::string with_anchor(std::string line) {
  if (!line.starts_with("<h") || line.size() < 4 || line[3] != '>' || line[2] == 'r') return line;
  std::string anchor;
  char skip_until = 0;  // Inside a tag or an entity.
  for (const char c : line) {
    const auto byte = static_cast<unsigned char>(c);
    if (skip_until != 0) {
      if (c == skip_until) skip_until = 0;
    } else if (c == '<' || c == '&') {
      skip_until = c == '<' ? '>' : ';';
    } else if (std::isalnum(byte) != 0 || c == '_' || c == '-' || c == ' ') {
      anchor += c == ' ' ? '-' : static_cast<char>(std::tolower(byte));
    }
  }
  return line.insert(3, " id=\"" + anchor + '"');
}

/// The start tag for a link in the document `from`. A link to a document that is not served leads
/// nowhere, and its tooltip names the file.
std::string link_tag(const std::string& from, const std::string& target, const Documents& served) {
  if (target.starts_with('#') || target.starts_with("http")) return "<a href=\"" + target + "\">";
  const std::filesystem::path folder = std::filesystem::path{from}.parent_path();
  const std::string file = target.substr(0, target.find('#'));
  if (served.contains((folder / file).lexically_normal().string())) {
    return "<a href=\"" + replace_each(target, ".md", ".html") + "\">";
  }
  return "<a title=\"See " + ("docs" / folder / file).lexically_normal().string() + "\">";
}

/// Removes the comments that tell the test of the manual how to run its examples. The renderer
/// escapes all HTML, so it would show them as text.
std::string without_comments(std::string_view markdown) {
  std::string kept;
  bool in_comment = false;
  std::istringstream lines{std::string{markdown}};
  for (std::string line; std::getline(lines, line);) {
    in_comment = in_comment || line.starts_with("<!--");
    if (!in_comment) kept.append(line).append("\n");
    if (line.ends_with("-->")) in_comment = false;
  }
  return kept;
}

std::string document_page(const std::string& path, const Documents& documents) {
  const std::string markdown = without_comments(documents.at(path));
  std::string html;
  const auto append = [](const MD_CHAR* text, MD_SIZE size, void* out) {
    static_cast<std::string*>(out)->append(text, size);
  };
  md_html(markdown.data(), static_cast<MD_SIZE>(markdown.size()), append, &html,
          MD_FLAG_TABLES | MD_FLAG_NOHTML, 0);
  constexpr std::string_view link = "<a href=\"";
  for (std::size_t at = html.find(link); at != std::string::npos; at = html.find(link, at + 1)) {
    const std::size_t begin = at + link.size();
    const std::string target = html.substr(begin, html.find('"', begin) - begin);
    html.replace(at, html.find('>', begin) + 1 - at, link_tag(path, target, documents));
  }
  std::string body;
  std::istringstream lines{html};
  for (std::string line; std::getline(lines, line);) body += with_anchor(line) + '\n';
  const std::string first_line = markdown.substr(0, markdown.find('\n'));
  return html_page(replace_each(first_line, "# ", "Parley: "), body);
}

}  // namespace

std::map<std::string, std::string> web_pages(const std::string& deployment,
                                             const std::string& prometheus_url,
                                             const std::vector<Dashboard>& dashboards) {
  std::map<std::string, std::string> pages = monitor_page_files();
  pages["dashboards.json"] = definitions_json(deployment, prometheus_url, dashboards);
  for (const std::string shared :
       {"chart.min.js", "elements.js", "format.js", "icon.svg", "style.css"}) {
    pages[shared] = dashboard::page_file("/dashboard/" + shared).value().body;
  }
  const Documents documents = operator_documents();
  for (const auto& [path, markdown] : documents) {
    pages.emplace(replace_each(path, ".md", ".html"), document_page(path, documents));
  }
  return pages;
}

}  // namespace parley
