// SPDX-License-Identifier: Apache-2.0
//
// A SUBSCRIBE that waits for a linearizable read of the store's revision. This node's replica may
// lag, so a message that it applies now may have been acknowledged before the client subscribed.
//
// The subscription exists from the start, so that it misses no later message. Its confirmation and
// its messages are kept here until the revision tells which of them are older. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "apps/kv/subscriptions.h"

namespace parley::resp {

class PendingSubscription {
 public:
  PendingSubscription(Subscriptions::Kind kind, std::vector<std::string> added,
                      std::string confirmation)
      : kind_(kind), added_(std::move(added)), confirmation_(std::move(confirmation)) {}

  Subscriptions::Kind kind() const { return kind_; }
  /// The channels or patterns that the client did not have before.
  const std::vector<std::string>& added() const { return added_; }
  const std::string& confirmation() const { return confirmation_; }
  std::size_t bytes() const { return bytes_; }

  /// `text` is the encoded message. Those of earlier subscriptions are kept too, for their order.
  void keep(const Subscriptions::Delivery& delivery, std::string text) {
    bytes_ += sizeof(Kept) + text.size();
    kept_.push_back({delivery.is_unsettled ? delivery.message->revision : 0, std::move(text)});
  }

  /// Appends the messages that are due if the new subscriptions began at that revision.
  void release(std::uint64_t revision, std::string& out) const {
    for (const Kept& message : kept_) {
      if (message.revision == 0 || message.revision > revision) out += message.text;
    }
  }

 private:
  struct Kept {
    std::uint64_t revision;  ///< 0: it is due in any case.
    std::string text;
  };

  Subscriptions::Kind kind_;
  std::vector<std::string> added_;
  std::string confirmation_;
  std::vector<Kept> kept_;
  std::size_t bytes_ = confirmation_.size();
};

}  // namespace parley::resp
