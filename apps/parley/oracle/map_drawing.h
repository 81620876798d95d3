// SPDX-License-Identifier: Apache-2.0
//
// A hierarchy of the Oracle for people: as indented text, and as a picture whose every
// component stands in its place.
#pragma once

#include <string>
#include <vector>

#include "oracle/hierarchy/map.h"

namespace parley {

/// `names`: of the deployment's principals, by number.
std::string map_as_text(const oracle::Map& map, const std::vector<std::string>& names);
/// A whole SVG file. Wide maps have components that are too narrow for their names.
std::string map_as_svg(const oracle::Map& map, const std::vector<std::string>& names,
                       const std::string& title);

}  // namespace parley
