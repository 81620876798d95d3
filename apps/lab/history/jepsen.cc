// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/history/jepsen.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace parley::history::jepsen {
namespace {

Value word(const char* text) {
  return Scalar{std::string{text}};
}

/// Returns the elements of the event's value, or null if it is no list.
const std::vector<Value>* elements_of(const Event& event) {
  return event.value ? event.value->list() : nullptr;
}

bool has_pair(const Event& event) {
  const std::vector<Value>* pair = elements_of(event);
  return !event.key && pair != nullptr && pair->size() == 2 && pair->front().scalar() != nullptr;
}

bool is_micro_operation(const Value& part, const char* short_name, const char* long_name) {
  const std::vector<Value>* triple = part.list();
  return triple != nullptr && triple->size() == 3 &&
         (triple->front() == word(short_name) || triple->front() == word(long_name));
}

bool is_read(const Value& part) {
  return is_micro_operation(part, "r", "read");
}

bool is_read_or_write(const Value& part) {
  return is_read(part) || is_micro_operation(part, "w", "write");
}

/// Whether both are the same micro-operation on the same key.
bool repeats(const Value& asked, const Value& reply) {
  return is_read_or_write(reply) && is_read(asked) == is_read(reply) &&
         asked.list()->at(1) == reply.list()->at(1);
}

}  // namespace

bool has_key_in_value(const Event& invoke) {
  if (!has_pair(invoke)) return false;
  if (invoke.f == "cas") return elements_of(invoke)->back().list() != nullptr;
  return invoke.f == "read" || invoke.f == "write";
}

void extract_key(Event& event) {
  if (!has_pair(event)) return;
  std::vector<Value> pair = *elements_of(event);
  event.key = std::move(pair.front());
  event.value = std::move(pair.back());
  event.key_at = event.value_at;
}

void translate_transaction(Operation& operation) {
  const std::vector<Value>* parts = elements_of(operation.invoke);
  if (operation.invoke.f != "txn" || parts == nullptr ||
      !std::all_of(parts->begin(), parts->end(), is_read_or_write)) {
    return;
  }
  const std::vector<Value>* replies = operation.answer ? elements_of(*operation.answer) : nullptr;
  if (replies != nullptr &&
      std::equal(parts->begin(), parts->end(), replies->begin(), replies->end(), repeats)) {
    std::vector<Value> results;
    for (const Value& reply : *replies) results.push_back(reply.list()->back());
    operation.answer->value = Value{std::move(results)};
  }
  std::vector<Value> translated;
  for (const Value& part : *parts) {
    std::vector<Value> words = *part.list();
    words.front() = word(is_read(part) ? "get" : "set");
    if (is_read(part)) words.pop_back();
    translated.emplace_back(std::move(words));
  }
  operation.invoke.value = Value{std::move(translated)};
}

}  // namespace parley::history::jepsen
