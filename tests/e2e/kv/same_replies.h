// SPDX-License-Identifier: Apache-2.0
//
// Decides whether two servers gave the same reply. Most replies must be equal byte for byte. The
// exceptions depend on the order of a hash table, on chance, on a clock or on the server's name.
#pragma once

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstdlib>
#include <string>
#include <vector>

#include "tests/e2e/kv/redis_server.h"

namespace parley::e2e {

using Request = std::vector<std::string>;

/// Parley has the error texts and number formats of Redis 7.0, which newer servers have changed.
enum class Peer { Redis7, Redis8, Valkey9 };

inline std::string lowered(std::string text) {
  for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return text;
}

inline bool is_one_of(const std::string& name, std::string_view names) {
  return names.contains(' ' + lowered(name) + ' ');
}

inline constexpr std::string_view unordered_commands =
    " keys hkeys hvals hgetall smembers sinter sunion sdiff spop scan sscan hscan zscan ";
inline constexpr std::string_view random_commands =
    " randomkey hrandfield srandmember zrandmember ";
inline constexpr std::string_view timed_commands = " ttl pttl expiretime pexpiretime ";

inline bool has_exact_reply(const std::string& name) {
  return !is_one_of(name, unordered_commands) && !is_one_of(name, random_commands) &&
         !is_one_of(name, timed_commands) && !is_one_of(name, " xinfo xpending ");
}

/// A reply, split into its first line and the encoded replies inside it.
struct SplitReply {
  explicit SplitReply(std::string_view reply) : head(reply) {
    if (reply.empty() || !std::string_view{"*~%"}.contains(reply[0])) return;
    head = reply.substr(0, reply.find("\r\n") + 2);
    for (std::size_t at = head.size(); at < reply.size(); at += items.back().size()) {
      items.emplace_back(reply.substr(at, reply_end(reply, at).value_or(reply.size()) - at));
    }
  }
  std::string joined() const {
    std::string text = head;
    for (const std::string& item : items) text += item;
    return text;
  }

  std::string head;
  std::vector<std::string> items;
};

inline std::string sorted_reply(std::string_view reply, bool has_pairs) {
  SplitReply split{reply};
  for (std::size_t i = 0; has_pairs && i + 1 < split.items.size(); i += 2) {
    split.items[i] += std::exchange(split.items[i + 1], {});
  }
  std::ranges::sort(split.items);
  return split.joined();
}

/// Keeps the types and the lengths of arrays.
inline std::string shape_of(std::string_view reply) {
  SplitReply split{reply};
  if (reply.starts_with("+$") || reply.starts_with("+,"))
    return std::string{reply.substr(1, 1)};  // From without_wording.
  if (split.items.empty() && !reply.starts_with("$-1")) return std::string{reply.substr(0, 1)};
  for (std::string& item : split.items) item = shape_of(item);
  return split.joined();
}

inline bool names_group_count(std::string_view field) {
  return field == "$3\r\nlag\r\n" || field == "$12\r\nentries-read\r\n";
}

/// The counts of consumer groups are compared with Redis 8. Redis 7.0 counts trimmed entries.
inline std::string group_counts(std::string_view reply) {
  const SplitReply split{reply};
  std::string counts;
  for (std::size_t i = 0; i < split.items.size(); ++i) {
    const bool is_count = i > 0 && names_group_count(split.items[i - 1]);
    counts += is_count ? split.items[i] : group_counts(split.items[i]);
  }
  return counts;
}

inline std::string without_group_counts(std::string_view reply) {
  SplitReply split{reply};
  for (std::size_t i = 0; i < split.items.size(); ++i) {
    const bool is_count = i > 0 && names_group_count(split.items[i - 1]);
    split.items[i] = is_count ? "+\r\n" : without_group_counts(split.items[i]);
  }
  return split.joined();
}

/// Blanks the values of fields that hold an idle time or describe Redis's radix tree.
inline std::string without_volatile_fields(std::string_view reply) {
  SplitReply split{reply};
  for (std::size_t i = 0; i < split.items.size(); ++i) {
    const bool is_volatile = i > 0 && (split.items[i - 1] == "$4\r\nidle\r\n" ||
                                       split.items[i - 1].find("\nradix-tree-") < 5);
    split.items[i] =
        is_volatile ? shape_of(split.items[i]) : without_volatile_fields(split.items[i]);
  }
  return split.joined();
}

inline std::string canonical_reply(const Request& request, std::string_view reply) {
  const std::string name = lowered(request[0]);
  if (reply.starts_with('-')) return std::string{reply};
  if (name == "hello") return std::string{reply.substr(0, 1)};
  if (name == "xinfo") return without_volatile_fields(reply);
  if (is_one_of(name, random_commands)) return shape_of(reply);
  SplitReply split{reply};
  if (name.ends_with("scan") && split.items.size() == 2) {
    split.items[1] = sorted_reply(
        split.items[1], (name == "hscan" || name == "zscan") && request.back() != "NOVALUES");
  } else if (is_one_of(name, unordered_commands)) {
    return sorted_reply(reply, name == "hgetall");
  } else if (name == "xpending" && request.size() > 3) {
    for (std::string& item : split.items) {
      SplitReply entry{item};
      if (entry.items.size() == 4) entry.items[2] = shape_of(entry.items[2]);  // The idle time.
      item = entry.joined();
    }
  }
  return split.joined();
}

/// Drops the text of errors, and prints each fraction in its shortest form.
inline std::string without_wording(std::string_view reply) {
  if (reply.starts_with('-')) return "-\r\n";
  SplitReply split{reply};
  for (std::string& item : split.items) item = without_wording(item);
  if (!reply.starts_with(',') && !reply.starts_with('$')) return split.joined();
  const std::string_view text = reply.substr(reply[0] == ',' ? 1 : reply.find('\n') + 1);
  double number = 0;
  const auto [end, failure] = std::from_chars(text.begin(), text.end(), number);
  if (failure != std::errc{} || text.end() - end != 2 ||
      (text.find_first_of(".e") == std::string_view::npos && std::abs(number) < 1e19))
    return split.joined();
  std::array<char, 32> digits{};
  return std::string{'+', reply[0]}
      .append(digits.data(), std::to_chars(digits.begin(), digits.end(), number).ptr)
      .append("\r\n");
}

/// Compares the replies of one connection, in order, so that it knows the commands of an EXEC.
class ReplyComparison {
 public:
  explicit ReplyComparison(Peer peer) : peer_(peer) {}

