# SPDX-License-Identifier: Apache-2.0
"""Tests the choices of `./dev check` on the graph of a real build folder, the only argument."""
import sys
from pathlib import Path

from affected_tests import choose, read_tests

# A changed file, its nearest test, another affected test, and a test that it cannot affect.
CASES = [
    ("tests/unit/base/result_test.cc", "unit_base_test", None, "unit_api_test"),
    ("core/objects/engine.cc", "unit_objects_test", "e2e_kv_test", "unit_scripts"),
    ("plugins/object/lock/lock.cc", "unit_plugins_object_test", "sim_smoke_test", "unit_lab_test"),
    ("plugins/object/lock/lock.h", "unit_plugins_object_test", "e2e_demo", "unit_lab_test"),
    ("apps/libraries/parley/client_asio.h", "unit_libraries_test", None, "unit_lab_test"),
    ("tests/scripts/stages.sh", "unit_scripts", None, None),
    ("docs/tutorials/operator.md", "e2e_documents", None, None),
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
