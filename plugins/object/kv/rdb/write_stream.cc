// SPDX-License-Identifier: Apache-2.0
//
// Writes a stream in the encoding of Redis 7.0 or 7.2, in parts of bounded size.
#include <utility>

#include "plugins/object/kv/rdb/value.h"
#include "plugins/object/kv/stream/stream.h"

namespace parley::kv::rdb {
namespace {

using streams::Item;
using streams::Run;

// A listpack ends when it reaches either limit, as with the defaults of Redis.
constexpr std::size_t listpack_entries_max = 100;
constexpr std::size_t listpack_size_max = 4096;

/// The entries of the first listpack.
Run<Item> first_block(const Run<Item>& items) {
  std::size_t count = 0;
  std::size_t size = 0;
  for (const Item item : items.first(listpack_entries_max)) {
    ++count;
    size += item.fields.size();
    if (size >= listpack_size_max) break;
  }
  return items.first(count);
}

bool has_same_fields(const Item& one, const Item& other) {
  Reader ones{view_of(one.fields)};
  Reader others{view_of(other.fields)};
  bool same = one.words_count == other.words_count;
  for (std::size_t i = 0; same && i < one.words_count; ++i) {
    const std::string_view word = ones.text();
    const std::string_view other_word = others.text();
    same = i % 2 == 1 || word == other_word;
  }
  return same;
}

void add_words(Listpack& listpack, const Item& item, bool fields, bool values) {
  Reader words{view_of(item.fields)};
  for (std::size_t i = 0; i < item.words_count; ++i) {
    const std::string_view word = words.text();
    if (i % 2 == 0 ? fields : values) listpack.text(word);
  }
}

void write_raw_id(Output& out, streams::Id id) {
  out.big_endian(id.ms, 8);
  out.big_endian(id.sequence, 8);
}

void write_id_as_lengths(Output& out, streams::Id id) {
  out.length(id.ms);
  out.length(id.sequence);
}

void write_block(Output& out, const Run<Item>& items) {
  const auto signed_of = [](std::uint64_t number) { return static_cast<std::int64_t>(number); };
  const Item master = items[0];
  Listpack listpack{out};
  listpack.integer(signed_of(items.size()));
  listpack.integer(0);  // No entry is deleted.
  listpack.integer(signed_of(master.words_count / 2));
  add_words(listpack, master, true, false);
  listpack.integer(0);
  for (const Item item : items) {
    const bool inherits = has_same_fields(item, master);
    const std::int64_t pairs = signed_of(item.words_count / 2);
    listpack.integer(inherits ? entry_has_master_fields : 0);
    listpack.integer(signed_of(item.id.ms - master.id.ms));
    listpack.integer(signed_of(item.id.sequence - master.id.sequence));
    if (!inherits) listpack.integer(pairs);
    add_words(listpack, item, !inherits, true);
    listpack.integer(inherits ? pairs + 3 : 2 * pairs + 4);
  }
  out.length(16);
  write_raw_id(out, master.id);
  listpack.finish();
}

/// Each step writes one record and names the step that follows.
class StreamWriter final : public ValueWriter {
 public:
  StreamWriter(const streams::Stream& stream, Encoding encoding)
      : stream_(stream),
        encoding_(encoding),
        items_(stream.items()),
        groups_(stream.groups()),
        consumers_(stream.consumers(0)),
        pending_(stream.pending_of_group(0)) {}

  bool write(Output& out, std::size_t size) override {
    const std::size_t begin = out.size();
    counted_bytes_ = 0;
    do {
      (this->*step_)(out);
    } while (step_ != nullptr && out.size() - begin + counted_bytes_ < size);
    return step_ != nullptr;
  }

 private:
  template <class Value>
  static Value take(Run<Value>& run) {
    return std::exchange(run, run.without_first(1))[0];
  }

  /// The number of listpacks comes before the first of them.
  void count_block(Output& out) {
    if (items_.empty()) {
      out.length(blocks_count_);
      items_ = stream_.items();
      step_ = &StreamWriter::block;
      return;
    }
    const std::size_t count = first_block(items_).size();
    items_ = items_.without_first(count);
    ++blocks_count_;
    counted_bytes_ += 8 * count;
  }

  void block(Output& out) {
    if (items_.empty()) return counters(out);
    const Run<Item> items = first_block(items_);
    write_block(out, items);
    items_ = items_.without_first(items.size());
  }

  void counters(Output& out) {
    out.length(stream_.size());
    write_id_as_lengths(out, stream_.counters().last_id);
    write_id_as_lengths(out, stream_.first_id());
    write_id_as_lengths(out, stream_.counters().max_deleted_id);
    out.length(stream_.counters().entries_added);
    out.length(groups_.size());
    step_ = &StreamWriter::group;
  }

  void group(Output& out) {
    step_ = groups_.empty() ? nullptr : &StreamWriter::pending_of_group;
    if (groups_.empty()) return;
    const streams::Group next = take(groups_);
    consumers_ = stream_.consumers(next.number);
    pending_ = stream_.pending_of_group(next.number);
    out.string(next.name);
    write_id_as_lengths(out, next.last_delivered);
    out.length(static_cast<std::uint64_t>(next.entries_read));
    out.length(pending_.size());
  }

  void pending_of_group(Output& out) {
    if (pending_.empty()) {
      out.length(consumers_.size());
      step_ = &StreamWriter::consumer;
      return;
    }
    const streams::Pending next = take(pending_);
    write_raw_id(out, next.id);
    out.little_endian(static_cast<std::uint64_t>(next.delivered_ms), 8);
    out.length(next.deliveries);
  }

  /// Writes the next pending ID of the current consumer, or else begins the next consumer.
  void consumer(Output& out) {
    if (!pending_.empty()) return write_raw_id(out, take(pending_).id);
    if (consumers_.empty()) return group(out);
    const streams::Consumer next = take(consumers_);
    pending_ = stream_.pending_of_consumer(next.number);
    out.string(next.name);
    out.little_endian(static_cast<std::uint64_t>(next.seen_ms), 8);
    if (encoding_ == Encoding::Stream3)
      out.little_endian(static_cast<std::uint64_t>(next.active_ms), 8);
    out.length(pending_.size());
  }

  const streams::Stream& stream_;
  Encoding encoding_;
  void (StreamWriter::*step_)(Output&) = &StreamWriter::count_block;
  std::size_t blocks_count_ = 0;
  std::size_t counted_bytes_ = 0;  ///< The work of counting, as if it wrote that much.
  // What is left to write.
  Run<Item> items_;
  Run<streams::Group> groups_;
  Run<streams::Consumer> consumers_;
  Run<streams::Pending> pending_;
};

}  // namespace

std::unique_ptr<ValueWriter> stream_writer(const Collection& stream, Encoding encoding) {
  return std::make_unique<StreamWriter>(static_cast<const streams::Stream&>(stream), encoding);
}

}  // namespace parley::kv::rdb
