// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "plugins/object/kv/rdb/file.h"
#include "plugins/object/kv/rdb/file_window.h"
#include "plugins/object/kv/rdb/value.h"
#include "plugins/object/kv/script/preparation.h"
#include "plugins/object/kv/snapshot.h"

namespace parley::kv::rdb {
namespace {

constexpr unsigned first_version_with_checksum = 5;
constexpr std::size_t quoted_size_max = 128;

std::string quoted_text(std::string_view bytes) {
  std::string text{bytes.substr(0, quoted_size_max)};
  std::ranges::replace_if(
      text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return '\'' + text + (bytes.size() > text.size() ? "...'" : "'");
}

std::string keys_text(std::uint64_t count) {
  return std::to_string(count) + (count == 1 ? " key" : " keys");
}

/// The ID has nine characters of six bits, followed by a version of ten bits.
std::string module_name(std::uint64_t id) {
  constexpr std::string_view alphabet =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string name;
  for (int shift = 58; shift >= 10; shift -= 6) name += alphabet[id >> shift & 0x3F];
  return name;
}

Error needs_collections(std::uint32_t version) {
  return {ErrorCode::Configuration,
          "the data needs cluster version " + std::to_string(version_with_collections) +
              ", and the object is at version " + std::to_string(version)};
}

class FileReader {
 public:
  /// Runs after each record, and may take the keys out of the state. An error ends the reading.
  using AfterRecord = std::function<Status()>;

  FileReader(const NextPart& next, std::int64_t now_ms, State& state)
      : window_(next), in_(window_.bytes()), now_ms_(now_ms), state_(state) {}

  Result<std::string> read(const AfterRecord& after_record) {
    if (const Status known = read_version(); !known) return known.error();
    while (in_.ok() && read_whole_record()) {
      if (const Status taken = after_record(); !taken) return taken.error();
    }
    if (in_.ok()) read_end();
    if (const std::optional<Fault>& fault = in_.fault()) return error_of(*fault);
    std::string summary = keys_text(keys_count_);
    if (libraries_count_ > 0) {
      summary += " and " + std::to_string(libraries_count_) +
                 (libraries_count_ == 1 ? " library of functions" : " libraries of functions");
    }
    if (expired_count_ > 0)
      summary += ", without " + keys_text(expired_count_) + " that had expired";
    if (idempotent_count_ > 0) {
      summary += "; warning: Parley lacks XADD IDMP, so its IDs were left out of " +
                 keys_text(idempotent_count_) + ", such as " + idempotent_key_;
    }
    for (const std::string& name : modules_)
      summary += "; warning: the record of the module type '" + name + "' was left out";
    if (is_append_only_base_ && !state_.mirrors_redis) {
      summary +=
          "; warning: this file is only the base of an append-only directory, so later writes are "
          "missing; import the directory instead";
    }
    return summary;
  }

 private:
  Status read_version() {
    constexpr std::size_t header_size = 9;
    rules_.is_valkey = text_of(window_.bytes()).starts_with(valkey_magic);
    rules_.has_field_deadlines = state_.cluster_version >= version_with_field_expiry;
    const std::string_view magic = rules_.is_valkey ? valkey_magic : file_magic;
    if (in_.raw(magic.size()) != magic) {
      return Error{ErrorCode::BadSource, "expected an RDB file, found another kind of file"};
    }
    const std::string_view digits = in_.raw(header_size - magic.size());
    const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), version_);
    if (version_ == 0 || parsed.ptr != digits.data() + digits.size()) {
      in_.damaged("the header has no version");
    } else if (rules_.is_valkey ? version_ != version_of_valkey_9 : version_ > version_read_max) {
      return Error{ErrorCode::BadSource,
                   "expected an RDB version up to " + std::to_string(version_read_max) +
                       " (Redis 8.8) or " + std::to_string(version_of_valkey_9) +
                       " (Valkey 9), found version " + std::to_string(version_)};
    }
    return {};
  }

  /// A record has no effect until all of it is read, so it is read again from a larger window.
  bool read_whole_record() {
    window_.advance(in_.offset());
    for (;;) {
      in_ = Input{window_.bytes()};
      const bool has_more = read_record();
      const std::optional<Fault>& fault = in_.fault();
      if (!fault || fault->kind != Fault::Kind::Truncated) return has_more;
      if (window_.bytes().size() > std::max<std::uint64_t>(state_.quota, packed_size_max) ||
          !window_.grow())
        return false;
      failed_key_.clear();
    }
  }

