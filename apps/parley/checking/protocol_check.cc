// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/checking/protocol_check.h"

#include <fmt/core.h>

#include "apps/host/deployment/text_file.h"
#include "apps/lang/properties/compile.h"
#include "apps/parley/deployment/opened_deployment.h"
#include "apps/parley/exit_codes.h"
#include "apps/parley/language/source_file.h"

namespace parley {

int check_protocols(const ProtocolCheckRequest& request) {
  Result<SourceText> source = language::read_source(request.file);
  if (!source) {
    fmt::print(stderr, "parley: {}\n", source.error().message);
    return exit_code::of(source.error().code);
  }
  Diagnostics diagnostics;
  *source = properties::with_files(std::move(*source), read_used_file, diagnostics);
  const bool ok = properties::compile(*source, diagnostics, {.paper = request.paper}).ok;
  say_what_is_wrong(diagnostics.sorted(), properties::files_of(*source), request.json);
  return ok ? exit_code::ok : exit_code::bad_source;
}

}  // namespace parley
