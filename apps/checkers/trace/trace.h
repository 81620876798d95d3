// SPDX-License-Identifier: Apache-2.0
//
// The trace: what each node took in and a digest of what it put out, as framed
// binary events. Enough to replay a node exactly and, by itself, to check what it
// did against its specification. Values and codec only; the host writes files.
//
//   file = magic:"PARLEYTR" version:u8 part { part }     (the header, then the events)
//   part = length:u32 checksum:u64 payload               (checksum: of length and payload)
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/config.h"
#include "core/base/bytes.h"
#include "core/base/duration.h"
#include "core/base/result.h"
#include "core/kernel/node.h"

namespace parley {

/// A note as a trace has it.
struct NamedNote {
  InstanceId instance{};
  std::string_view name{};  ///< The action.
  std::array<std::uint64_t, Note::values_max> values{};
  ByteView detail{};
};
/// A view of it.
NamedNote named(const NodeOutput::Noted& noted);

/// What a node's step looked like from outside: a view of whatever it was made of or read from.
struct TraceEvent {
  Duration at{};                        ///< Since the life began; steady or virtual.
  ByteView input{};                     ///< encode_input of the NodeInput.
  std::vector<std::uint64_t> chosen{};  ///< Answers to Draws, in order.
  std::uint64_t output_digest = 0;      ///< digest_of(NodeOutput).
  std::vector<NamedNote> notes{};
  /// How many records the step wrote, by instance: a crash undoes steps from the end, and the
  /// next life begins with so many.
  std::vector<std::pair<InstanceId, std::uint64_t>> appended{};
  /// All were background writes, so the step may have had its effects although they were lost.
  bool in_background = false;
};

TraceEvent trace_event(Duration at, ByteView input, std::vector<std::uint64_t> chosen,
                       const NodeOutput& output);

struct TraceHeader {
  /// One that the node hosts, and all that must be known to say what it should do.
  struct Instance {
    InstanceId id{};
    std::string name{};
    std::string what{};      ///< Type and backend of an object; a program's plugin or source file.
    PrincipalSet members{};  ///< At the beginning.
    std::uint64_t epoch = 0;
    bool is_object = false;
    bool has_master = false;  ///< Another instance decides who its members are.
    std::string source{};     ///< Of a program, where it is known.
    Config constants{};       ///< Of a program.
    friend bool operator==(const Instance&, const Instance&) = default;
  };

  PrincipalId principal{};
  /// When the life began, by the machine's clock in nanoseconds: greater in each life of the node,
  /// and of nodes on one machine it tells what came first.
  std::uint64_t life = 0;
  std::string deployment{};
  std::vector<std::string> principals{};  ///< What they are called, by id.
  std::vector<Instance> instances{};
  Bytes settings{};                ///< At the beginning (settings.h). Empty before version 7.
  bool has_earlier_rules = false;  ///< Before version 9. As in HistoryCheck.
};

/// Without a life.
TraceHeader trace_header(const Tables& tables, PrincipalId node);

Bytes encode_input(const NodeInput& input);
/// nullopt: malformed. The input is a view of the bytes.
std::optional<NodeInput> decode_input(ByteView bytes, std::uint32_t principals_count);

std::uint64_t digest_of(const NodeOutput& output);

void append_header(Bytes& out, const TraceHeader& header);
void append_event(Bytes& out, const TraceEvent& event);

/// Reads a trace from memory, event by event. Total: any bytes may come.
class TraceReader {
 public:
  /// `bytes` outlives the reader.
  static Result<TraceReader> open(ByteView bytes);
  /// Its principals include those that the reloads read so far have appended.
  const TraceHeader& header() const { return header_; }
  /// The next event, a view of the bytes; nullopt at the end. A torn last event is an end with
  /// torn() set; damage before it is an error that names the offset.
  Result<std::optional<TraceEvent>> next();
  bool torn() const { return torn_; }

 private:
  ByteView rest_;
  std::size_t offset_ = 0;
  TraceHeader header_;
  bool torn_ = false;
};

}  // namespace parley
