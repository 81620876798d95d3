// SPDX-License-Identifier: Apache-2.0
//
// Adds the steps by which a change checks new invariants on exactly the state that it carries over
// (README.md). A change without such invariants gets none, so that earlier releases can decode it.
#pragma once

#include "apps/control/revision/compose.h"

namespace parley::revision {

/// `next` is planned from `current`, and has not begun. `running` is `current`, composed.
Status add_review_steps(const Revision& current, const Contents& running,
                        const DocumentReader& read, Revision& next);

/// Fails if a node of an earlier release has planned `next` without the steps that it needs.
Status require_review_steps(const Revision& next, const DocumentReader& read);

/// Why a node that cannot decode a revision with such steps refuses it.
inline constexpr std::string_view review_needs_release =
    "a change that brings new invariants to a stored state needs this release on all nodes, so "
    "finish the upgrade first";

}  // namespace parley::revision
