# SPDX-License-Identifier: Apache-2.0
"""What the tests of etcd's API share. Their first argument is the build folder."""

import contextlib
import signal
import sys
import unittest
from pathlib import Path
from typing import Any

from etcd_servers import EtcdStore, find_program

BUILD = Path(sys.argv.pop(1)).resolve()


class EtcdStoreTest(unittest.TestCase):
    """Each test has a store that has not begun. A failure prints the logs."""

    def run(self, result: Any = None) -> Any:
        self.store = EtcdStore(BUILD)
        problems = len(result.errors + result.failures)
        with contextlib.closing(self.store):
            super().run(result)
            if len(result.errors + result.failures) > problems:
                print(self.store.last_lines())
        return result


def run_tests_with(*programs: str) -> None:
    """Exits with status 3 if one of the programs is missing."""
    for name in programs:
        if not find_program(BUILD, name):
            print(f"SKIPPED {name} is not installed")
            sys.exit(3)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Unwinds, and stops the servers.
    unittest.main(verbosity=2)
