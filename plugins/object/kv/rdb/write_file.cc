// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <utility>

#include "plugins/object/kv/rdb/file.h"
#include "plugins/object/kv/rdb/value.h"
#include "plugins/object/kv/script/effects.h"

namespace parley::kv::rdb {
namespace {

class FileWriter final : public ForeignFileWriter {
 public:
  explicit FileWriter(State state) : state_(std::move(state)) {}

  bool write_part(std::size_t size, Bytes& bytes) override {
    const std::size_t begin = bytes.size();
    Output out{bytes, is_narrow_ ? BackLengths::Narrow : BackLengths::Wide};
    const bool more = write_keys(out, size);
    if (!more) write_end(out);
    checksum_ = crc64(checksum_, ByteView{bytes}.subspan(begin));
    if (!more) out.little_endian(checksum_, checksum_size);
    return more;
  }

 private:
  /// Redis loads a file for Valkey too, unless a field has a deadline.
  std::string header() const {
    if (state_.writes_for_valkey && std::ranges::max(state_.volatile_hashes) > 0)
      return std::string{valkey_magic} + '0' + std::to_string(version_of_valkey_9);
    return std::string{file_magic} + "00" +
           std::to_string(state_.writes_for_valkey ? version_of_redis_7_2 : version_written);
  }

  bool write_keys(Output& out, std::size_t size) {
    const std::size_t begin = out.size();
    if (!std::exchange(has_header_, true)) out.raw(header());
    do {
      if (value_ != nullptr) {
        const bool has_more = value_->write(out, size - std::min(size, out.size() - begin));
        if (out.depends_on_form() && !unportable_key_) unportable_key_ = key_;
        if (has_more) return true;
        value_.reset();
      } else if (script_) {
        if (script_->key().starts_with(script::library_prefix)) {
          out.opcode(Opcode::Function);
          out.string(script_->value());
        }
        script_.next();
      } else if (at_) {
        begin_key(out, *at_);
        at_.next();
      } else if (next_database_ < state_.databases_in_use()) {
        begin_database(out, next_database_++);
      } else {
        return false;
      }
    } while (out.size() - begin < size);
    return true;
  }

  /// Redis logs a field whose name begins with a percent sign, and `parley objects export` looks
  /// for this one at the end of the file.
  void write_end(Output& out) const {
    constexpr std::size_t shown_max = 60;
    if (unportable_key_) {
      out.opcode(Opcode::Auxiliary);
      out.string(is_narrow_ ? "%needs-narrow-listpacks" : "%needs-wide-listpacks");
      out.string(std::string{"'"}.append(unportable_key_->substr(0, shown_max)).append("'"));
    }
    out.opcode(Opcode::End);
  }

  void begin_database(Output& out, std::size_t number) {
    const Tree& keys = state_.database(number);
    at_ = keys.begin();
    if (keys.empty()) return;
    out.opcode(Opcode::Database);
    out.length(number);
    out.opcode(Opcode::DatabaseSizes);
    out.length(keys.size());
    out.length(keys.expiring_count());
  }

  /// A key that has expired is written too, with its deadline, and whoever loads it drops it.
  void begin_key(Output& out, const Entry& entry) {
    if (entry.expires()) {
      out.opcode(Opcode::DeadlineMilliseconds);
      out.little_endian(static_cast<std::uint64_t>(entry.deadline_ms()), 8);
    }
    const Encoding encoding = encoding_of(entry, state_.writes_for_valkey);
    out.encoding(encoding);
    out.string(entry.key());
    if (entry.is_string()) return out.string_value(entry.string());
    key_ = entry.key();
    value_ = collection_writer(entry, encoding);
  }

  const State state_;
  bool is_narrow_ = state_.writes_narrow_listpacks || state_.writes_for_valkey;
  bool has_header_ = false;
  std::size_t next_database_ = 0;
  Tree::Cursor script_ = state_.scripts.begin();
  Tree::Cursor at_;
  std::unique_ptr<ValueWriter> value_;
  std::string_view key_;  ///< Of `value_`.
  std::optional<std::string_view> unportable_key_;
  std::uint64_t checksum_ = 0;
};

}  // namespace

std::unique_ptr<ForeignFileWriter> file_writer(const State& state) {
  return std::make_unique<FileWriter>(state);
}

}  // namespace parley::kv::rdb
