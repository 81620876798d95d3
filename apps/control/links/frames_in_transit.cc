// SPDX-License-Identifier: Apache-2.0
#include "apps/control/links/frames_in_transit.h"

#include <algorithm>

#include "core/base/codec.h"

namespace parley {
namespace {

/// What precedes and what follows the publication id in a body (frame.h).
std::pair<std::string_view, std::string_view> around_id(const SharedBytes& body) {
  constexpr std::size_t issuer_offset = 7;
  const std::string_view text = text_of(body);
  Reader in{body.view().subspan(std::min(issuer_offset, body.size()))};
  in.varint();
  const std::string_view head = text.substr(0, text.size() - in.remaining());
  in.varint();
  if (!in.ok()) return {text, {}};
  return {head, text.substr(text.size() - in.remaining())};
}

}  // namespace

/// Statements differ in their indexes, so the middle of a long one need not be read.
std::size_t FramesInTransit::SameStatement::operator()(const SharedBytes& body) const {
  const std::string_view text = around_id(body).second;
  const std::size_t end_size = std::min<std::size_t>(text.size(), 96);
  const std::hash<std::string_view> hash;
  return hash(text.substr(0, end_size)) + 31 * hash(text.substr(text.size() - end_size));
}

bool FramesInTransit::SameStatement::operator()(const SharedBytes& one,
                                                const SharedBytes& other) const {
  return one.view().data() == other.view().data() || around_id(one) == around_id(other);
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
  return copies_size_ + frame.body.size() > copies_size_max && counts_.contains(frame.body);
}

void FramesInTransit::add(const Frame& frame, std::uint64_t end) {
  const bool is_copy = ++counts_[frame.body] > 1;
  entries_.push_back({frame.body, end, is_copy});
  size_ += frame.body.size();
  if (is_copy) copies_size_ += frame.body.size();
}

}  // namespace parley
