// SPDX-License-Identifier: Apache-2.0
//
// The compositional search. Members affect each other only through what they publish, so their
// private steps commute, and the states of a program are mostly combinations of private progress.
// This search does not list those combinations. It visits each *pool*, which is what all members
// have published, and keeps one set of states for each member (pool_graph.h).
//
// The sets cover every reachable state. When a combination of their states violates a property or
// satisfies a SOMETIMES, the search looks for a run that reaches it, and ignores it if there is
// none. The verdict is therefore that of search(). LEADSTO is not supported.
#pragma once

#include "apps/lab/check/search.h"

namespace parley::mommie::check {

/// If Report::not_compositional is not empty, the rest of the report is invalid.
Report search_pools(const Instance& instance, const Options& options, const Progress& progress);

}  // namespace parley::mommie::check
