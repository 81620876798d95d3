// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/transaction.h"

#include "apps/service/command_envelopes.h"

namespace parley::resp {

bool Transaction::queue(Words words, bool own, Words query, std::uint32_t database) {
  if (!own && !names_senders_) drop_sender(words);
  // A query keeps its sender, which is the only record of its user. The sender is not counted,
  // because it takes the place of the client's words, which the method does not contain.
  std::vector<std::string_view> counted{query.begin(), query.end()};
  drop_sender(counted);
  std::size_t size = size_of(words);
  for (const std::string_view word : counted) size += word.size() + sizeof(std::string);
  // In the method a command also has its count, and outside database 0 PARLEY.DB and a number.
  const std::size_t words_count =
      words_count_ + words.size() + counted.size() + (database == 0 ? 1 : 3);
  if (words_count <= words_max && takes(size)) {
    words_count_ = words_count;
    items_.push_back({std::move(words), own, std::move(query)});
    return true;
  }
  if (!names_senders_) return false;
  drop_senders();
  return queue(std::move(words), own, std::move(query), database);
}

void Transaction::drop_senders() {
  names_senders_ = false;
  for (Item& item : items_) {
    if (item.own) continue;
    bytes_ -= size_of(item.words);
    words_count_ -= item.words.size();
    drop_sender(item.words);
    bytes_ += size_of(item.words);
    words_count_ += item.words.size();
  }
}

}  // namespace parley::resp
