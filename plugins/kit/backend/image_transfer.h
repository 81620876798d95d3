// SPDX-License-Identifier: Apache-2.0
//
// An image of the state on its way from one node to another, part by part, and what
// both tell each other about it, inside messages of their backend.
#pragma once

#include <algorithm>
#include <deque>
#include <numeric>
#include <optional>
#include <utility>

#include "plugins/kit/backend/state_image.h"

namespace parley {

/// One part on its way.
struct ImagePart {
  EntryIndex index = 0;       ///< Of the image's place,
  LogicalTime time = 0;       ///< and its time.
  std::uint64_t number = 0;   ///< From 0.
  std::uint64_t attempt = 0;  ///< Counts the sender's transmissions of any part.
  bool last = false;
  SharedBytes bytes{};
};

/// "Of the image after `index` I have the parts before `next`." A whole one is told
/// in the backend's own words.
struct PartsTaken {
  EntryIndex index = 0;
  std::uint64_t next = 0;
  std::uint64_t attempt = 0;  ///< Of the part that this answers.
};

inline void write_part(Writer& out, const ImagePart& part) {
  out.varint(part.index);
  out.varint(part.time);
  out.varint(part.number);
  out.varint(part.attempt);
  out.flag(part.last);
  out.bytes(part.bytes);
}
inline ImagePart read_part(Reader& in, const LogicalTimes& times) {
  ImagePart part;
  part.index = read_entry_index(in);
  part.time = read_time(in, times);
  part.number = in.varint();
  part.attempt = in.varint();
  part.last = in.flag();
  const ByteView bytes = in.bytes();
  if (part.index == 0 || bytes.empty() || bytes.size() > ImageParts::part_size) in.fail();
  if (in.ok()) part.bytes = SharedBytes{bytes};
  return part;
}
inline void write_taken(Writer& out, const PartsTaken& taken) {
  out.varint(taken.index);
  out.varint(taken.next);
  out.varint(taken.attempt);
}
inline PartsTaken read_taken(Reader& in) {
  const EntryIndex index = read_entry_index(in);
  const std::uint64_t next = in.varint();
  return {index, next, in.varint()};
}

/// Sends an image to another node. `send` takes an ImagePart.
///
/// The window is what the receiver acknowledged during the last two round trips, so it grows
/// until the link is full and then keeps a short queue. A part is sent again only when a later
/// transmission is answered before it. If no answer comes, a single part probes the link, at
/// growing intervals.
class ImageTransfer {
 public:
  /// Small enough that the receiver hears from the sender often, even over a slow link.
  static constexpr std::size_t part_size = std::size_t{64} << 10;
  /// The least and the most parts in flight.
  static constexpr std::size_t window = 4;
  static constexpr std::size_t window_max = 128;

  explicit ImageTransfer(ImageParts image) : image_(std::move(image)) {}

  const ImagePlace& place() const { return image_.place(); }

  /// Sends what was lost, and new parts as far as the window allows.
  template <class Send>
  void send_next(Send&& send) {
    if (std::exchange(lost_, false)) {
      for (std::size_t at = 0; at < parts_.size(); ++at) send(transmit(at));
    }
    const std::size_t allowed = std::clamp(acknowledged_lately(), window, window_max);
    while (parts_.size() < allowed && !image_.finished()) {
      parts_.push_back({image_.next_bytes(part_size)});
      send(transmit(parts_.size() - 1));
    }
  }
  /// The transfer's clock: call it at every heartbeat. Probes the link if progress is overdue.
  template <class Send>
  void send_again(Send&& send) {
    ++beats_;
    ++unanswered_;
    recent_.push_back(0);
    while (recent_.size() > 2 * round_trip_.value_or(0) + 3) recent_.pop_front();
    if (++idle_ < patience_ || parts_.empty()) return;
    idle_ = 0;
    patience_ = std::min(2 * patience_, patience_max);
    send(transmit(0));
  }
  /// Whether the receiver has been unresponsive for so long that the transfer should be dropped.
  /// Its copy of the state costs memory.
  bool abandoned() const { return unanswered_ > unanswered_max; }

