// SPDX-License-Identifier: Apache-2.0
#include "plugins/store/journal/change.h"

#include "core/base/overloaded.h"

namespace parley::journal {

Change change_of(const StoreChange& change, std::uint64_t next) {
  Change out{.instance = change.instance};
  std::visit(overloaded{
                 [&](const Append& append) {
                   out.kind = ChangeKind::Append;
                   out.index = next;
                   out.record = append.record;
                 },
                 [&](const TruncateSuffix& truncate) {
                   out.kind = ChangeKind::TruncateSuffix;
                   out.index = truncate.index.value;
                 },
                 [&](const TrimPrefix& prefix) {
                   out.kind = ChangeKind::TrimPrefix;
                   out.index = prefix.index.value;
                 },
                 [&](const Snapshot& snapshot) {
                   out.kind = ChangeKind::Snapshot;
                   out.index = snapshot.index.value;
                   out.chunks.assign(snapshot.chunks.begin(), snapshot.chunks.end());
                 },
             },
             change.persist.change);
  return out;
}

void write_change_head(Writer& out, InstanceId instance, ChangeKind kind, std::uint64_t index) {
  out.u16(instance.value);
  out.u8(static_cast<std::uint8_t>(kind));
  out.varint(index);
}

void write_change(Writer& out, const Change& change) {
  write_change_head(out, change.instance, change.kind, change.index);
  if (change.kind == ChangeKind::Append) out.bytes(change.record);
  if (change.kind != ChangeKind::Snapshot) return;
  out.varint(change.chunks.size());
  for (const ByteView chunk : change.chunks) out.bytes(chunk);
}

}  // namespace parley::journal
