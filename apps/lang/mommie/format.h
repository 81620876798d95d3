// SPDX-License-Identifier: Apache-2.0
//
// The one layout of a source. It follows from the tokens alone; of what the author did with
// spaces and lines only comments and single empty lines stay. So it is idempotent, and no
// token changes.
#pragma once

#include <optional>
#include <string>

#include "apps/lang/layout.h"
#include "apps/lang/mommie/front/token.h"

namespace parley::mommie {

/// Precondition: the parser found no error in `tokens`, which are those of `source`.
std::string format(const SourceText& source, const TokenList& tokens);

/// The same for an .ado source.
std::string format_ado(const SourceText& source, const TokenList& tokens);

/// The same for a block inside another source (tokenize_block).
std::vector<FormattedLine> format_block(const SourceText& source, const TokenList& tokens,
                                        std::size_t indent);

/// Nothing if the parser reports an error: what is not understood is left alone.
std::optional<std::string> format(const SourceText& source, Diagnostics& diagnostics);

}  // namespace parley::mommie