  bool agree(const Request& request, const std::string& theirs, const std::string& ours) {
    if (theirs == "+QUEUED\r\n") queued_.push_back(request);
    if (!is_one_of(request[0], " exec discard ")) return agree_alone(request, theirs, ours);
    const std::vector<Request> queued = std::exchange(queued_, {});
    const SplitReply one{theirs};
    const SplitReply other{ours};
    if (one.head != other.head) return agree_alone(request, theirs, ours);
    for (std::size_t i = 0; i < one.items.size(); ++i) {
      if (!agree_alone(queued.at(i), one.items[i], other.items.at(i))) return false;
    }
    return true;
  }

 private:
  bool agree_alone(const Request& request, const std::string& theirs,
                   const std::string& ours) const {
    const bool is_xinfo = is_one_of(request[0], " xinfo ");
    if (is_xinfo && peer_ == Peer::Redis7) {
      return agree_exactly(request, without_group_counts(theirs), without_group_counts(ours));
    }
    if (is_xinfo && peer_ == Peer::Redis8) return group_counts(theirs) == group_counts(ours);
    if (peer_ == Peer::Redis7) return agree_exactly(request, theirs, ours);
    // Valkey counts the lag of groups differently.
    return is_xinfo || agree_exactly(request, without_wording(theirs), without_wording(ours));
  }

  static bool agree_exactly(const Request& request, const std::string& theirs,
                            const std::string& ours) {
    if (canonical_reply(request, theirs) == canonical_reply(request, ours)) return true;
    if (!is_one_of(request[0], timed_commands) || theirs[0] != ':' || ours[0] != ':') return false;
    // The servers read their clocks at different moments. The TTLs in use are further apart.
    const long long one = std::strtoll(theirs.c_str() + 1, nullptr, 10);
    const long long other = std::strtoll(ours.c_str() + 1, nullptr, 10);
    const long long tolerance = lowered(request[0])[0] == 'p' ? 100'000 : 100;
    return one > 0 && other > 0 && std::abs(one - other) < tolerance;
  }

  Peer peer_;
  std::vector<Request> queued_;
};

}  // namespace parley::e2e
