// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/history/dialect.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <vector>

namespace parley::history {
namespace {

std::vector<std::string_view> split(std::string_view line) {
  std::vector<std::string_view> words;
  while (!line.empty()) {
    const std::size_t end = std::min(line.find(' '), line.size());
    if (end > 0) words.push_back(line.substr(0, end));
    line.remove_prefix(std::min(end + 1, line.size()));
  }
  return words;
}

/// What looks like an integer is one, for a counter is read as text.
Scalar scalar_of(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool whole = error == std::errc{} && end == text.data() + text.size();
  if (whole && std::to_string(number) == text) return number;
  return std::string{text};
}

Event operation(std::string f, std::string_view key, std::optional<Value> value = std::nullopt) {
  Event event;
  event.f = std::move(f);
  event.key = Value{Scalar{std::string{key}}};
  event.value = std::move(value);
  return event;
}

Value list_of(std::vector<Value> values) {
  return Value{std::move(values)};
}
Value text(std::string_view word) {
  return Value{Scalar{std::string{word}}};
}

// kv: replies as redis-cli prints them.

constexpr std::string_view kv_methods[] = {"set x {n}", "get x", "incr n",
                                           "get x",     "get n", "set x {n}"};

std::optional<Event> asked_kv(std::string_view method) {
  const std::vector<std::string_view> words = split(method);
  const std::string_view verb = words.empty() ? std::string_view{} : words.front();
  if (words.size() == 2 && (verb == "get" || verb == "del" || verb == "incr")) {
    return operation(std::string{verb}, words[1]);
  }
  if (words.size() == 3 && verb == "set") return operation("set", words[1], scalar_of(words[2]));
  if (words.size() != 4 || verb != "cas") return std::nullopt;
  return operation("cas", words[1],
                   list_of({Value{scalar_of(words[2])}, Value{scalar_of(words[3])}}));
}

std::optional<Value> told_kv(const Event& asked, std::string_view described) {
  constexpr std::string_view integer = "(integer) ";
  if (asked.f == "set") return std::nullopt;
  if (described == "(nil)") return Value{};
  if (described.starts_with(integer)) {
    const Scalar number = scalar_of(described.substr(integer.size()));
    if (asked.f == "incr") return Value{number};
    return Value{Scalar{number == Scalar{std::int64_t{1}}}};
  }
  const bool quoted = described.size() >= 2 && described.front() == '"';
  if (quoted) described = described.substr(1, described.size() - 2);
  return Value{scalar_of(described)};
}

// The variants of kv use collections and scripts as registers, counters and queues. Only the
// listed methods are known, because the meaning of a script cannot be read from its words.

struct KnownMethod {
  std::string_view method;
  std::string_view f;
  std::string_view key;
};

constexpr KnownMethod collection_methods[] = {
    {"hset hash field {n}", "set", "field"},
    {"hget hash field", "get", "field"},
    {"zincrby scores 1 member", "incr", "score"},
    {"zscore scores member", "get", "score"},
    {R"lua(eval "redis.call('del', 'set') redis.call('sadd', 'set', ARGV[1])" 0 {n})lua", "set",
     "set"},
    {"srandmember set", "get", "set"},
    // The script keeps one counter in a string and in the length of a list.
    {R"lua(eval "local n = redis.call('llen', 'list') + 1 redis.call('set', 'count', n) )lua"
     R"lua(redis.call('rpush', 'list', math.random(99)) return n" 0)lua",
     "incr", "count"},
    {"get count", "get", "count"},
    {R"lua(eval_ro "local n = redis.call('llen', 'list') return n > 0 and n" 0)lua", "get",
     "count"},
};

constexpr KnownMethod queue_of_kv_methods[] = {
    {"rpush list {n}", "enqueue", "list"},
    {R"lua(eval "return redis.call('rpush', 'list', ARGV[1])" 0 {n})lua", "enqueue", "list"},
    {"blpop empty list 0", "dequeue", "list"},
    {"blmove list taken left right 0", "dequeue", "list"},
    {R"lua(eval "local first = redis.call('lindex', 'list', 0) )lua"
     R"lua(redis.call('ltrim', 'list', 1, -1) return first" 0)lua",
     "dequeue", "list"},
    {"xadd stream * job {n}", "enqueue", "stream"},
    {R"lua(eval "redis.pcall('xgroup', 'create', 'stream', 'g', 0, 'mkstream') return )lua"
     R"lua(redis.call('xreadgroup', 'group', 'g', 'c', 'count', 1, )lua"
     R"lua('streams', 'stream', '>')" 0)lua",
     "dequeue", "stream"},
};

