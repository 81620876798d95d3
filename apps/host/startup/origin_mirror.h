// SPDX-License-Identifier: Apache-2.0
//
// A plugin that was linked with $ORIGIN finds its libraries relative to its own path, so its kept
// copy cannot be loaded from the node's directory. That copy is put into a temporary tree of links
// that looks like the plugin folder and its parents. The tree is removed when the process exits.
#pragma once

#include <filesystem>
#include <string>

namespace parley {

/// The path from which to load the `kept` file. It is `kept` itself if that needs no tree, or if
/// none can be made.
std::filesystem::path with_libraries_of(const std::filesystem::path& folder,
                                        const std::filesystem::path& kept);

/// For messages: the text with the real path in place of each path into such a tree.
std::string without_mirrors(std::string text);

}  // namespace parley
