// SPDX-License-Identifier: Apache-2.0
//
// Reads a stream. Its entries are in listpacks, each of which begins with an ID and field names
// that its entries refer to. The counters and the groups follow them.
#include <algorithm>
#include <vector>

#include "plugins/object/kv/rdb/value.h"
#include "plugins/object/kv/stream/stream.h"

namespace parley::kv::rdb {
namespace {

using streams::Id;

class StreamReader {
 public:
  StreamReader(Input& in, Encoding encoding, ChargeLimit charge_max, bool has_active_times)
      : in_(in),
        encoding_(encoding),
        charge_max_(charge_max),
        has_active_times_(has_active_times) {}

  Value read() {
    for (std::uint64_t left = in_.length(); left > 0 && goes_on(); --left) read_block();
    read_counters();
    for (std::uint64_t left = in_.length(); left > 0 && goes_on(); --left) read_group();
    within_charge(in_, *stream_, charge_max_);
    const bool had_ids = encoding_ >= Encoding::Stream4 && skip_idempotent_ids();
    return {.collection = std::move(stream_), .had_idempotent_ids = had_ids};
  }

 private:
  /// The start of a listpack.
  struct Master {
    Id id{};
    Bytes fields{};
    std::int64_t fields_count = 0;
  };

  bool goes_on() { return within_charge(in_, *stream_, charge_max_); }

  Id id_of_lengths() {
    const std::uint64_t ms = in_.length();
    return {ms, in_.length()};
  }

  static Id raw_id(Input& in) {
    const std::uint64_t ms = in.big_endian(8);
    return {ms, in.big_endian(8)};
  }

  std::int64_t time(std::int64_t min = 0) {
    return std::max<std::int64_t>(static_cast<std::int64_t>(in_.little_endian(8)), min);
  }

  void add_word(Bytes& words, std::string_view word) {
    if (!in_.fits(word.size(), large_value_size_max, "a value in a stream")) return;
    if (!in_.charge(1 + cost::of_bytes(word.size()), cost::growing(words.size() + word.size())))
      return;
    Writer{words}.text(word);
    in_.fits(words.size(), streams::fields_size_max, "an entry of a stream");
  }

  void read_block() {
    Input key{view_of(in_.string(buffer_, packed_size_max, "the ID of a block"))};
    Master master{.id = raw_id(key)};
    if (!key.ok() || key.remaining() > 0) in_.damaged("a block of a stream has a malformed ID");
    PackedInput block{in_, Packing::Listpack};
    const std::int64_t live_count = block.integer();
    block.integer();  // The number of deleted entries.
    master.fields_count = block.integer();
    for (std::int64_t i = 0; i < master.fields_count && in_.ok(); ++i) {
      add_word(master.fields, block.text());
    }
    const bool ends_well = block.integer() == 0;
    const std::size_t size_before = stream_->size();
    while (goes_on() && block.has_more()) read_entry(block, master);
    if (!ends_well || stream_->size() - size_before != static_cast<std::size_t>(live_count)) {
      in_.damaged("a block of a stream does not hold the entries that it announces");
    }
  }

  void read_entry(PackedInput& block, const Master& master) {
    const std::int64_t flags = block.integer();
    Id id = master.id;
    id.ms += static_cast<std::uint64_t>(block.integer());
    id.sequence += static_cast<std::uint64_t>(block.integer());
    const bool inherits = (flags & entry_has_master_fields) != 0;
    const bool deleted = (flags & entry_is_deleted) != 0;
    const std::int64_t count = inherits ? master.fields_count : block.integer();
    Reader inherited{master.fields};
    fields_.clear();
    for (std::int64_t i = 0; i < count && in_.ok(); ++i) {
      const std::string_view field = inherits ? inherited.text() : block.text();
      if (!deleted) add_word(fields_, field);
      const std::string_view value = block.text();
      if (!deleted) add_word(fields_, value);
    }
    block.integer();  // The number of elements of this entry.
    if (deleted) return;
    if (count < 1) in_.damaged("an entry of a stream has no field");
    if (id <= stream_->counters().last_id) in_.damaged("the IDs of a stream are out of order");
    if (in_.ok()) stream_->append(id, text_of(fields_), 2 * static_cast<std::size_t>(count));
  }

