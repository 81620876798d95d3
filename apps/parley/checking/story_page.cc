// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/checking/story_page.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/host/os/durable_file.h"
#include "apps/parley/checking/story_json.h"
#include "apps/parley/script_data.h"
#include "parley_story_page.h"

namespace parley {
namespace {

constexpr std::string_view story_page_format = R"html(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>Parley</title>
<meta name="viewport" content="width=device-width">
<style>{}</style></head><body>
<header><select id="choice" aria-label="Diagram"></select>
<h1 id="title"></h1><div id="remarks"></div><p id="liars"></p></header>
<div id="story"><div id="names"></div><ol id="steps"></ol>
<svg id="diagram" aria-hidden="true"></svg></div><pre id="ending"></pre>
<script type="application/json" id="data">{}</script>
<script type="module">{}</script></body></html>
)html";

std::string_view story_page_file(std::string_view path) {
  const auto* file = std::ranges::find(embedded_story_page, path, &EmbeddedFile::path);
  PARLEY_ASSERT(file != std::end(embedded_story_page));
  return file->text;
}

void write_diagram(JsonWriter& out, const Diagram& diagram) {
  out.begin_object().key("title").text(diagram.title).key("remarks").texts(diagram.remarks);
  out.key("faulty").texts(diagram.faulty).key("stopped").texts(diagram.stopped);
  out.key("ending").text(diagram.ending).key("is_failure").boolean(diagram.is_failure);
  out.key("marks_last_step").boolean(diagram.marks_last_step).key("steps");
  write_story_steps(out, diagram.steps, diagram.source);
  out.end_object();
}

}  // namespace

Status write_diagrams(const std::string& file, const std::vector<Diagram>& diagrams) {
  PARLEY_ASSERT(!diagrams.empty());
  // `--html a.ado b.ado` takes the first source for the name of the page.
  for (const char* const extension : {".mommie", ".ado", ".pf", ".toml"}) {
    if (file.ends_with(extension))
      return Error{ErrorCode::Io, file + ": cannot be written, since it has the name of a source"};
  }
  JsonWriter out{JsonLayout::OneLine};
  out.begin_array();
  for (const bool is_failure : {true, false}) {
    for (const Diagram& diagram : diagrams) {
      if (diagram.is_failure == is_failure) write_diagram(out, diagram);
    }
  }
  const std::string page =
      fmt::format(story_page_format, story_page_file("story.css"),
                  for_script(out.end_array().take()), story_page_file("story.js"));
  if (write_output_file(file, page)) return {};
  return Error{ErrorCode::Io, file + ": cannot be written"};
}

void say_nothing_was_drawn(const std::string& file, std::string_view reason) {
  static_cast<void>(std::fflush(stdout));
  fmt::print(stderr, "parley: {} was not written, because {}\n", file, reason);
}

}  // namespace parley
