// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/expiry_options.h"

namespace parley::kv {

std::optional<CommandReply> ExpiryCondition::parse(Words words) {
  for (const std::string_view word : words) {
    bool* const set = is_word(word, "nx")   ? &nx
                      : is_word(word, "xx") ? &xx
                      : is_word(word, "gt") ? &gt
                      : is_word(word, "lt") ? &lt
                                            : nullptr;
    if (set == nullptr) return error("Unsupported option " + std::string{word});
    *set = true;
  }
  if (nx && (xx || gt || lt))
    return error("NX and XX, GT or LT options at the same time are not compatible");
  if (gt && lt) return error("GT and LT options at the same time are not compatible");
  return std::nullopt;
}

bool ExpiryCondition::allows(std::int64_t old_deadline, std::int64_t deadline) const {
  if (old_deadline == no_deadline ? xx : nx) return false;
  return (!gt || deadline > old_deadline) && (!lt || deadline < old_deadline);
}

std::size_t ExpiryOption::take(Words words, std::string_view untimed) {
  if (!name.empty() && !is_word(words[0], name)) return 0;
  if (is_word(words[0], untimed)) {
    name = untimed;
    return 1;
  }
  for (const std::string_view option : {"ex", "px", "exat", "pxat"}) {
    if (!is_word(words[0], option) || words.size() < 2) continue;
    name = option;
    time = words[1];
    return 2;
  }
  return 0;
}

std::optional<CommandReply> ExpiryOption::resolve(const Call& call, std::int64_t& deadline_ms,
                                                  bool accepts_zero) const {
  if (!time) return std::nullopt;
  const std::optional<std::int64_t> number = parse_integer(*time);
  if (!number) return not_an_integer();
  const std::int64_t unit_ms = name.starts_with('p') ? 1 : 1000;
  const std::int64_t base_ms = name.ends_with("at") ? 0 : call.keys.now_ms();
  const std::optional<std::int64_t> deadline =
      accepts_zero && *number == 0 ? base_ms : deadline_of(*number, unit_ms, base_ms);
  if (!deadline) return invalid_expire_time(call.name);
  deadline_ms = *deadline;
  return std::nullopt;
}

}  // namespace parley::kv
