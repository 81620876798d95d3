# SPDX-License-Identifier: Apache-2.0
"""The reference of metrics.

One node exports only the metrics that its deployment uses, so these pages come from the
declarations in the source and from the notes of the plugins. tests/e2e/monitoring.sh checks that
they list whatever running nodes export.
"""
import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import groupby

from facts import STRINGS, Program, Undescribed, find, is_literal, items, literal, sources_with
from markup import Pages, code, described, page, prose, table

NAME = r'"(?:parley|process)_\w+"'

INTRODUCTION = """
    Every node with a `metrics` address serves these metrics at `/metrics`, in the text format of
    Prometheus. A node leaves out those that do not apply to it, such as the metrics of a Redis port
    that it lacks. [Reading the metrics](../operating/metrics.md) explains which ones to watch.

    The label `instance` names an object, program or DApp. Prometheus has a label of that name too,
    and therefore renames Parley's to `exported_instance`.

    A node also counts each kind of event that its protocols report. One page lists the
    [counters of the kernel and the engines](metrics/engines.md). `parley plugins inspect FILE`
    lists those of a plugin, and so do these pages:
"""

EVENTS = """
    Parley's protocol code reports what it does as events, which are called *notes*. Each kind of
    note is a counter, whose label `instance` names the object, program, DApp or mechanism that
    reported it, or is `kernel`. [Metrics](../metrics.md) lists the other metrics of a node.

    Besides these, a `.mommie` program has a counter `parley_PROGRAM_TRANSITION_total` for each of
    its transitions.
"""

PLUGIN_EVENTS = """
    This plugin declares the following counters, in addition to the [common ones](engines.md). Their
    label `instance` names the object, program or mechanism that uses the plugin.
    [Metrics](../metrics.md) lists the other metrics of a node.
"""


@dataclass(frozen=True, order=True)
class Metric:
    name: str
    type: str
    labels: tuple[str, ...]
    help: str


@dataclass(frozen=True)
class Sample:
    """A call of MetricsText::gauge, counter or histogram."""

    position: int
    type: str
    arguments: list[str]

    def labels(self) -> tuple[str, ...]:
        has_labels = self.type != "histogram" or len(self.arguments) == 4
        pairs = items(self.arguments[2]) if has_labels else []
        return tuple(literal(items(pair)[0]) for pair in pairs)


def samples_in(text: str) -> list[Sample]:
    """MetricsText calls its own functions without an object."""
    receiver = r"^  " if "MetricsText::gauge" in text else r"\w\."
    return [Sample(match.end(), match[1], items(text, match.end() - 1))
            for match in re.finditer(rf"{receiver}(gauge|counter|histogram)\(", text, re.MULTILINE)]


def sample_of(text: str, opening: int, samples: list[Sample]) -> Sample | None:
    """The call that writes the metric whose name and help follow the bracket at `opening`."""
    if direct := [each for each in samples if each.position == opening + 1]:
        return direct[0]
    if text[opening] == "{":  # A row of a table.
        loops = [each for each in samples if each.arguments[0].endswith(".name")]
        return max(loops, key=Sample.labels) if loops else None
    function = find(r"\w+$", text[:opening], "the function that takes a metric")[0]
    definition = text.rfind(f"const auto {function} = [", 0, opening)
    inside = [each for each in samples if 0 <= definition < each.position < opening]
    return inside[0] if inside and not is_literal(inside[0].arguments[0]) else None


def metrics_in(path: str, text: str) -> Iterator[Metric]:
    samples = samples_in(text)
    declarations = list(re.finditer(rf"[({{]\s*({NAME}),\s*({STRINGS})", text))
    if missed := set(re.findall(NAME, text)) - {each[1] for each in declarations}:
        raise Undescribed(f"{path}: expected a help text after {min(missed)}")
    for sample in samples:
        if not re.fullmatch(rf'{NAME}|[\w.]+|"parley_" \+ key.first \+ "_total"',
                            sample.arguments[0]):
            raise Undescribed(f"{path}: cannot tell the metric {sample.arguments[0]}")
    for declaration in declarations:
        writer = sample_of(text, declaration.start(), samples)
        if writer is None:
            raise Undescribed(f"{path}: cannot tell the type of {declaration[1]}")
        yield Metric(literal(declaration[1]), writer.type, writer.labels(), literal(declaration[2]))


def node_metrics() -> list[Metric]:
    found = sorted({metric for path, text in sources_with("MetricsText", "apps/host")
                    for metric in metrics_in(path, text)})
    for first, second in zip(found, found[1:]):
        if first.name == second.name:
            raise Undescribed(f"{first.name} is declared in two different ways")
    return found


def common_notes() -> dict[str, str]:
    """The help by name of each note that is declared outside the plugins."""
    notes = {}
    for path, text in sources_with("NoteDeclaration", "core", "oracle", "apps/assembly",
                                   "apps/lang"):
        for match in re.finditer(r"constexpr NoteDeclaration \w+\s*=?\s*\{", text):
            name, help_text = items(text, match.end() - 1)[:2]
            notes[literal(name)] = literal(help_text)
    return notes


def counter_table(notes: dict[str, str]) -> str:
    return table(["Counter", "Event"], [[code(f"parley_{name}_total"), described(notes[name], name)]
                                        for name in sorted(notes)])


def node_page(plugin_links: list[str]) -> str:
    rows = [[code(each.name), each.type, code(*each.labels), described(each.help, each.name)]
            for each in node_metrics()]
    return page("Metrics", [prose(INTRODUCTION), ", ".join(plugin_links) + ".",
                            table(["Metric", "Type", "Labels", "Meaning"], rows)])


def events_page(notes: dict[str, str]) -> str:
    blocks = [prose(EVENTS)]
    for prefix, names in groupby(sorted(notes), lambda name: name.split("_")[0]):
        blocks += [f"## `parley_{prefix}_*`", counter_table({name: notes[name] for name in names})]
    return page("Event counters of the kernel and the engines", blocks)


def metric_pages(program: Program) -> Pages:
    common = common_notes()
    pages = {"metrics/engines.md": events_page(common)}
    links = []
    for plugin in program.plugins:
        kind, name = plugin["kind"], plugin["name"]
        own = {note["name"]: note["help"] for note in plugin["notes"] if note["name"] not in common}
        if own:
            path = f"metrics/{kind}-{name}.md"
            links.append(f"[`{name}`]({path})")
            pages[path] = page(f"Event counters of the {kind} `{name}`",
                               [prose(PLUGIN_EVENTS), counter_table(own)])
    return pages | {"metrics.md": node_page(links)}
