// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/state_uploader.h"

#include <fmt/format.h>

#include <cstring>

#include "apps/host/os/entropy.h"
#include "apps/parley/objects/interruption.h"
#include "apps/parley/progress_line.h"
#include "apps/service/transfer/upload_sweeper.h"
#include "apps/text/quantity.h"

namespace parley {
namespace {

constexpr int upload_attempts_max = 3;

/// Continues Fingerprint::add of the whole state. Only the last piece may end within a word.
void add_to_fingerprint(Fingerprint& sum, ByteView bytes, bool is_last) {
  for (std::uint64_t word = 0; bytes.size() >= sizeof word; bytes = bytes.subspan(sizeof word)) {
    std::memcpy(&word, bytes.data(), sizeof word);
    sum.add(word);
  }
  std::uint64_t tail = 0;
  if (!bytes.empty()) std::memcpy(&tail, bytes.data(), bytes.size());
  if (is_last) sum.add(tail);
}

HttpAnswer send_piece(HttpObjectClient& client, const StatePiece& piece, bool is_backup = false) {
  Bytes body;
  encode(piece, body);
  return client.ask("POST", is_backup ? "state?restore" : "state", text_of(body));
}

HttpAnswer upload_refusal(const UploadAnswer& taken) {
  if (taken.kind != UploadAnswer::Kind::OverQuota) {
    return {.status = 400, .body = "the file does not hold a valid state for this object"};
  }
  return {.status = 413,
          .body = fmt::format(
              "it exceeds the memory quota of {}, and nothing was changed; raise memory_quota",
              quantity(taken.have, "byte"))};
}

/// A partitioned backend has the whole state, and is replacing its keys one by one.
HttpAnswer await_last_key(HttpObjectClient& client, StatePiece piece) {
  piece.offset = piece.size;
  piece.bytes = {};
  while (!Interruption::is_pending()) {
    HttpAnswer answer = send_piece(client, piece);
    if (answer.status != 200) return answer;
    const UploadAnswer taken = decode_upload_answer(view_of(answer.body)).value_or(UploadAnswer{});
    if (taken.kind == UploadAnswer::Kind::Done) return answer;
    if (taken.kind != UploadAnswer::Kind::More || taken.have != piece.size) break;
  }
  return {.status = 503, .body = "it was interrupted, or its node has stopped"};
}

/// nullopt: the nodes have dropped the upload.
std::optional<Result<HttpAnswer>> upload_once(HttpObjectClient& client, ImportedState& state,
                                              bool is_backup) {
  ProgressLine progress{"importing the state"};
  StatePiece piece{.upload = random_number() | 1, .size = state.size()};
  Fingerprint sum;
  sum.add(piece.size);
  for (;;) {
    progress.update(fmt::format("imported {} of {} MiB", piece.offset >> 20, piece.size >> 20));
    Result<ByteView> bytes = state.read(import_piece_size);
    if (Interruption::is_pending()) bytes = Error{ErrorCode::Io, "the import was interrupted"};
    if (!bytes) {
      if (piece.offset > 0) send_piece(client, cancelling_piece({piece.upload, piece.offset}));
      return Error{bytes.error().code, bytes.error().message + "; nothing was imported"};
    }
    const std::uint64_t end = piece.offset + bytes->size();
    add_to_fingerprint(sum, *bytes, end == piece.size);
    piece.bytes = *bytes;
    piece.fingerprint = sum.value();
    HttpAnswer answer = send_piece(client, piece, is_backup);
    if (answer.status != 200) return answer;
    const UploadAnswer taken = decode_upload_answer(view_of(answer.body))
                                   .value_or(UploadAnswer{UploadAnswer::Kind::Refused});
    if (taken.kind == UploadAnswer::Kind::Done) return answer;
    if (taken.kind != UploadAnswer::Kind::More) return upload_refusal(taken);
    if (taken.have != end) return std::nullopt;
    if (end == piece.size) return await_last_key(client, piece);
    piece.offset = end;
  }
}

}  // namespace

Result<HttpAnswer> upload_state(HttpObjectClient& client, ImportedState& state, bool is_backup) {
  for (int attempt = 1;; ++attempt) {
    if (std::optional<Result<HttpAnswer>> ended = upload_once(client, state, is_backup))
      return *std::move(ended);
    if (attempt == upload_attempts_max || !state.rewind()) break;
  }
  return HttpAnswer{.status = 503,
                    .body =
                        "the nodes dropped the upload, as they do when its input stalls for a "
                        "minute, when the cluster restarts, or when another import begins"};
}

}  // namespace parley