  /// False at the end of the keys.
  bool read_record() {
    const std::uint8_t first = in_.byte();
    switch (static_cast<Opcode>(first)) {
      case Opcode::End:
        return false;
      case Opcode::Database:
        database_ = in_.length();
        break;
      case Opcode::DeadlineMilliseconds:
        deadline_ms_ = static_cast<std::int64_t>(in_.little_endian(8));
        break;
      case Opcode::DeadlineSeconds:
        deadline_ms_ = std::int64_t{static_cast<std::int32_t>(in_.little_endian(4))} * 1000;
        break;
      case Opcode::Auxiliary:
        read_header_field();
        break;
      case Opcode::Frequency:
        in_.byte();
        break;
      case Opcode::IdleTime:
        skip_lengths(1);
        break;
      case Opcode::DatabaseSizes:
        skip_lengths(2);
        break;
      case Opcode::SlotSizes:
        skip_lengths(3);
        break;
      case Opcode::Function:
        read_library();
        break;
      case Opcode::EarlyFunction:
        in_.fail(Fault::Kind::Unsupported,
                 "it holds functions in the format of a release candidate of Redis 7.0");
        break;
      case Opcode::KeyMetadataOrSlotImport:
        in_.fail(Fault::Kind::Unsupported,
                 rules_.is_valkey ? "it was saved during a migration of slots; save it afterwards"
                                  : "a Redis module has attached data to a key");
        break;
      case Opcode::ModuleData:
        skip_module_record();
        break;
      default:
        if (in_.ok()) read_key(static_cast<Encoding>(first));
    }
    return true;
  }

  void read_header_field() {
    const auto next = [&] { return in_.string(buffer_, large_value_size_max, "a header field"); };
    const bool is_marker = next() == "aof-base";
    const bool is_set = next() == "1";
    if (in_.ok() && is_marker) is_append_only_base_ = is_set;
  }

  /// Such a record belongs to no key. It is a sequence of tagged values, so no module is needed.
  void skip_module_record() {
    enum Tag : std::uint8_t { End, Signed, Unsigned, Float, Double, String };
    constexpr std::size_t named_modules_max = 16;
    const std::uint64_t id = in_.length();
    for (std::uint64_t tag = in_.length(); tag != End; tag = in_.length()) {
      if (tag == Signed || tag == Unsigned) in_.length();
      if (tag == Float || tag == Double) in_.raw(tag == Float ? 4 : 8);
      if (tag == String) in_.skip_string();
      if (tag > String) in_.damaged("the record of a module has a value of an unknown kind");
    }
    if (in_.ok() && modules_.size() < named_modules_max) modules_.insert(module_name(id));
  }

  void skip_lengths(int count) {
    for (; count > 0; --count) in_.length();
  }

  /// Only running a library tells which functions it has.
  void read_library() {
    const std::string_view source = in_.string(buffer_, large_value_size_max, "a library");
    if (!in_.ok()) return;
    const CommandView command{.words = {"function", "load", source}};
    script::Preparation preparation{command, SIZE_MAX, interpreter_, nullptr};
    Moment moment{.preparation = &preparation};
    moment.meter.set_reply_room(large_reply_size_max);
    const CommandReply reply = run_command(state_, moment, command.words);
    if (const auto* const failure = std::get_if<CommandReply::Failure>(&reply.value)) {
      in_.fail(Fault::Kind::Unsupported, "the library of functions " +
                                             quoted_text(source.substr(0, source.find('\n'))) +
                                             " does not load: " + quoted_text(failure->text));
    }
    ++libraries_count_;
  }

  void read_key(Encoding encoding) {
    const std::string_view key = in_.string(buffer_, key_size_max, "a key");
    if (!in_.ok()) return;
    const std::uint64_t used = state_.memory_used();
    Value value =
        read_value(in_, encoding,
                   {state_.quota - std::min(state_.quota, used), state_.counts_savings()}, rules_);
    if (in_.ok()) {
      const std::int64_t deadline_ms = std::exchange(deadline_ms_, no_deadline);
      if (value.had_idempotent_ids && idempotent_count_++ == 0) idempotent_key_ = quoted_text(key);
      const std::size_t expired =
          value.collection == nullptr ? 0 : value.collection->expired_count(now_ms_);
      if (deadline_ms <= now_ms_ || (expired > 0 && expired == value.collection->size())) {
        ++expired_count_;
      } else if (!value.is_empty()) {
        store(key, std::move(value), deadline_ms);
      }
    }
    if (!in_.ok()) failed_key_ = "key " + quoted_text(key) + ": ";
  }

