# SPDX-License-Identifier: Apache-2.0
"""Checks that the Prometheus rules and the manual agree with the source's table of conditions."""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
STRING = r'"((?:[^"\\]|\\.)*)"'
GENERIC_ALERT = "ParleyConditionPersists"
REMEDY_LOOKUPS = (".remedy }}", "*unready_remedies")


def source_conditions() -> dict[str, tuple[str, str]]:
    """The effect and the remedy by name. Quotes stay escaped, as they are in YAML."""
    source = (ROOT / "apps/control/health/condition.cc").read_text()
    rows = re.findall(r'"(\w+)",\s+ConditionEffect::(\w+),(.*?")\}', source, re.DOTALL)
    if not rows or len(rows) != source.count("{ConditionKind::"):
        sys.exit("conditions: cannot parse the table in condition.cc")
    return {name: (effect.lower(), "".join(re.findall(STRING, remedy)))
            for name, effect, remedy in rows}


def names_in(rules: str) -> set[str]:
    lists = re.findall(r'\bcondition(?:=~?|![=~]|: )"([^"]*)"', rules)
    return {name for each in lists for name in each.split("|")}


def problems() -> Iterator[str]:
    conditions = source_conditions()
    rules = (ROOT / "monitoring/rules/node.yml").read_text()
    manual = (ROOT / "docs/reference/conditions.md").read_text()
    rows = dict(re.findall(r"^### `(\w+)`$.*?Related alerts(.*?)$", manual,
                           re.MULTILINE | re.DOTALL))
    alerts = dict(re.findall(r"- alert: (\w+)(.*?)runbook_url", rules, re.DOTALL))
    records = re.findall(r"(.*cause: .*)remedy: " + STRING, rules)
    remedies = {name: remedy for line, remedy in records for name in names_in(line)}
    for name in sorted((names_in(rules) | rows.keys()) - conditions.keys()):
        yield f"{name} is in node.yml or conditions.md, but not in the source"
    inhibition = (ROOT / "monitoring/inhibition.yml").read_text()
    for names in re.findall(r'"Parley\(?([\w|]+)', inhibition):
        for name in sorted({f"Parley{each}" for each in names.split("|")} - alerts.keys()):
            yield f"{name} is in inhibition.yml, but is not an alert"
    for name, (effect, remedy) in conditions.items():
        if name not in rows:
            yield f"conditions.md lacks {name}"
        if remedies.get(name) != remedy:
            yield f"node.yml must record {name} with a cause and the remedy: {remedy}"
        listed = re.findall(r"Parley[A-Z]\w+", rows.get(name, ""))
        if effect == "unready":
            listed = [alert for alert, text in alerts.items() if name in names_in(text)]
        elif not listed:
            yield f"conditions.md names no alert for {name}"
        elif (GENERIC_ALERT in listed) == (name in names_in(alerts[GENERIC_ALERT])):
            yield f"{GENERIC_ALERT} and conditions.md disagree on whether it covers {name}"
        for alert in listed:
            if not any(text in alerts.get(alert, "") for text in (remedy, *REMEDY_LOOKUPS)):
                yield f"{alert} must give the remedy of {name}: {remedy}"


if __name__ == "__main__":
    sys.exit("\n".join(f"conditions: {each}" for each in problems()) or None)
