// SPDX-License-Identifier: Apache-2.0
//
// A package replaces the sources in apps/examples, but only `parley apply` may change the protocol
// that a cluster runs. Each changed source therefore keeps its earlier text in a folder beside it,
// which is named after the last release that had that text (apps/examples/README.md). A node
// without an applied revision reads that text in place of the installed one, if it has run it.
#pragma once

#include "apps/control/file_path.h"
#include "apps/host/revision/document.h"

namespace parley::revision {

class ExampleVersions {
 public:
  /// Those that are installed.
  ExampleVersions() = default;
  /// Those that a revision's document has.
  explicit ExampleVersions(const std::string& content) : last_run_(files_of(content)) {}
  /// Those that the nodes of these directories last ran.
  static ExampleVersions last_run_in(const std::vector<FilePath>& directories);

  /// Reads the sources of the deployment file at `file` from the disk.
  ReadSourceFile reader(const std::filesystem::path& file) const;

 private:
  DocumentFiles last_run_{};
  bool has_run_unrecorded_ = false;  ///< Releases before 0.4.0 kept no copy of their sources.
};

/// Whether the document of the deployment file at `file` has a source with earlier versions.
bool names_changed_example(const std::string& content, const std::filesystem::path& file);
/// Makes such a document the one that the directories last ran, unless they have one. Call it
/// before nodes without a revision open them. A node that does not get to record its document would
/// otherwise leave files from which its next start infers the wrong release.
Status keep_example_versions(const std::string& content, const std::vector<FilePath>& directories);
/// A warning for each source of which the document has an earlier version.
std::vector<std::string> outdated_example_warnings(const std::string& content,
                                                   const std::filesystem::path& file);

}  // namespace parley::revision
