// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy_check/state.h"

#include <algorithm>

namespace parley::hierarchy_check {
namespace {

std::uint32_t read_small(Reader& in) {
  return static_cast<std::uint32_t>(in.varint());
}

}  // namespace

void Backlog::erase(std::uint32_t position, std::uint32_t count) {
  std::copy(values_.begin() + position + count, values_.begin() + size_,
            values_.begin() + position);
  size_ -= count;
}

void Backlog::write(Writer& out) const {
  out.varint(size_);
  for (std::uint32_t i = 0; i < size_; ++i) out.varint(values_[i]);
}

void Backlog::read(Reader& in) {
  size_ = read_small(in);
  for (std::uint32_t i = 0; i < size_; ++i) values_[i] = read_small(in);
}

void Channel::erase_announcements(std::uint32_t position, std::uint32_t count) {
  announcements.erase(position, count);
  const auto adjust = [&](std::uint32_t& counted) {
    if (counted > position) counted -= std::min(count, counted - position);
  };
  adjust(voided);
  std::ranges::for_each(learnt, adjust);
}

void insert_sorted(std::vector<Number>& numbers, Number number) {
  const auto place = std::ranges::lower_bound(numbers, number);
  if (place == numbers.end() || *place != number) numbers.insert(place, number);
}

Channel* State::channel(Number configuration) {
  const auto found = std::ranges::find(channels, configuration, &Channel::configuration);
  return found == channels.end() ? nullptr : &*found;
}

const Channel* State::channel(Number configuration) const {
  const auto found = std::ranges::find(channels, configuration, &Channel::configuration);
  return found == channels.end() ? nullptr : &*found;
}

void State::write(Writer& out) const {
  for (const Number number : {oracle, monitor, crashes, restarts, exclusions}) out.varint(number);
  out.flag(counts_fresh);
  out.varint(components.size());
  for (const Component& component : components) {
    out.varint(component.state);
    out.varint(component.given);
  }
  for (const std::vector<Number>* inputs : {&reactions, &sent}) {
    out.varint(inputs->size());
    for (const Number input : *inputs) out.varint(input);
  }
  out.varint(channels.size());
  for (const Channel& one : channels) {
    for (const Number number : {one.configuration, one.members, one.voided}) out.varint(number);
    one.announcements.write(out);
    for (std::uint32_t seat = 1; seat < one.members; ++seat) {
      out.varint(one.learnt[seat]);
      one.contributions[seat].write(out);
    }
  }
}

void State::read(Reader& in) {
  for (Number* number : {&oracle, &monitor, &crashes, &restarts, &exclusions}) {
    *number = read_small(in);
  }
  counts_fresh = in.flag();
  components.resize(in.varint());
  for (Component& component : components) {
    component.state = read_small(in);
    component.given = in.varint();
  }
  for (std::vector<Number>* inputs : {&reactions, &sent}) {
    inputs->resize(in.varint());
    for (Number& input : *inputs) input = read_small(in);
  }
  channels.assign(in.varint(), {});
  for (Channel& one : channels) {
    for (Number* number : {&one.configuration, &one.members, &one.voided}) *number = read_small(in);
    one.announcements.read(in);
    for (std::uint32_t seat = 1; seat < one.members; ++seat) {
      one.learnt[seat] = read_small(in);
      one.contributions[seat].read(in);
    }
  }
}

}  // namespace parley::hierarchy_check
