// SPDX-License-Identifier: Apache-2.0
#include "apps/libraries/client/resp.h"

#include <array>
#include <charconv>
#include <cstdint>
#include <utility>

namespace parley::client {
namespace {

constexpr std::size_t reply_line_bytes_max = std::size_t{2} << 20;
constexpr std::int64_t reply_length_max = std::int64_t{512} << 20;

/// A scalar, or the header of an array.
struct ReplyItem {
  ReplyScanner::Progress progress = ReplyScanner::Progress::Complete;
  std::size_t size = 0;
  std::optional<std::string_view> text{};  ///< None for nil and for an array.
  std::optional<std::size_t> count{};      ///< Of an array.
};

ReplyItem read_item(std::string_view bytes) {
  using enum ReplyScanner::Progress;
  if (bytes.empty()) return {Incomplete};
  const char type = bytes.front();
  if (!std::string_view{"+-:$*"}.contains(type)) return {Malformed};
  const std::size_t end = bytes.find("\r\n");
  if (end == std::string_view::npos) {
    return {bytes.size() > reply_line_bytes_max ? Malformed : Incomplete};
  }
  const std::string_view line = bytes.substr(1, end - 1);
  const std::size_t after = end + 2;
  if (type == '+' || type == '-') return {Complete, after, line};
  std::int64_t number = 0;
  const auto [stop, error] = std::from_chars(line.begin(), line.end(), number);
  if (error != std::errc{} || stop != line.end()) return {Malformed};
  if (type == ':') return {Complete, after, line};
  if (number == -1) return {Complete, after};
  if (number < 0 || number > reply_length_max) return {Malformed};
  const auto length = static_cast<std::size_t>(number);
  if (type == '*') return {Complete, after, std::nullopt, length};
  if (bytes.size() < after + length + 2) return {Incomplete};
  if (bytes.substr(after + length, 2) != "\r\n") return {Malformed};
  return {Complete, after + length + 2, bytes.substr(after, length)};
}

CallStatus status_of(Verdict verdict) {
  switch (verdict) {
    case Verdict::Done:
      return CallStatus::Ok;
    case Verdict::Refused:
      return CallStatus::Refused;
    case Verdict::TryAgain:
      return CallStatus::NotApplied;
    case Verdict::WrongNode:
    case Verdict::Bad:
    case Verdict::NoId:
      return CallStatus::BadRequest;
    case Verdict::Undefined:
    case Verdict::InDoubt:
    case Verdict::Expired:
      break;
  }
  return CallStatus::Unknown;
}

}  // namespace

std::string encode_request(const std::vector<std::string_view>& words) {
  std::string out = '*' + std::to_string(words.size()) + "\r\n";
  for (const std::string_view word : words) {
    out.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
  }
  return out;
}

ReplyScanner::Progress ReplyScanner::scan(std::string_view bytes) {
  while (missing_ > 0) {
    const ReplyItem item = read_item(bytes.substr(position_));
    if (item.progress != Progress::Complete) return item.progress;
    position_ += item.size;
    missing_ += item.count.value_or(0);
    --missing_;
    if (position_ > 2 * reply_length_max) return Progress::Malformed;
  }
  return Progress::Complete;
}

Verdict verdict_of(std::string_view resp) {
  static constexpr std::array<std::pair<std::string_view, Verdict>, 15> errors{{
      {"UNKNOWN", Verdict::InDoubt},
      {"UNDEFINED", Verdict::Undefined},
      {"CLUSTERDOWN", Verdict::TryAgain},
      {"TRYAGAIN", Verdict::TryAgain},
      {"NOSPACE", Verdict::TryAgain},
      {"NOTSERVED", Verdict::WrongNode},
      {"NOAUTH", Verdict::WrongNode},
      {"WRONGPASS", Verdict::WrongNode},
      {"ERR unknown command", Verdict::WrongNode},
      {"ERR max number of clients", Verdict::TryAgain},
      {"ERR Protocol error:", Verdict::Bad},
      {"BADCALL", Verdict::Bad},
      {"IDREUSED", Verdict::Bad},
      {"NOID", Verdict::NoId},
      {"EXPIRED", Verdict::Expired},
  }};
  if (!resp.starts_with('-')) return Verdict::Done;
  resp.remove_prefix(1);
  for (const auto& [words, verdict] : errors) {
    if (resp.starts_with(words) && resp.find_first_of(" \r", words.size()) == words.size()) {
      return verdict;
    }
  }
  return Verdict::Refused;
}

CallReply reply_of(std::string resp) {
  CallReply reply{.status = status_of(verdict_of(resp))};
  const ReplyItem first = read_item(resp);
  const std::string_view text = first.text.value_or("");
  if (!reply.ok()) {
    constexpr std::string_view refused = "REFUSED ";
    reply.error = text.substr(text.starts_with(refused) ? refused.size() : 0);
  } else if (first.text && resp != "+OK\r\n") {
    reply.value = text;
    reply.has_value = true;
  }
  for (std::size_t at = first.size; at < resp.size();) {
    const ReplyItem item = read_item(std::string_view{resp}.substr(at));
    if (!item.count) reply.elements.emplace_back(item.text);
    at += item.size;
  }
  reply.resp = std::move(resp);
  return reply;
}

}  // namespace parley::client
