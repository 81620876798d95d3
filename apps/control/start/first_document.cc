// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/first_document.h"

#include "apps/control/revision/cluster_identity.h"

namespace parley {
namespace {

constexpr std::string_view document_question = "PRLYDOC?";
constexpr std::string_view document_answer = "PRLYDOC=";

}  // namespace

Bytes first_document_question() {
  return to_bytes(view_of(document_question));
}

std::optional<Bytes> answer_first_document(ByteView message, const FilePath& directory) {
  if (text_of(message) != document_question || revision::read_history_ids(directory).empty())
    return std::nullopt;
  const std::optional<std::string> kept = kept_document(directory).find();
  if (!kept) return std::nullopt;
  return to_bytes(view_of(std::string{document_answer} + *kept));
}

std::optional<std::string> first_document_in(ByteView message) {
  if (!text_of(message).starts_with(document_answer)) return std::nullopt;
  return std::string{text_of(message).substr(document_answer.size())};
}

std::optional<std::string> read_fetched_document(const FilePath& directory) {
  return fetched_document(directory).find();
}

}  // namespace parley
