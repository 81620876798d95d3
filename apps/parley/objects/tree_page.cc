// SPDX-License-Identifier: Apache-2.0
//
// The growth of a cache tree as one HTML file that needs nothing else: the events are
// data in it, a few lines of script replay them up to the chosen one and draw the tree.
#include "apps/parley/objects/tree_command.h"
#include "apps/parley/script_data.h"
#include "apps/text/json_writer.h"

namespace parley {
namespace {

constexpr std::string_view page_head = R"html(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>Cache tree</title>
<meta name="viewport" content="width=device-width">
<style>
:root { color-scheme: light dark; --page: #fff; --ink: #1c2024; --faint: #6b7280;
  --line: #b6bdc6; --done: #2f7d4f; --open: #d9a441; --now: #c0262d; }
@media (prefers-color-scheme: dark) { :root { --page: #15181c; --ink: #e7eaee; --faint: #98a1ad;
  --line: #4a525c; --done: #52b07a; --open: #d9a441; --now: #ff6b6b; } }
body { margin: 1.5rem; background: var(--page); color: var(--ink);
  font: 15px/1.45 system-ui, sans-serif; }
input { width: min(60rem, 90%); } #words { min-height: 3em; }
#scroll { overflow-x: auto; } svg text { fill: var(--ink); font: 12px system-ui, sans-serif; }
.edge { stroke: var(--line); fill: none; } .open { fill: var(--open); color: var(--open); }
.done { fill: var(--done); color: var(--done); } .now { stroke: var(--now); stroke-width: 3; }
</style></head><body>
<p><span class="done">&#9632;</span> committed, <span class="open">&#9632;</span> uncommitted.
Each bar is a time (ballot) with its leader's methods, attached to the position that it builds on.
Use the arrow keys to step.</p>
<input id="step" type="range" min="0"><div id="words"></div><div id="scroll"><svg id="tree"></svg>
</div><script type="application/json" id="data">)html";

constexpr std::string_view page_script = R"html(</script><script>
"use strict";
const steps = JSON.parse(document.getElementById("data").textContent);
const svg = document.getElementById("tree"), slider = document.getElementById("step");
const make = (name, attributes, parent) => {
  const node = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) node.setAttribute(key, value);
  parent.append(node);
  return node;
};
function treeAt(count) {
  const terms = new Map([[0, {time: 0, base: null, depth: 0, latest: 0, trunk: 0, owner: ""}]]);
  for (const step of steps.slice(0, count)) {
    const base = terms.get(step.time);
    if (step.kind === "elected" && base) {
      terms.set(step.owns, {time: step.owns, base, at: step.version, latest: 0, trunk: -1,
        depth: base.depth + step.version + 1, owner: step.node});
    }
    if (step.kind === "append" && base) base.latest = Math.max(base.latest, step.version);
  }
  let [time, version] = count > 0 ? steps[count - 1].committed : [0, 0];
  for (let term = terms.get(time); term; version = term.at, term = term.base) term.trunk = version;
  return [...terms.values()];
}
function draw() {
  const count = Number(slider.value), now = steps[count - 1];
  document.getElementById("words").textContent =
    count ? `${count} of ${steps.length}: ${now.words}` : "nothing has happened";
  const terms = treeAt(count), lane = 34, left = 20;
  const depth = Math.max(...terms.map(term => term.depth + term.latest));
  const unit = Math.max(.05, Math.min(26, 1200 / (depth + 1)));
  for (const [index, term] of terms.entries()) {
    term.y = 10 + index * lane;
    term.x = left + term.depth * unit;
  }
  svg.replaceChildren();
  svg.setAttribute("width", left + (depth + 2) * unit + 260);
  svg.setAttribute("height", terms.length * lane + 20);
  for (const term of terms) {
    const width = (term.latest + 1) * unit, group = make("g", {}, svg);
    if (term.base) {
      const x = term.base.x + (term.at + .5) * unit;
      make("path", {class: "edge", d: `M${x} ${term.base.y + 14}V${term.y + 7}H${term.x}`}, group);
    }
    make("rect", {class: "open", x: term.x, y: term.y, width, height: 14, rx: 3}, group);
    if (term.trunk >= 0) make("rect", {class: "done", x: term.x, y: term.y,
      width: (term.trunk + 1) * unit, height: 14, rx: 3}, group);
    if (now && (now.owns ?? now.time) === term.time) {
      make("rect", {class: "now", x: term.x, y: term.y, width, height: 14, rx: 3,
        "fill-opacity": 0}, group);
    }
    make("text", {x: term.x + width + 6, y: term.y + 11}, group).textContent = term.time === 0
      ? "root" : `time ${term.time}, ${term.owner}: ${term.latest}`;
  }
}
slider.max = slider.value = steps.length;
slider.addEventListener("input", draw);
slider.focus();
draw();
</script></body></html>
)html";

const char* kind_of(RefinementEvent::Kind kind) {
  switch (kind) {
    case RefinementEvent::Kind::Elected:
      return "elected";
    case RefinementEvent::Kind::Append:
    case RefinementEvent::Kind::Reconfigure:
      return "append";
    default:
      return "other";
  }
}

}  // namespace

std::string tree_page(const TreeHistory& history, const std::string& object,
                      const Deployment& deployment) {
  JsonWriter out;
  out.begin_array();
  const std::size_t count = std::min(history.steps().size(), page_steps_max);
  for (std::size_t i = 0; i < count; ++i) {
    const TreeStep& step = history.steps()[i];
    const auto number = [&](std::uint64_t value) { out.number(static_cast<std::int64_t>(value)); };
    out.begin_object();
    out.key("kind").text(kind_of(step.event.kind));
    out.key("node").text(deployment.principals[step.event.node.value].name);
    out.key("time");
    number(step.event.place.time);
    out.key("version");
    number(step.event.place.version);
    if (step.event.kind == RefinementEvent::Kind::Elected) {
      out.key("owns");
      number(step.event.time);
    }
    out.key("words").text(words_of(step.event, deployment));
    out.key("committed").begin_array();
    number(step.committed.time);
    number(step.committed.version);
    out.end_array().end_object();
  }
  out.end_array();
  std::string page{page_head};
  page.replace(page.find("Cache tree"), 10, "Cache tree of " + object);
  return page.append(for_script(out.take())).append(page_script);
}

}  // namespace parley
