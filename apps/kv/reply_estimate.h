// SPDX-License-Identifier: Apache-2.0
//
// The space to reserve for the replies of a command, a transaction or a batch, from the classes of
// its commands (apps/service/reply_size.h). Only the estimate of scalar replies is an upper bound.
// The object refuses other replies if they are much larger, and the port then repeats the call.
#pragma once

#include <algorithm>

#include "apps/service/data_commands.h"

namespace parley::resp {

class ReplyEstimate {
 public:
  /// `info` is null if the object does not list the command.
  template <class WordRange>
  static ReplyEstimate of(const CommandInfo* info, const WordRange& words) {
    ReplyClass reply = info == nullptr ? ReplyClass::Any : info->reply;
    if (reply == ReplyClass::ScalarWithoutOptions && words.size() > 3 &&
        std::none_of(words.begin() + 3, words.end(),
                     [](std::string_view option) { return equal_words(option, "GET"); })) {
      reply = ReplyClass::Scalar;
    }
    ReplyEstimate estimate;
    estimate.largest_ = static_cast<std::uint32_t>(reply_reservation(reply, words.size()));
    estimate.sum_ = estimate.largest_;
    return estimate;
  }

  void add(const ReplyEstimate& other) {
    sum_ = std::min<std::uint32_t>(sum_ + other.sum_, call_reply_bytes_max);
    largest_ = std::max(largest_, other.largest_);
  }

  bool is_scalar() const { return largest_ <= scalar_reply_bytes; }
  /// If each command is a call of its own.
  std::size_t separate_bytes() const { return sum_; }
  /// If the commands are one call.
  std::size_t bytes() const {
    return is_scalar() ? sum_ : std::min<std::size_t>(sum_, batch_reply_bytes + largest_);
  }

 private:
  std::uint32_t sum_ = 0;
  std::uint32_t largest_ = 0;
};

}  // namespace parley::resp