  void read_counters() {
    const std::uint64_t size = in_.length();
    streams::Counters counters{.last_id = id_of_lengths(), .entries_added = size};
    if (encoding_ != Encoding::Stream1) {
      id_of_lengths();  // The first ID.
      counters.max_deleted_id = id_of_lengths();
      counters.entries_added = in_.length();
    }
    if (size != stream_->size() || counters.last_id < stream_->counters().last_id) {
      in_.damaged("the length or the last ID of a stream contradicts its entries");
    }
    stream_->set_counters(counters);
  }

  void read_group() {
    const std::string_view name =
        in_.string(buffer_, streams::name_size_max, "the name of a group");
    if (stream_->find_group(name)) in_.damaged("a stream has two groups of the same name");
    const Id last = id_of_lengths();
    const std::int64_t entries_read = encoding_ == Encoding::Stream1
                                          ? stream_->entries_added_up_to(last)
                                          : static_cast<std::int64_t>(in_.length());
    const std::uint64_t group = stream_->put_group({name, last, entries_read});
    std::vector<streams::Pending> pending;
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) {
      const Id id = raw_id(in_);
      if (!pending.empty() && id <= pending.back().id) {
        in_.damaged("the pending entries of a group are out of order");
      }
      const std::int64_t delivered_ms = time();
      pending.push_back({id, 0, delivered_ms, in_.length()});
    }
    for (std::uint64_t left = in_.length(); left > 0 && goes_on(); --left) {
      read_consumer(group, pending);
    }
    // Redis shows the entries that XNACK has released under a consumer without a name.
    if (const std::uint64_t released = encoding_ >= Encoding::Stream5 ? in_.length() : 0;
        released > 0)
      read_owned(group, stream_->see_consumer(group, "", 0), released, pending);
    if (stream_->pending_of_group(group).size() != pending.size()) {
      in_.damaged("a pending entry of a group has no consumer");
    }
  }

  void read_consumer(std::uint64_t group, std::vector<streams::Pending>& pending) {
    const std::string_view name =
        in_.string(buffer_, streams::name_size_max, "the name of a consumer");
    if (stream_->find_consumer(group, name)) {
      in_.damaged("a group has two consumers of the same name");
    }
    const std::int64_t seen_ms = time();
    const std::int64_t active_ms =
        encoding_ >= Encoding::Stream3 ? time(streams::never_active) : seen_ms;
    const std::uint64_t consumer =
        stream_->see_consumer(group, name, seen_ms, has_active_times_ ? active_ms : seen_ms);
    read_owned(group, consumer, in_.length(), pending);
  }

  void read_owned(std::uint64_t group, std::uint64_t consumer, std::uint64_t count,
                  std::vector<streams::Pending>& pending) {
    for (std::uint64_t left = count; left > 0 && goes_on(); --left) {
      const Id id = raw_id(in_);
      const auto found = std::ranges::lower_bound(pending, id, {}, &streams::Pending::id);
      if (found == pending.end() || found->id != id || found->consumer != 0) {
        return in_.damaged("a consumer has a pending entry that its group does not give to it");
      }
      found->consumer = consumer;
      stream_->put_pending(group, *found);
    }
  }

  /// Returns whether there were any.
  bool skip_idempotent_ids() {
    bool has_any = false;
    in_.length();  // How long they are kept,
    in_.length();  // and how many.
    for (std::uint64_t producers = in_.length(); producers > 0 && goes_on(); --producers) {
      in_.string(buffer_, large_value_size_max, "the name of a producer");
      for (std::uint64_t left = in_.length(); left > 0 && goes_on(); --left) {
        in_.string(buffer_, large_value_size_max, "an idempotent ID");
        id_of_lengths();
        has_any = true;
      }
    }
    in_.length();  // How many were added,
    in_.length();  // and how many duplicates they found.
    return has_any;
  }

  Input& in_;
  Encoding encoding_;
  ChargeLimit charge_max_;
  bool has_active_times_;
  std::unique_ptr<streams::Stream> stream_ = std::make_unique<streams::Stream>();
  std::string buffer_;
  Bytes fields_;
};

}  // namespace

Value read_stream(Input& in, Encoding encoding, ChargeLimit charge_max, const ValueRules& rules) {
  return StreamReader{in, encoding, charge_max, rules.has_active_times}.read();
}

}  // namespace parley::kv::rdb
