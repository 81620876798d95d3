// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/forgetting.h"

#include <algorithm>

namespace parley::mommie::check {

Value::List forget_bounds(const Record& record, const PrincipalSet& issuers, const Value::List& key,
                          bool durable) {
  Value::List bound = key;
  bound.push_back(Value::boolean(durable));
  if (record.key.front() != nowhere) return {Value{std::move(bound)}};
  bound.insert(bound.begin(), Value{});
  Value::List bounds;
  issuers.for_each([&](PrincipalId issuer) {
    bound.front() = Value::principal(issuer);
    bounds.emplace_back(bound);
  });
  return bounds;
}

bool is_forgotten(const Record& record, const Value& bounds, PrincipalId issuer,
                  const Value& fields) {
  const auto part = [&](std::size_t i) {
    return record.key[i] == nowhere ? Value::principal(issuer) : fields.list()[record.key[i]];
  };
  return std::ranges::any_of(bounds.list(), [&](const Value& bound) {
    const std::size_t last = record.key.size() - 1;
    for (std::size_t i = 0; i < last; ++i) {
      if (part(i) != bound.list()[i]) return false;
    }
    return part(last).number() < bound.list()[last].number();
  });
}

Value::List still_known(const Record& record, const Value& bounds, const Value& known) {
  Value::List kept = known.list();
  std::erase_if(kept, [&](const Value& statement) {
    return std::ranges::none_of(known.list(), [&](const Value& other) {
      const Value::List& parts = other.list();
      return parts[0] == statement.list()[0] &&
             !is_forgotten(record, bounds, parts[2].as_principal(), parts[0]);
    });
  });
  return kept;
}

Value::List durable_bounds(const Value& bounds) {
  Value::List kept = bounds.list();
  std::erase_if(kept, [](const Value& bound) { return !bound.list().back().truth(); });
  return kept;
}

}  // namespace parley::mommie::check
