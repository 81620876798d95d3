// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/write_stream.h"

#include "apps/service/data_commands.h"

namespace parley::migration {
namespace {

/// A server replicates an approximate trim as the exact one that it has made. It leaves the LIMIT
/// in, which replicas ignore and which is an error from a client.
void drop_trim_limit(Words& words) {
  if (words[0] != "xadd" && words[0] != "xtrim") return;
  for (std::ptrdiff_t at = 2; at + 1 < std::ssize(words); ++at) {
    const auto word = words.begin() + at;
    const std::string option = resp::lower_case(*word);
    if (option == "limit") {
      words.erase(word, word + 2);
      --at;
    } else if (option == "maxlen" || option == "minid") {
      at += word[1] == "=" || word[1] == "~" ? 2 : 1;
    } else if (option.find_first_of("0123456789*") == 0) {
      return;  // The fields follow the ID.
    }
  }
}

}  // namespace

Words RedisWrite::addressed() const {
  Words all;
  if (database != 0) all = {"PARLEY.DB", std::to_string(database)};
  all.insert(all.end(), words.begin(), words.end());
  return all;
}

/// The limits are those of Redis, so that the object refuses what is too large, and names its key.
WriteStream::WriteStream(std::int64_t database)
    : parser_({.bulk_max = std::size_t{512} << 20, .request_max = std::size_t{1} << 30}),
      database_(database) {}

void WriteStream::receive(ByteView bytes) {
  parser_.drop_taken();
  parser_.receive(bytes);
  received_ += bytes.size();
}

std::vector<RedisWrite> WriteStream::next() {
  for (resp::WordViews words = parser_.next(); !words.empty(); words = parser_.next()) {
    const std::string name = resp::lower_case(words.front());
    const bool is_annotation = name.starts_with('#');
    if (name == "select" && words.size() == 2) {
      database_ = leading_number(words[1]);
    } else if (name == "multi" || name == "exec") {
      is_in_transaction_ = name == "multi";
    } else if (!is_annotation && name != "ping" && name != "replconf" && name != "publish" &&
               name != "spublish") {
      writes_.push_back({database_, {words.begin(), words.end()}});
      writes_.back().words.front() = name;
      drop_trim_limit(writes_.back().words);
    }
    if (is_in_transaction_) continue;
    consumed_ = received_ - parser_.buffered();
    if (!writes_.empty()) return std::exchange(writes_, {});
  }
  return {};
}

}  // namespace parley::migration
