# SPDX-License-Identifier: Apache-2.0
"""The reference of conditions, from the table in condition.cc and the Prometheus rules."""
import re
from dataclasses import dataclass

from facts import STRINGS, Undescribed, find, initializer, literal, source
from markup import Pages, described, page, prose

TABLE = "apps/control/health/condition.cc"
RULES = "monitoring/rules/node.yml"
GENERIC_ALERT = "ParleyConditionPersists"
UNREADY_ALERT = "ParleyNodeNotReady"

INTRODUCTION = """
    A *condition* is something that is wrong with a node or a cluster. `parley status`, the
    dashboards and the alerts name each condition that holds, and print the remedy that this page
    lists. The conditions are grouped by their *effect*, from the most serious to the least.
    [Health and status](../operating/health.md) explains where they appear.
"""

# In the order of the page.
EFFECTS = {
    "unavailable": "Clients cannot use some object or program.",
    "unready": "One node cannot serve, so its `/readyz` returns 503 with a reason. The cluster is "
               "then at least `degraded`.",
    "degraded": "The cluster still serves, but it has lost redundancy, refuses some requests or "
                "has found a fault in its data.",
    "warning": "Something needs attention, but the verdict can still be `healthy`.",
}


@dataclass(frozen=True)
class Condition:
    name: str
    effect: str
    meaning: str
    remedy: str


def conditions() -> list[Condition]:
    rows = re.findall(rf'((?: *//.*\n)*) *\{{ConditionKind::\w+, "(\w+)",\s+'
                      rf"ConditionEffect::(\w+),\s+({STRINGS})\}}", source(TABLE))
    if len(rows) != len(initializer(source(TABLE), "rules_by_kind")):
        raise Undescribed(f"cannot parse every row of the table in {TABLE}")
    return [Condition(name, effect.lower(), comment.replace("//", ""), literal(remedy))
            for comment, name, effect, remedy in rows]


def is_raised_by(condition: Condition, name: str, alert: str) -> bool:
    """An alert that reads other metrics belongs to the condition whose remedy it gives."""
    if name == UNREADY_ALERT:
        return condition.effect == "unready" or condition.name == "node_unready"
    if name == GENERIC_ALERT:
        excluded = "|".join(re.findall(r'\bcondition!~"(.*?)"', alert)).split("|")
        return condition.effect != "unready" and condition.name not in excluded
    if selected := re.search(r'\bcondition=~?"(.*?)"', alert):  # Later selectors are exceptions.
        return condition.name in selected[1].split("|")
    return condition.remedy.replace('"', '\\"') in alert


def alert_links(condition: Condition) -> str:
    links = []
    for name, alert, url in re.findall(r"- alert: (\w+)(.*?)runbook_url: (.*?)\n", source(RULES),
                                       re.DOTALL):
        if "severity: none" not in alert and is_raised_by(condition, name, alert):
            target = find(r'/user/(.*)\.html(#\w+)"', url, f"the runbook of {name}")
            links.append(f"[{name}](../{target[1]}.md{target[2]})")
    if not links:
        raise Undescribed(f"no alert in {RULES} covers {condition.name}")
    return ", ".join(links)


def section(condition: Condition) -> str:
    meaning = described(condition.meaning, f"the row of {condition.name} in {TABLE}")
    return (f"### `{condition.name}`\n\n"
            f"- **Meaning.** {meaning}\n"
            f"- **Remedy.** {described(condition.remedy, condition.name)}\n"
            f"- **Related alerts.** {alert_links(condition)}")


def condition_pages() -> Pages:
    every = conditions()
    if unknown := {each.effect for each in every} - EFFECTS.keys():
        raise Undescribed(f"the effect {min(unknown)} has no description")
    blocks = [prose(INTRODUCTION)]
    for effect, meaning in EFFECTS.items():
        blocks += [f"## Effect `{effect}`", meaning]
        blocks += [section(each) for each in every if each.effect == effect]
    return {"conditions.md": page("Conditions", blocks)}
