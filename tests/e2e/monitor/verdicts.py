# SPDX-License-Identifier: Apache-2.0
"""Checks the verdict of rules/node.yml with promtool. Each case is a deployment of one server."""
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

RULES = Path(__file__).resolve().parents[3] / "monitoring/rules/node.yml"
DASHBOARD = RULES.parents[1] / "dashboards/parley.json"
KV = 'exported_instance="kv"'
Node = list[tuple[str, str, str]]  # The name, labels and values of each series.


class Case(NamedTuple):
    nodes: list[Node]  # r1, r2 and so on.
    state: str
    causes: list[str]  # CONDITION@NODE
    unscraped: int = 0  # Further nodes of the deployment.


def gauge(name: str, value: int, labels: str = "") -> Node:
    return [(f"parley_{name}", labels, f"{value}x4")]


def condition(name: str, effect: str) -> Node:
    return gauge("condition", 1, f'condition="{name}",effect="{effect}",{KV}')


def identity(principal: str = "$node", deployment: str = "own") -> Node:
    return gauge("node_removed", 0, f'principal="{principal}"') + [
        ("parley_deployment_nodes", f'deployment_name="{deployment}"', "$countx4")]


def before_restart(node: Node) -> Node:
    """The series end after a minute without a stale marker, as when Prometheus stops."""
    return [(name, labels, values.replace("x4", "x1")) for name, labels, values in node]


UP = [("up", "", "1x4")]
DOWN = [("up", "", "0x4")]
NAMELESS = UP + gauge("ready", 1) + gauge("serves", 1, KV)
READY = NAMELESS + identity()
IDLE = UP + gauge("ready", 1) + gauge("serves", 0, KV) + identity()
REMOVED_R2 = READY + gauge("node_removed", 1, 'principal="r2"')
UNREADY = UP + gauge("ready", 0) + gauge("serves", 0, KV)
ALONE = UNREADY + condition("no_quorum", "unready")
FULL = READY + condition("disk_full", "degraded")
MISSES_R2 = READY + gauge("peer_reachable", 0, 'peer="r2"')
OLD = UP + gauge("ready", 1) + gauge("has_quorum", 1, KV)
FAILED_UNSEEN = [("up", "", "1 1 _ 0 0"), *before_restart(READY[1:])]
EARLIER_OUTAGE = before_restart([
    *condition("no_quorum", "unready"),
    *((f"instance:parley_condition:{name}", 'condition="old",effect="unready"', "1x4")
      for name in ("current", "remedy", "cause")),
    *(("ALERTS", f'alertname="Parley{name}",alertstate="firing",severity="critical"', "1x4")
      for name in ("NodeDown", "LinkCut", "ConfigurationDiffers"))])
CASES = {
    "healthy": Case([READY, IDLE], "healthy", ["@"]),
    "warning": Case([READY + condition("quota_near", "warning")], "healthy", ["quota_near@r1"]),
    "one down": Case([MISSES_R2, DOWN], "degraded", ["node_silent@r2"]),
    "deleted pod": Case([MISSES_R2], "degraded", ["node_silent@r2"]),
    "cut link": Case([MISSES_R2, READY], "degraded", ["link_cut@r1"]),
    "full disk": Case([FULL + gauge("disk_full", 0), FULL + gauge("disk_full", 1)],
                      "degraded", ["disk_full@r2"]),
    "full quota": Case([READY + condition("quota_full", "degraded"),
                        READY + condition("quota_near", "warning")], "degraded", ["quota_full@r1"]),
    "new condition": Case([READY + condition("new", "degraded")], "degraded", ["new@r1"]),
    **{name: Case([READY + [(f"parley_{name}_total", KV, "0+1x4")]], "degraded", ["@r1"])
       for name in ("x_conflict", "kernel_evidence_rejected", "properties_state_lost",
                    "properties_silent", "properties_stuck")},
    "no quorum": Case([ALONE, DOWN], "unavailable", ["not_served@", "node_silent@r2"]),
    "unexplained": Case([ALONE], "unavailable", ["not_served@", "no_quorum@r1"]),
    "all hosts down": Case([IDLE, DOWN], "unavailable", ["not_served@", "node_silent@r2"]),
    "all down": Case([DOWN], "unavailable", ["not_served@", "node_silent@r1"]),
    "old outage": Case([UP + gauge("ready", 0) + gauge("has_quorum", 0, KV)],
                       "unavailable", ["not_served@", "node_unready@r1"]),
    "old node serves": Case([OLD, ALONE], "degraded", ["no_quorum@r2"]),
    "old node": Case([READY, OLD], "unknown", ["@"]),
    "other program": Case([READY, UP], "unknown", ["@"]),
    "host not scraped": Case([IDLE], "unknown", ["@"]),
    "peer not scraped": Case([READY], "unknown", ["@"], unscraped=1),
    "70 of 70 scraped": Case([READY] * 70, "healthy", ["@"]),
    "69 of 70 scraped": Case([READY] * 69, "unknown", ["@"], unscraped=1),
    "scraped twice": Case([READY, NAMELESS + identity("r1")], "unknown", ["@"]),
    "foreign node": Case([READY, NAMELESS + identity(deployment="other")], "unknown", ["@"]),
    "metrics dropped": Case([NAMELESS], "unknown", ["@"]),
    "removed node stopped": Case([REMOVED_R2], "healthy", ["@"], unscraped=1),
    "removed node scraped instead": Case([REMOVED_R2, IDLE], "unknown", ["@"], unscraped=1),
    "new effect": Case([READY + condition("new", "new")], "unknown", ["new@r1"]),
    "old samples": Case([READY, before_restart(READY)], "unknown", ["@"]),
    "recovered unseen": Case([READY + EARLIER_OUTAGE], "healthy", ["@"]),
    "scraped a minute ago": Case([[("up", "", "1x3"), *READY[1:]]], "healthy", ["@"]),
    "quorum lost unseen": Case([ALONE, FAILED_UNSEEN],
                               "unavailable", ["not_served@", "node_silent@r2"]),
    "all failed unseen": Case([FAILED_UNSEEN], "unavailable", ["not_served@", "node_silent@r1"]),
}
# The recorded verdicts by state, and the state that the dashboard must show.
RECORDED = [({"healthy": "1x4"}, "healthy"), ({"healthy": "1x3"}, "unknown"),
            ({"healthy": "1x3", "degraded": "_x4 1"}, "degraded")]


