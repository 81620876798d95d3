// SPDX-License-Identifier: Apache-2.0
//
// Reads the documents of simulated revisions. A document is the path of a deployment file here,
// where a real cluster carries the file's text.
#pragma once

#include <filesystem>

#include "apps/control/revision/compose.h"

namespace parley {

/// Any thread may call the reader. It opens a file once for each numbering, so the file must not
/// change. `directories` are as in OpenOptions.
revision::DocumentReader file_document_reader(
    const std::vector<std::filesystem::path>& directories = {});

}  // namespace parley
