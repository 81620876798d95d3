// SPDX-License-Identifier: Apache-2.0
//
// Reads and writes one small record in a node's directory, with all its copies, as its row in
// record_table.h says. Any thread may use it. Each call blocks on the disk.
#pragma once

#include <variant>

#include "apps/control/file_path.h"
#include "apps/control/records/record_codecs.h"
#include "apps/control/records/record_table.h"
#include "apps/control/revision/field_codec.h"

namespace parley::records {

struct Missing {};
struct Damaged {
  /// Why the file cannot be opened. Its content may be intact then. Empty if it can be opened.
  std::string obstacle{};
};
template <class Value>
using Read = std::variant<Value, Missing, Damaged>;

class Record {
 public:
  /// `key` replaces the <KEY> in the row's name.
  Record(FilePath directory, Kind kind, std::string key = {})
      : directory_(std::move(directory)), kind_(kind), key_(std::move(key)) {}

  const Row& row() const { return row_of(kind_); }
  const std::string& key() const { return key_; }
  /// Of the first copy.
  FilePath path() const { return directory_ / row().name_for(key_); }
  std::vector<FilePath> copies() const;
  /// Whether any copy is there, intact or not.
  bool exists() const;

  /// The content of the first intact copy.
  Read<std::string> read() const;
  /// Content that equals `known` is taken for intact without being decoded.
  Read<std::string> read_copy(const FilePath& copy,
                              const std::optional<std::string>& known = {}) const;
  /// For a sealed record with the encoding of field_codec.h.
  template <class Value>
  Read<Value> read_fields() const {
    const Read<std::string> content = read();
    if (const Damaged* const damage = std::get_if<Damaged>(&content)) return *damage;
    if (std::holds_alternative<Missing>(content)) return Missing{};
    auto value =
        revision::decode_fields<Value>(sealed_body(view_of(std::get<std::string>(content))));
    return value ? Read<Value>{*std::move(value)} : Damaged{};
  }
  /// These two are only for the rows that say that damage means absence.
  std::optional<std::string> find() const { return value_in(read()); }
  template <class Value>
  std::optional<Value> find_fields() const {
    return value_in(read_fields<Value>());
  }
  /// The error of a start that needs this record.
  Error refusal(const Damaged& damage) const;

  /// Durably replaces every copy, the first one first.
  Status write(ByteView content) const;
  template <class Value>
  Status write_fields(const Value& value) const {
    return write(sealed(revision::encode_fields(value)));
  }
  /// Writes nothing if the record has this content already.
  Status update(ByteView content) const;
  template <class Value>
  Status update_fields(const Value& value) const {
    return update(sealed(revision::encode_fields(value)));
  }
  Status remove() const;
  /// For a record that does no harm if it stays.
  void discard() const { static_cast<void>(remove().ok()); }

 private:
  template <class Value>
  std::optional<Value> value_in(Read<Value> found) const {
    PARLEY_ASSERT(row().on_damage == OnDamage::Drop);
    Value* const value = std::get_if<Value>(&found);
    return value == nullptr ? std::nullopt : std::optional<Value>{std::move(*value)};
  }

  FilePath directory_;
  Kind kind_;
  std::string key_;
};

/// The entry's name in its directory, as `match` expects it.
std::string entry_name(const FilePath& entry);
/// Those of which the directory has a copy, in the order of their names. Folders are no records.
std::vector<Record> records_in(const FilePath& directory);
std::vector<Record> records_in(const FilePath& directory, Kind kind);

}  // namespace parley::records