template <const auto& known>
constexpr auto words_of = [] {
  std::array<std::string_view, std::size(known)> words;
  std::ranges::transform(known, words.begin(), &KnownMethod::method);
  return words;
}();

template <const auto& known>
std::optional<Event> asked_known(std::string_view method) {
  for (const KnownMethod& one : known) {
    const std::size_t value_at = one.method.find("{n}");
    if (value_at == std::string_view::npos) {
      if (method == one.method) return operation(std::string{one.f}, one.key);
    } else if (method.starts_with(one.method.substr(0, value_at))) {
      return operation(std::string{one.f}, one.key, scalar_of(method.substr(value_at)));
    }
  }
  return std::nullopt;
}

/// The value is the last word of the reply. No history explains an error in its place.
std::optional<Value> told_last_word(const Event& asked, std::string_view described) {
  if (asked.f == "set" || asked.f == "enqueue") return std::nullopt;
  if (described == "(nil)") return Value{};
  if (described.starts_with("(error)")) return text(described);
  if (described.ends_with('"')) described.remove_suffix(1);
  return Value{scalar_of(described.substr(described.find_last_of(" \"") + 1))};
}

bool is_unknown_command(std::string_view described) {
  return described.starts_with("(error) ERR unknown command");
}

// register: written once, so that a put is a swap of nothing for its value, and is
// told what is there.

constexpr std::string_view register_name = "register";
constexpr std::string_view register_methods[] = {"put v{n}", "get", "get"};

std::optional<Event> asked_register(std::string_view method) {
  constexpr std::string_view put = "put ";
  if (method == "get") return operation("get", register_name);
  if (!method.starts_with(put)) return std::nullopt;
  const Value pair = list_of({Value{}, text(method.substr(put.size()))});
  return operation("txn", register_name,
                   list_of({list_of({text("cas"), text(register_name), pair}),
                            list_of({text("get"), text(register_name)})}));
}

std::optional<Value> told_register(const Event& asked, std::string_view described) {
  const Value found = described == "(unwritten)" ? Value{} : text(described);
  if (asked.f == "get") return found;
  const Value& pair = asked.value->list()->front().list()->back();
  return list_of({Value{Scalar{pair.list()->back() == found}}, found});
}

// queue.

constexpr std::string_view queue_methods[] = {"push v{n}", "push v{n}", "pop"};

std::optional<Event> asked_queue(std::string_view method) {
  constexpr std::string_view push = "push ";
  if (method == "pop") return operation("dequeue", "queue");
  if (!method.starts_with(push)) return std::nullopt;
  return operation("enqueue", "queue", text(method.substr(push.size())));
}

std::optional<Value> told_queue(const Event& asked, std::string_view described) {
  if (asked.f != "dequeue") return std::nullopt;
  return described == "(empty)" ? Value{} : text(described);
}

constexpr Dialect dialects[] = {
    {"kv", Model::KeyValue, kv_methods, asked_kv, told_kv},
    {"kv", Model::KeyValue, words_of<collection_methods>, asked_known<collection_methods>,
     told_last_word, "collections", is_unknown_command},
    {"kv", Model::Queue, words_of<queue_of_kv_methods>, asked_known<queue_of_kv_methods>,
     told_last_word, "queues", is_unknown_command},
    {"register", Model::KeyValue, register_methods, asked_register, told_register},
    {"queue", Model::Queue, queue_methods, asked_queue, told_queue},
};

}  // namespace

const Dialect* dialect_of(std::string_view object_type, std::string_view variant) {
  const auto* const found =
      std::find_if(std::begin(dialects), std::end(dialects), [&](const Dialect& dialect) {
        return dialect.type == object_type && dialect.variant == variant;
      });
  return found == std::end(dialects) ? nullptr : found;
}

}  // namespace parley::history