  void store(std::string_view key, Value value, std::int64_t deadline_ms) {
    if (database_ >= databases_count) {
      return in_.fail(Fault::Kind::Unsupported, "it is in database " + std::to_string(database_) +
                                                    ", and the last database is " +
                                                    std::to_string(databases_count - 1));
    }
    Moment moment;
    Keys keys{state_, moment, database_};
    if (keys.find(key) != nullptr) return in_.damaged("it occurs twice");
    if (value.collection == nullptr) {
      keys.put(key, value.text, deadline_ms);
    } else {
      keys.store(key, std::move(value.collection), deadline_ms);
    }
    ++keys_count_;
    if (state_.memory_used() > state_.quota) in_.fail(Fault::Kind::TooLarge, {});
  }

  void read_end() {
    window_.advance(in_.offset());
    window_.grow();
    in_ = Input{window_.bytes()};
    if (version_ >= first_version_with_checksum) {
      in_.raw(checksum_size);
      if (in_.ok() && !window_.is_at_checksum()) {
        in_.damaged("the checksum does not match");
      }
    }
    if (in_.remaining() > 0) {
      in_.damaged(
          "more data follows the end, as in an append-only file, whose name must end in .aof");
    }
  }

  Error error_of(const Fault& fault) {
    const std::string cause = failed_key_ + fault.cause + " (at byte " +
                              std::to_string(window_.offset() + fault.offset) + ')';
    if (fault.kind == Fault::Kind::Damaged) {
      return {ErrorCode::BadSource, "the file is damaged: " + cause};
    }
    if (fault.kind == Fault::Kind::Truncated) {
      return {ErrorCode::BadSource, "the file is truncated or damaged: " + cause};
    }
    // Damage can look like anything else.
    if (version_ >= first_version_with_checksum && !window_.ends_with_checksum()) {
      return {ErrorCode::BadSource,
              "the file is truncated or damaged: the checksum does not match"};
    }
    if (fault.kind == Fault::Kind::TooLarge) {
      return {ErrorCode::Configuration, "its data needs more than the " +
                                            std::to_string(state_.quota) +
                                            " bytes of memory that are available"};
    }
    return {ErrorCode::BadSource, "the file has content that cannot be imported: " + cause};
  }

  FileWindow window_;
  Input in_;
  std::int64_t now_ms_;
  State& state_;
  unsigned version_ = 0;
  ValueRules rules_;
  std::uint64_t idempotent_count_ = 0;
  std::string idempotent_key_;
  std::set<std::string> modules_;
  bool is_append_only_base_ = false;
  std::uint64_t database_ = 0;
  std::int64_t deadline_ms_ = no_deadline;  ///< Of the next key.
  std::uint64_t keys_count_ = 0;
  std::uint64_t expired_count_ = 0;
  std::uint64_t libraries_count_ = 0;
  PreparationCache interpreter_;
  std::string buffer_;
  std::string failed_key_;
};

}  // namespace

Result<std::string> read_file(ByteView file, std::int64_t now_ms, State& state) {
  if (!state.has_collections()) {
    return Error{ErrorCode::Configuration,
                 "RDB files need cluster version " + std::to_string(version_with_collections)};
  }
  State read{.cluster_version = state.cluster_version,
             .quota = state.quota,
             .mirrors_redis = state.mirrors_redis};
  const NextPart next = single_part(file);
  Result<std::string> summary = FileReader{next, now_ms, read}.read([] { return Status{}; });
  if (summary) state = std::move(read);
  return summary;
}

Result<std::string> convert_file(const NextPart& next, std::int64_t now_ms, const State& target,
                                 const ConvertibleObject::TakePart& take) {
  State read{.cluster_version = std::max(target.cluster_version, version_with_collections),
             .quota = target.quota};
  UnsortedExport out{target.has_collections(), take};
  Result<std::string> summary = FileReader{next, now_ms, read}.read(
      [&] { return out.move_keys(read) ? Status{} : needs_collections(target.cluster_version); });
  if (summary && !out.finish(exported_state(read)))
    return needs_collections(target.cluster_version);
  return summary;
}

}  // namespace parley::kv::rdb
