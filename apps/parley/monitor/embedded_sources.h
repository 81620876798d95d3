// SPDX-License-Identifier: Apache-2.0
//
// The files of monitoring/ and the operator's documents, which the build embeds in the command.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace parley {

/// Precondition: `path` names a .yml or .json file below monitoring/.
std::string_view shipped_monitoring_file(std::string_view path);

/// The Markdown of the guide, the references and the operator's pages, by path below docs/.
std::map<std::string, std::string_view> operator_documents();

/// The files of page/, by name.
std::map<std::string, std::string> monitor_page_files();

}  // namespace parley
