# SPDX-License-Identifier: Apache-2.0
"""Tests which tests a file affects, on the graph of a real build folder, the only argument."""
import sys
from pathlib import Path

from affected_tests import choose, read_tests
from release_jobs import inputs_of_area

# A changed file, its nearest test, another affected test, and a test that it cannot affect.
CASES = [
    ("tests/unit/base/result_test.cc", "unit_base_test", None, "unit_api_test"),
    ("core/objects/engine.cc", "unit_objects_test", "e2e_kv_test", "unit_scripts"),
    ("plugins/object/lock/lock.cc", "unit_plugins_object_test", "sim_smoke_test", "unit_lab_test"),
    ("plugins/object/lock/lock.h", "unit_plugins_object_test", "e2e_demo", "unit_lab_test"),
    ("apps/libraries/parley/client_asio.h", "unit_libraries_test", None, "unit_lab_test"),
    ("tests/scripts/stages.sh", "unit_scripts", None, None),
    ("docs/tutorials/proof.md", "e2e_documents", None, None),
    ("core/cmake/parley_flags.cmake", None, "sim_smoke_test", None),
    ("core/kernel/deleted.cc", None, "sim_smoke_test", None),
]

# This test names every file above, so it would be the nearest one itself.
tests = [test for test in read_tests(Path(sys.argv[1])) if test.name != "unit_affected_tests"]
for file, nearest, affected, unaffected in CASES:
    chosen, omitted = choose(tests, [file], budget=0)
    print(file, chosen)
    assert "tidy_tree_test" in chosen
    assert nearest is None or nearest in chosen
    assert affected is None or affected in omitted
    assert unaffected not in chosen + omitted
    assert choose(tests, [file], budget=float("inf")) == (sorted(chosen + omitted), [])

# A file, an area, and whether `./dev check-release` must repeat the area after the file changes.
INPUTS = [
    ("core/base/codec.h", "unit_base_test", True),
    ("tests/unit/base/result_test.cc", "unit_base_test", True),
    ("tests/unit/kv/session_test.cc", "unit_base_test", False),
    ("tests/sim/node/plan.toml", "sim_node_test", True),
    ("tests/scripts/sanitize.sh", "sim_node_test", True),
    ("tests/packaging/chart.sh", "sim_node_test", False),
    ("README.md", "sim_node_test", False),
    ("docs/protocols/mommie-grammar.md", "unit_lang_test", True),
    ("docs/codes/M0001.md", "e2e_programs_test", True),
]
by_name = {test.name: test for test in tests}
for file, area, is_input in INPUTS:
    assert bool(inputs_of_area(by_name[area], [file])) == is_input, (file, area)