def expectation(name: str, case: Case) -> dict[str, object]:
    verdict = f'instance:parley_condition:verdict{{deployment="{name}"}}'
    joined = f'label_join({verdict}, "at", "@", "condition", "instance")'
    return {"expr": f"count by (state, at) ({joined})", "eval_time": "4m",
            "exp_samples": [{"labels": f'{{state="{case.state}",at="{cause}"}}', "value": 1}
                            for cause in case.causes]}


def run_promtool(series: list[dict[str, str]], expectations: list[dict[str, object]],
                 rules: str = RULES.read_text()) -> int:
    test = {"interval": "1m", "input_series": series, "promql_expr_test": expectations}
    order = [f"parley_node_{group}" for group in ("records", "conditions", "alerts")]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "rules.yml").write_text(rules)
        Path(folder, "test.yml").write_text(
            json.dumps({"rule_files": ["rules.yml"], "evaluation_interval": "15s",
                        "group_eval_order": order, "tests": [test]}))
        return subprocess.call(["promtool", "test", "rules", "test.yml"], cwd=folder)


def check_without(series: list[dict[str, str]], records: str, healthy: list[str]) -> int:
    """Only these cases may be healthy while the rules that match `records` record nothing."""
    pattern = f'((?:record|alert): "?)({records})(?!.*leftover)'
    rules, count = re.subn(pattern, r"\1failed:\2", RULES.read_text())
    assert count > 0, records
    verdicts = 'instance:parley_condition:verdict{job="parley",state="healthy"}'
    return run_promtool(series, [{
        "expr": f"group by (deployment) ({verdicts})", "eval_time": "4m",
        "exp_samples": [{"labels": f'{{deployment="{name}"}}', "value": 1} for name in healthy],
    }], rules)


def main() -> int:
    series = [{"series": f'{metric}{{job="parley",deployment="{name}",instance="r{i}",{labels}}}'
               .replace("$node", f"r{i}"),
               "values": values.replace("$count", str(len(case.nodes) + case.unscraped))}
              for name, case in CASES.items() for i, node in enumerate(case.nodes, 1)
              for metric, labels, values in node]
    series += [{"series": f'up{{job="federation",exported_instance="{name}"}}', "values": "1x4"}
               for name in "ab"]
    expectations = [expectation(name, case) for name, case in CASES.items()]
    panel = json.loads(DASHBOARD.read_text())["panels"][0]["targets"][0]["expr"]
    for job, (verdicts, shown) in enumerate(RECORDED):
        series += [{"series": f'instance:parley_condition:verdict{{job="{job}",state="{state}"}}',
                    "values": values} for state, values in verdicts.items()]
        expectations.append({"expr": panel.replace("$job", str(job)), "eval_time": "4m",
                             "exp_samples": [{"labels": f'{{state="{shown}"}}', "value": 1}]})
    healthy = [name for name, case in CASES.items() if case.state == "healthy"]
    # Prometheus does not mark the last sample of a failing rule as stale.
    last = {"series": 'job:parley_healthy:min{job="parley",deployment="healthy"}', "values": "1x3"}
    restart = {"series": "job:parley_rules:running_since", "values": "_x4 230"}
    rescraped = [name for name in healthy if name != "scraped a minute ago"]
    return (run_promtool(series, expectations)
            or check_without(series, "instance:parley_condition:(?:current|remedy|cause)", healthy)
            or check_without(series, "Parley", healthy)
            or check_without([*series, last], "job:parley_healthy:min", [])
            or check_without([*series, restart], restart["series"], rescraped))


if __name__ == "__main__":
    sys.exit(main())
