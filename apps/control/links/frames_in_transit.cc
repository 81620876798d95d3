// SPDX-License-Identifier: Apache-2.0
#include "apps/control/links/frames_in_transit.h"

#include <algorithm>

#include "core/base/codec.h"

namespace parley {
namespace {

constexpr std::size_t type_offset = 4;
constexpr std::size_t issuer_offset = 7;
constexpr std::size_t large_send_size = std::size_t{16} << 10;

/// A body around its publication id (frame.h), which is 0 for a Send.
struct SplitBody {
  std::string_view head;
  std::uint64_t publication = 0;
  std::string_view rest{};
};

SplitBody split_at_id(const SharedBytes& body) {
  const std::string_view text = text_of(body);
  Reader in{body.view().subspan(std::min(issuer_offset, body.size()))};
  in.varint();
  const std::string_view head = text.substr(0, text.size() - in.remaining());
  const std::uint64_t publication = in.varint();
  if (!in.ok()) return {text};
  return {head, publication, text.substr(text.size() - in.remaining())};
}

/// A published statement says the same however often it arrives. Equal Sends may each have a
/// meaning, so only a large one is taken for a retransmission. A bundle may hold Sends.
bool may_be_copy(const SharedBytes& body) {
  return body.size() >= large_send_size ||
         (split_at_id(body).publication != 0 &&
          Reader{body.view().subspan(type_offset)}.u16() != type_bundle.value);
}

}  // namespace

/// Statements differ in their indexes, so the middle of a long one need not be read.
std::size_t FramesInTransit::SameStatement::operator()(const SharedBytes& body) const {
  const std::string_view text = split_at_id(body).rest;
  const std::size_t end_size = std::min<std::size_t>(text.size(), 96);
  const std::hash<std::string_view> hash;
  return hash(text.substr(0, end_size)) + 31 * hash(text.substr(text.size() - end_size));
}

bool FramesInTransit::SameStatement::operator()(const SharedBytes& one,
                                                const SharedBytes& other) const {
  if (one.view().data() == other.view().data()) return true;
  const SplitBody first = split_at_id(one);
  const SplitBody second = split_at_id(other);
  return first.head == second.head && first.rest == second.rest;
}

void FramesInTransit::advance(std::uint64_t position) {
  for (; !entries_.empty() && entries_.front().end <= position; entries_.pop_front()) {
    const Entry& entry = entries_.front();
    size_ -= entry.body.size();
    if (entry.is_copy) copies_size_ -= entry.body.size();
    if (const auto count = counts_.find(entry.body); --count->second == 0) counts_.erase(count);
  }
}

bool FramesInTransit::is_needless(const Frame& frame) const {
  return copies_size_ + frame.body.size() > copies_size_max && may_be_copy(frame.body) &&
         counts_.contains(frame.body);
}

void FramesInTransit::add(const Frame& frame, std::uint64_t end) {
  if (!may_be_copy(frame.body)) return;
  const bool is_copy = ++counts_[frame.body] > 1;
  entries_.push_back({frame.body, end, is_copy});
  size_ += frame.body.size();
  if (is_copy) copies_size_ += frame.body.size();
}

}  // namespace parley
