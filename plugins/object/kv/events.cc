// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/events.h"

#include <string>
#include <utility>
#include <vector>

#include "plugins/object/kv/commands.h"

namespace parley::kv {

struct Events::Link {
  Link(const ObjectEvent& event, std::uint64_t number, std::shared_ptr<Link> before)
      : earlier(std::move(before)),
        sequence(number),
        kind(event.kind),
        database(event.database),
        name(event.name),
        payload(event.payload),
        revision(event.revision) {}
  Link(const Link&) = delete;
  /// Frees the list in a loop, because recursion would overflow the stack.
  ~Link() {
    while (earlier.use_count() == 1) earlier = std::shared_ptr<Link>{earlier->earlier};
  }

  std::shared_ptr<Link> earlier;
  std::uint64_t sequence;
  ObjectEvent::Kind kind;
  std::uint32_t database;
  std::string name;
  std::string payload;
  std::uint64_t revision;
};

void Events::signal(std::uint32_t database, std::string_view key) {
  const bool repeats = newer_.use_count() == 1 && newer_->kind == ObjectEvent::Kind::KeyReady &&
                       newer_->database == database && newer_->name == key;
  if (!repeats) return append({ObjectEvent::Kind::KeyReady, database, key});
  newer_->sequence = ++sequence_;
}

void Events::append(const ObjectEvent& event) {
  if (newer_bytes_ >= list_bytes_max) {
    if (older_ != nullptr) forgotten_ = older_->sequence;
    older_ = std::exchange(newer_, nullptr);
    newer_bytes_ = 0;
  }
  newer_ = std::make_shared<Link>(event, ++sequence_, std::move(newer_));
  newer_bytes_ += event_charge + event.name.size() + event.payload.size();
}

bool Events::read(const EventCursor& cursor,
                  const std::function<void(const ObjectEvent&)>& visit) const {
  if (cursor.history != history_ || cursor.sequence < forgotten_ || cursor.sequence > sequence_) {
    return false;
  }
  std::vector<const Link*> unread;
  for (const Link* link : {newer_.get(), older_.get()}) {
    for (; link != nullptr && link->sequence > cursor.sequence; link = link->earlier.get()) {
      unread.push_back(link);
    }
  }
  for (auto link = unread.rbegin(); link != unread.rend(); ++link) {
    visit({(*link)->kind, (*link)->database, (*link)->name, (*link)->payload, (*link)->revision});
  }
  return true;
}

/// Replicas have different subscribers, so the port puts its own count in place of the 0.
CommandReply run_publish(Call& call) {
  if (call.words[1].size() > key_size_max) {
    return error("channel exceeds maximum allowed size (" + std::to_string(key_size_max) +
                 " bytes)");
  }
  const bool counts = call.state.cluster_version >= version_with_waits;
  call.state.events.publish(call.words[1], call.words[2], counts ? ++call.state.version : 0);
  return number_reply(0);
}

}  // namespace parley::kv
