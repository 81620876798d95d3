// SPDX-License-Identifier: Apache-2.0
//
// What an editor may ask about a document, written as the result of its request.
#pragma once

#include "apps/parley/language/document.h"
#include "apps/text/json_writer.h"

namespace parley::language {

void write_diagnostics(JsonWriter& json, const Document& document);
void write_hover(JsonWriter& json, const Document& document, SourcePlace place);
void write_definition(JsonWriter& json, const Document& document, SourcePlace place);
void write_references(JsonWriter& json, const Document& document, SourcePlace place);
/// Everything that has the name at that place is called `name`. Precondition: it is in this file.
void write_renaming(JsonWriter& json, const Document& document, SourcePlace place,
                    std::string_view name);
void write_completion(JsonWriter& json, const Document& document, SourcePlace place);
void write_formatting(JsonWriter& json, const Document& document);
void write_symbols(JsonWriter& json, const Document& document);

}  // namespace parley::language
