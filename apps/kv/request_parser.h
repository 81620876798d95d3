// SPDX-License-Identifier: Apache-2.0
//
// Requests of the Redis protocol out of a stream of bytes: arrays of bulk
// strings, and inline commands. Pure; bounded by the limits whatever arrives.
// The first malformed byte ends the stream: fault() then says what was wrong.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/service/command_values.h"
#include "core/base/bytes.h"

namespace parley::resp {

struct RequestLimits {
  std::size_t bulk_max = std::size_t{1} << 20;     ///< Bytes of one word.
  std::size_t request_max = std::size_t{2} << 20;  ///< Bytes of all words of a request.
  std::size_t words_max = 1'048'576 - 8;  ///< A method has a few words of the port's as well.
  bool joins_quoted = false;              ///< An inline word may go on after a closing quote.
};

class RequestParser {
 public:
  static constexpr std::size_t inline_max = std::size_t{64} << 10;  ///< Bytes of an inline line.

  explicit RequestParser(const RequestLimits& limits) : limits_(limits) {}

  /// Effect: other limits hold from the next word on.
  void set_limits(const RequestLimits& limits) { limits_ = limits; }
  void receive(ByteView bytes);
  /// The next whole request, whose words point into the parser until its next call. Empty: more
  /// bytes are needed, or there is a fault.
  WordViews next();
  /// The bytes that the word being read still lacks; 0 between words.
  std::size_t missing() const;

  /// What is malformed, "Protocol error: ..."; empty while all is well.
  const std::string& fault() const { return fault_; }
  /// Bytes received and not taken yet.
  std::size_t buffered() const { return buffer_.size() - at_; }
  /// The same, with the words of the request that is being read.
  std::size_t held() const {
    return words_left_ == 0 ? buffered() : buffer_.size() - start_ + places_.size() * sizeof(Place);
  }
  /// Frees what the requests so far took, which ends the life of their words.
  void drop_taken();

 private:
  /// Where a word is, counted from the start of its request.
  struct Place {
    std::size_t offset;
    std::size_t size;
  };

  bool read_count();
  bool read_word();
  bool read_inline();
  bool split_inline(std::string_view line);
  bool add_word(std::size_t at, std::size_t size);
  std::optional<std::int64_t> read_number(const char* what);
  void fail(std::string what);

  RequestLimits limits_;
  std::string buffer_;
  std::size_t at_ = 0;
  std::size_t start_ = 0;    ///< Of the request that is being read.
  std::size_t scanned_ = 0;  ///< No line end before here, counted from at_.
  std::vector<Place> places_;
  std::vector<std::string_view> words_;
  std::size_t words_left_ = 0;
  std::size_t words_bytes_ = 0;
  std::optional<std::size_t> word_size_;  ///< Of the bulk string being read.
  std::string fault_;
};

}  // namespace parley::resp
