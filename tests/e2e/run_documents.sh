#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs the examples of the given pages. See documents/README.md.
# Usage: run_documents.sh [OPTION...] SOURCE_DIR BUILD_DIR DOCUMENT...
exec /usr/bin/python3 -B "$(dirname "$0")/documents/runner.py" "$@"
