// SPDX-License-Identifier: Apache-2.0
#include "plugins/frontend/etcd/watch.h"

namespace parley::etcd {

std::optional<Watch> Watch::parse(Text request) {
  const mvcc::Message in{request, "ttnn-nnn"};
  if (!in.is_valid()) return std::nullopt;
  Watch watch{.id = in.number(7),
              .key = std::string{in.text(1).empty() ? mvcc::zero_key : in.text(1)},
              .end = std::string{in.text(2)},
              .next = in.number(3),
              .wants_previous = in.flag(6),
              .wants_progress = in.flag(4),
              .takes_fragments = in.flag(8)};
  const auto add_filter = [&](std::int64_t filter) {
    watch.skips_puts = watch.skips_puts || filter == 0;
    watch.skips_deletions = watch.skips_deletions || filter == 1;
  };
  mvcc::visit_fields(request, [&](const mvcc::Field& field) {
    if (field.tag != 5) return;
    if (!field.is_text) add_filter(field.number);
    for (Reader packed{view_of(field.text)}; packed.remaining() > 0;) {
      const std::uint64_t filter = packed.varint();
      if (packed.ok()) add_filter(static_cast<std::int64_t>(filter));
    }
  });
  return watch;
}

Text Watch::refusal() const {
  if (next < 0) return mvcc::status_of(mvcc::Code::Compacted).message;
  return keys().contains(key) ? "" : "mvcc: watcher range is empty";
}

bool Watch::wants(const mvcc::Change& change) const {
  return change.revision >= next && !(change.is_deletion ? skips_deletions : skips_puts) &&
         keys().contains(change.key);
}

void Watch::send(Rpc& rpc, std::span<const mvcc::Change* const> changes,
                 std::int64_t through) const {
  while (!changes.empty()) {
    std::string response = mvcc::numbers_message(2, {id});
    mvcc::MessageWriter out{response};
    for (bool is_first = true; !changes.empty(); is_first = false) {
      const mvcc::Change& change = *changes.front();
      const Text previous = wants_previous ? change.previous : Text{};
      const std::size_t size = response.size() + change.pair.size() + previous.size();
      if (takes_fragments && !is_first && size > mvcc::request_size_max) break;
      mvcc::MessageWriter event{out, 11};
      mvcc::add_number(event, 1, change.is_deletion ? 1 : 0);
      mvcc::add_text(event, 2, change.pair);
      mvcc::add_text(event, 3, previous);
      changes = changes.subspan(1);
    }
    mvcc::add_number(out, 7, changes.empty() ? 0 : 1);
    rpc.reply(through, response);
  }
}

void WatchNotice::send(Rpc& rpc, std::int64_t revision) const {
  std::string response =
      mvcc::numbers_message(2, {id, is_created ? 1 : 0, is_cancelled ? 1 : 0, compacted});
  mvcc::MessageWriter out{response};
  mvcc::add_text(out, 6, reason);
  rpc.reply(revision, response);
}

}  // namespace parley::etcd
