// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/rdb/wide_payloads.h"

#include <map>

#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/rdb/input.h"
#include "plugins/object/kv/rdb/output.h"
#include "plugins/object/kv/script/preparation.h"

namespace parley::kv::rdb {
namespace {

constexpr std::string_view restore_name = "restore";

/// Passes the encoded string of each listpack that is large enough to hold an ambiguous element.
template <class Visit>
void visit_large_listpacks(ByteView payload, Visit visit) {
  if (payload.size() < payload_footer_size ||
      Input{payload.last(payload_footer_size)}.little_endian(payload_version_size) <=
          version_written)
    return;
  Input in{payload.first(payload.size() - payload_footer_size)};
  const auto take_string = [&](bool is_listpack) {
    const std::size_t begin = in.offset();
    if (in.skip_string() > ambiguous_element_size_min && is_listpack && in.ok())
      visit(payload.subspan(begin, in.offset() - begin));
  };
  switch (static_cast<Encoding>(in.byte())) {
    case Encoding::HashListpackWithDeadlines:
      in.raw(8);  // The earliest deadline.
      [[fallthrough]];
    case Encoding::EarlyHashListpackWithDeadlines:
    case Encoding::HashListpack:
    case Encoding::SetListpack:
    case Encoding::SortedSetListpack:
      return take_string(true);
    case Encoding::ListOfListpacks:
      for (std::uint64_t left = in.length(); left > 0 && in.ok(); --left)
        take_string(in.length() == node_is_packed);
      return;
    case Encoding::Stream1:
    case Encoding::Stream2:
    case Encoding::Stream3:
    case Encoding::Stream4:
    case Encoding::Stream5:
      for (std::uint64_t left = in.length(); left > 0 && in.ok(); --left) {
        take_string(false);  // The ID of the block.
        take_string(true);
      }
      return;
    default:
      return;
  }
}

/// Precondition: all elements have been read.
void write_widened(const PackedInput& listpack, Output& out) {
  const std::string_view bytes = listpack.bytes();
  const std::size_t size = bytes.size() + listpack.narrow_offsets().size();
  out.length(size);
  out.little_endian(size, 4);
  std::size_t copied = 4;
  for (const std::size_t offset : listpack.narrow_offsets()) {
    out.raw(bytes.substr(copied, offset - copied));
    out.big_endian(0x00FF, 2);  // In place of 0x7F.
    copied = offset + 1;
  }
  out.raw(bytes.substr(copied));
}

/// Passes each command without the prefixes, batches and transactions around it.
template <class Visit>
void visit_plain_commands(Words words, const Visit& visit, int depth = 0) {
  constexpr int depth_max = 4;
  if (words.empty() || depth > depth_max) return;
  words = address_of(version_with_users, without_options(version_with_users, words)).words;
  if (is_word(words[0], "parley.tick"))
    return visit_plain_commands(words.subspan(1), visit, depth + 1);
  if (words.size() < 2 || (!is_word(words[0], "parley.exec") && !is_word(words[0], "parley.batch")))
    return visit(words);
  const Transaction nested = parse_transaction(words, version_with_users).value_or(Transaction{});
  for (const Words command : nested.commands) visit_plain_commands(command, visit, depth + 1);
}

}  // namespace

bool may_have_narrow_payloads(ByteView method) {
  Reader in{method};
  if ((in.varint() & script::stamp_prepared_bit) != 0) return false;
  bool found = false;
  for (std::uint64_t left = in.varint(); left > restore_payload_index && in.ok() && !found;
       --left) {
    const std::string_view word = in.text();
    if (word.size() != restore_name.size() || !is_word(word, restore_name)) continue;
    Reader arguments = in;
    for (std::size_t i = 1; i < restore_payload_index; ++i) arguments.text();
    visit_large_listpacks(arguments.bytes(), [&](ByteView /*listpack*/) { found = true; });
  }
  return found;
}

std::optional<Bytes> wide_payload_of(Words command, Meter& meter) {
  if (command.size() <= restore_payload_index || !is_word(command[0], restore_name))
    return std::nullopt;
  const ByteView payload = view_of(command[restore_payload_index]);
  Bytes wide;
  Output out{wide};
  const std::uint8_t* copied = payload.data();
  bool is_refused = false;
  visit_large_listpacks(payload, [&](ByteView encoded) {
    if (is_refused) return;
    const std::uint64_t held = meter.held();
    Input in{encoded, &meter};
    PackedInput listpack{in, Packing::Listpack};
    while (listpack.has_more()) listpack.text();
    meter.release_to(held);
    const bool changes = !listpack.narrow_offsets().empty();
    is_refused = !in.ok() || (changes && !meter.hold(2 * listpack.bytes().size())) ||
                 wide.size() > large_method_size_max;
    if (is_refused || !changes) return;
    out.raw(text_of(ByteView{copied, encoded.data()}));
    write_widened(listpack, out);
    copied = encoded.data() + encoded.size();
  });
  if (is_refused) return Bytes{};
  if (wide.empty()) return std::nullopt;
  const ByteView checksum = payload.last(checksum_size);
  if (Input{checksum}.little_endian(checksum_size) !=
      crc64(0, payload.first(payload.size() - checksum_size)))
    return std::nullopt;
  out.raw(text_of(ByteView{copied, checksum.data()}));
  out.little_endian(crc64(0, wide), checksum_size);
  return wide;
}

std::optional<Bytes> with_wide_payloads(const CommandView& method, std::size_t room, Meter meter) {
  constexpr std::size_t length_growth_max = 4;
  std::map<const std::string_view*, Bytes> replacements;
  visit_plain_commands(method.words, [&](Words command) {
    std::optional<Bytes> wide = wide_payload_of(command, meter);
    if (!wide) return;
    const std::string_view& payload = command[restore_payload_index];
    room += payload.size();
    if (wide->size() + length_growth_max > room) *wide = Bytes{};
    room -= std::min(room, wide->size() + length_growth_max);
    replacements.emplace(&payload, *std::move(wide));
  });
  if (replacements.empty()) return std::nullopt;
  Bytes converted;
  Writer out{converted};
  out.varint(method.stamp_ms);
  out.varint(method.words.size());
  for (const std::string_view& word : method.words) {
    const auto found = replacements.find(&word);
    out.text(found == replacements.end() ? word : text_of(found->second));
  }
  return converted;
}

}  // namespace parley::kv::rdb