  /// Makes room for as many parts as arrived; call send_next afterwards. Returns false if the
  /// other node lacks parts that it had, and needs a new image.
  bool take(const PartsTaken& taken) {
    unanswered_ = 0;
    if (taken.next < acknowledged_) {
      // An old answer, unless it is to a part sent after those it lacks had arrived.
      return taken.attempt <= attempt_acknowledged_ || taken.attempt > attempt_;
    }
    // It may have more, from another sender: every node makes the same parts.
    for (std::size_t skipped = 0; acknowledged_ < taken.next; ++acknowledged_) {
      if (!parts_.empty()) {
        acknowledge_first(taken.attempt);
      } else if (image_.finished() || ++skipped > window_max) {
        break;
      } else {
        image_.next_bytes(part_size);
      }
      attempt_acknowledged_ = attempt_;
    }
    if (!parts_.empty() && parts_.front().attempt < taken.attempt && taken.attempt <= attempt_) {
      // A second loss without progress is left to the probe, which is paced.
      lost_ = lost_ || !std::exchange(resent_, true);
      recent_ = {0};
      patience_ = patience_min + std::min(round_trip_.value_or(0), patience_max);
    }
    return true;
  }
  void encode(Writer& out) const {
    for (const std::uint64_t number :
         {image_.place().index, acknowledged_, attempt_, attempt_acknowledged_, idle_, patience_,
          unanswered_, round_trip_ ? *round_trip_ + 1 : 0, std::uint64_t{lost_},
          std::uint64_t{resent_}}) {
      out.varint(number);
    }
    out.varint(parts_.size());
    for (const InFlight& part : parts_) {
      out.varint(part.attempt);
      out.varint(beats_ - part.sent_at);
    }
    out.varint(recent_.size());
    for (const std::size_t count : recent_) out.varint(count);
  }

 private:
  // In heartbeats.
  static constexpr std::uint64_t patience_min = 3;
  static constexpr std::uint64_t patience_max = 32;
  static constexpr std::uint64_t unanswered_max = 200;

  struct InFlight {
    SharedBytes bytes{};
    std::uint64_t attempt = 0;  ///< Of its latest transmission,
    std::uint64_t sent_at = 0;  ///< and the heartbeat of its first.
  };

  ImagePart transmit(std::size_t at) {
    InFlight& part = parts_[at];
    if (part.attempt == 0) part.sent_at = beats_;
    part.attempt = ++attempt_;
    const bool last = image_.finished() && at + 1 == parts_.size();
    return {place().index, place().position.time, acknowledged_ + at, attempt_, last, part.bytes};
  }
  void acknowledge_first(std::uint64_t attempt) {
    const InFlight& part = parts_.front();
    if (attempt <= part.attempt) {
      const std::uint64_t took = std::min(beats_ - part.sent_at, patience_max);
      round_trip_ = std::min(round_trip_.value_or(took), took);
    }
    parts_.pop_front();
    ++recent_.back();
    resent_ = false;
    idle_ = 0;
  }
  std::size_t acknowledged_lately() const {
    return std::accumulate(recent_.begin(), recent_.end(), std::size_t{0});
  }

  ImageParts image_;
  std::deque<InFlight> parts_{};    ///< Sent and not acknowledged.
  std::uint64_t acknowledged_ = 0;  ///< Parts before them.
  std::uint64_t attempt_ = 0;
  std::uint64_t attempt_acknowledged_ = 0;  ///< When the last part was.
  bool lost_ = false;                       ///< The receiver drops all parts after a lost one.
  bool resent_ = false;                     ///< Since the last progress.

  std::uint64_t beats_ = 0;
  std::deque<std::size_t> recent_{0};          ///< Parts acknowledged in each recent heartbeat.
  std::optional<std::uint64_t> round_trip_{};  ///< The shortest, in heartbeats.
  std::uint64_t idle_ = 0;                     ///< Heartbeats since progress or a probe.
  std::uint64_t patience_ = patience_min;
  std::uint64_t unanswered_ = 0;
};

/// After where those who are being sent an image will need the log, of which all after
/// `base` is there. `peers` is a map to things with an optional `transfer`.
template <class Peers>
std::optional<EntryIndex> needed_for_images(const Peers& peers, EntryIndex base) {
  std::optional<EntryIndex> needed;
  for (const auto& [id, peer] : peers) {
    if (!peer.transfer || peer.transfer->place().index < base) continue;
    needed = std::min(needed.value_or(entry_index_max), peer.transfer->place().index);
  }
  return needed;
}

/// Like needed_for_images, but also keeps the entries that a peer needs once its image has
/// arrived. Peers have a `match` index, and a flag `had_image` from their first transfer on.
template <class Peers>
std::optional<EntryIndex> needed_to_catch_up(const Peers& peers, EntryIndex base) {
  std::optional<EntryIndex> needed = needed_for_images(peers, base);
  for (const auto& [id, peer] : peers) {
    if (!peer.had_image || peer.match < base) continue;
    needed = std::min(needed.value_or(entry_index_max), peer.match);
  }
  return needed;
}

}  // namespace parley
