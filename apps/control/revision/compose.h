// SPDX-License-Identifier: Apache-2.0
//
// Converts between revisions and deployments. During a change, the deployment that a node runs
// combines the applied file with the nodes, objects and rules that earlier files still supply.
#pragma once

#include <functional>

#include "apps/assembly/numbering.h"
#include "apps/control/revision/revision.h"
#include "core/base/result.h"
#include "core/kernel/catalogue.h"
#include "core/kernel/deployment.h"

namespace parley {
class ProofAssumptions;
}  // namespace parley

namespace parley::revision {

struct Contents {
  Deployment deployment;
  std::shared_ptr<const Catalogue> catalogue;
  PluginPins plugins{};  ///< The builds of the user's plugins that it was read with.
  std::shared_ptr<const ProofAssumptions> assumptions{};  ///< Of one file, if it names a source.
};

/// Reads a document with `numbering_for(document)`, and with the plugins that it pins.
using DocumentReader = std::function<Result<Contents>(const Document& document)>;

Numbering numbering_for(const Document& document);

/// Revision 0 of a cluster that runs `deployment`, which was read from `content`.
Revision first_revision(const Deployment& deployment, std::string content);

/// What a process with these nodes runs under the revision. Without nodes, it has the latest code.
Result<Contents> compose(const Revision& revision, const DocumentReader& read,
                         const PrincipalSet& process = {});

/// Lets each program say which document defines it, with the builds in `contents`.
void record_document(Document document, Contents& contents);

}  // namespace parley::revision
