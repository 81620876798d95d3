// SPDX-License-Identifier: Apache-2.0
//
// Stands in for the object of a Byzantine backend. It records the calls that a replica executes
// and, like the real runner, ignores a call that it has executed before.
#pragma once

#include <algorithm>
#include <vector>

#include "core/api/component.h"
#include "core/base/codec.h"

namespace parley::steering {

class CallLog final : public Component {
 public:
  struct Entry {
    std::uint64_t slot = 0;
    std::uint64_t client = 0;
    std::uint64_t id = 0;
    SharedBytes arguments{};  ///< All that `execute` was given.
  };

  const std::vector<Entry>& entries() const { return entries_; }

  /// The result of a call is its position.
  Bytes call(std::string_view function, ByteView arguments) override {
    if (function != "execute") return {};
    Reader in{arguments};
    const Entry entry{in.varint(), in.varint(), in.varint(), SharedBytes{arguments}};
    const bool is_new = std::ranges::none_of(entries_, [&](const Entry& earlier) {
      return earlier.client == entry.client && earlier.id == entry.id;
    });
    if (is_new) entries_.push_back(entry);
    Bytes result;
    Writer{result}.text(is_new ? std::to_string(entries_.size()) : "");
    return result;
  }
  void upcall(std::string_view /*name*/, ByteView /*value*/, ProgramInputs& /*inputs*/) override {}

 private:
  std::vector<Entry> entries_;
};

}  // namespace parley::steering
