// SPDX-License-Identifier: Apache-2.0
//
// What MULTI and WATCH have gathered on one connection until EXEC or DISCARD.
// Pure and bounded.
#pragma once

#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "apps/kv/request_parser.h"

namespace parley::resp {

class Transaction {
 public:
  struct Item {
    Words words;
    bool own;       ///< The port answers it, not the object.
    Words query{};  ///< Of the port's command, as in Consultation.
  };
  struct Watched {
    std::string key;
    std::string version;
    std::uint32_t database;

    friend bool operator<(const Watched& a, const Watched& b) {
      return std::tie(a.database, a.key) < std::tie(b.database, b.key);
    }
  };
  /// Of the commands and watched keys together. The encoding of a method has room for a few more,
  /// which its prefixes take.
  static constexpr std::size_t words_max = 1'048'576 - 64;

  explicit Transaction(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  bool is_open() const { return open_; }
  void begin() { open_ = true; }
  /// Something queued was refused: EXEC will not run.
  void spoil() { spoiled_ = open_; }
  bool spoiled() const { return spoiled_ || watch_failed_; }
  /// A key that the client relies on is not watched, so the next EXEC must not run.
  void fail_watch() { watch_failed_ = true; }
  /// False: there is no room. The senders that the audit log adds to commands never cause that,
  /// because the transaction goes on without them when it needs their room.
  bool queue(Words words, bool own, Words query, std::uint32_t database);

  /// Effect: remembers the version of a key; the first one counts. False: no room.
  bool watch(std::string key, std::string version, std::uint32_t database) {
    Watched added{std::move(key), std::move(version), database};
    if (watched_.contains(added)) return true;
    if (words_count_ + watched_words > words_max || !takes(size_of(added))) return false;
    words_count_ += watched_words;
    watched_.insert(std::move(added));
    return true;
  }
  void unwatch() {
    for (const Watched& each : watched_) bytes_ -= size_of(each);
    words_count_ -= watched_words * watched_.size();
    watched_.clear();
    watch_failed_ = false;
  }

  std::size_t bytes() const { return bytes_; }
  const std::vector<Item>& items() const { return items_; }
  const std::set<Watched>& watched() const { return watched_; }
  /// Effect: over, however it ended; nothing is watched any more.
  Transaction end() { return std::exchange(*this, Transaction{bytes_max_}); }

 private:
  static constexpr std::size_t watched_words = 2;  ///< The key and its version.

  static std::size_t size_of(const Watched& watched) {
    constexpr std::size_t overhead = 128;
    return overhead + watched.key.size() + watched.version.size();
  }
  static std::size_t size_of(const Words& words) {
    std::size_t size = 0;
    for (const std::string& word : words) size += word.size() + sizeof(word);
    return size;
  }
  void drop_senders();
  bool takes(std::size_t size) {
    if (size > bytes_max_ - bytes_) return false;
    bytes_ += size;
    return true;
  }

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::size_t words_count_ = 0;
  bool names_senders_ = true;
  bool open_ = false;
  bool spoiled_ = false;
  bool watch_failed_ = false;
  std::vector<Item> items_;
  std::set<Watched> watched_;
};

}  // namespace parley::resp
