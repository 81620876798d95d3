// SPDX-License-Identifier: Apache-2.0
//
// The data commands of one pipeline that wait for the object. Several become one
// method, PARLEY.BATCH, where the object has it: one round of the backend instead
// of many. Each still has a reply of its own, they take effect in their order, and
// nothing is asked for before what was asked earlier has been answered. Commands
// are kept in the encoding that they have in a batch. Pure.
//
// A whole transaction may be one entry. Replies that the port has made to later commands wait here
// too, so that those commands do not end the batch.
//
// A queue that holds only reads needs no method, if the node permits it to read from the replica.
// Neither does one whose writes turn out to change nothing.
//
// A backend that is partitioned by key gets one such method for successive commands on one key.
// Without PortFacts::ordered_pipelines, it gets one for each key at once, and replies wait for
// those of earlier commands.
#pragma once

#include <map>
#include <vector>

#include "apps/kv/ask.h"
#include "apps/kv/dry_run_forecast.h"
#include "apps/kv/reply_encoder.h"
#include "apps/kv/reply_estimate.h"
#include "apps/kv/session_host.h"

namespace parley::resp {

struct ReadPermit;

class DataQueue {
 public:
  /// What every cluster version takes as one method, less the start of a batch.
  static constexpr std::size_t joined_bytes_max = (std::size_t{1} << 20) - 128;
  /// A larger call shares no batch with other clients, and a larger queue is full.
  static constexpr std::size_t queue_bytes_max = std::size_t{256} << 10;

  explicit DataQueue(const PortFacts& facts) : facts_(facts), joins_(facts.commands.has_batch()) {}

  bool empty() const { return entries_.empty(); }
  std::size_t size() const { return entries_.size(); }
  std::size_t bytes() const { return queued_bytes() + early_bytes_; }
  /// Whether the client waits for more than one reply from the queue.
  bool has_several() const { return size() > 1 || !own_replies_.empty(); }
  /// What to reserve for the replies to the commands that were last taken.
  std::size_t replies_bytes_max() const { return reply_bytes_; }
  bool has_room() const;
  /// `info` is null if the object does not list the command. `silent`: the client wants no reply.
  /// `caller` is empty, or PARLEY.AS with its arguments. `is_tracked`: the client may cache the
  /// reply.
  void push(WordViews words, const CommandInfo* info, std::uint32_t database, bool silent,
            const Words& caller = {}, bool is_tracked = false);
  /// Takes the result of encode_exec, without watched keys. `name` is EXEC as the client wrote it.
  /// `pops`: it is to be treated as one pop.
  void push_transaction(ByteView method, std::string_view name, ReplyEstimate replies, bool silent,
                        bool pops);
  /// Keeps a reply until the last entry has been answered. Precondition: the queue is not empty.
  void push_own_reply(const CommandReply& reply, Protocol protocol);
  bool is_tracked(std::size_t index) const { return entries_[index].is_tracked; }
  /// Whether the client waits for the reply of a pop.
  bool has_pops() const;

  /// Effect: the first commands of the queue are asked for. Precondition: not
  /// empty, and nothing is being asked for. `pop_prefix` is from PopTicket::begin.
  Ask take(ByteView pop_prefix = {});
  /// Likewise, with one call for each partition.
  Ask take_by_partition();
  /// Makes the next `answer` write errors in place of the replies of pops.
  void withhold_pops() { withholds_pops_ = true; }
  /// Whether `result` is that of such calls, of which one failed for lack of a quorum.
  bool has_failed_part(std::optional<ByteView> result) const;
  /// One of the commands that are being asked for, as the client sent it.
  Words words_asked(std::size_t index) const;
  /// The same without a copy. Any change of the queue invalidates them.
  std::vector<std::string_view> views_asked(std::size_t index) const;
  /// Effect: those commands leave the queue, or the first of them, and their replies are appended
  /// to `out`; none, when they have to be asked for in another way. `result`: an encoded
  /// CallResult, or nullopt if no answer came. The commands share `took` in the host's statistics.
  void answer(std::optional<ByteView> result, SessionHost& host, std::string& out,
              Protocol protocol, Duration took = {});

  // Direct reads, in data_queue_direct.cc. The preconditions of the first two are those of `take`.
  bool can_read_directly() const;
  /// Asks for the permission. `answer` takes a failure to get it.
  Ask take_for_direct_read();
  /// If one command was asked for, as many of its words as fit into `room`; otherwise none. They
  /// are valid until the queue changes.
  WordViews lone_read(std::span<std::string_view> room) const;
  /// Appends the replies to the first of the commands asked for, and returns their number. It stops
  /// at about `room` bytes, and before a command that needs a call.
  std::size_t read_directly(ReadPermit& permit, std::size_t room, SessionHost& host,
                            std::string& out, Protocol protocol);
  /// Those commands leave the queue, and share `took`. Precondition: `count` is not 0.
  void end_direct_read(std::size_t count, SessionHost& host, Duration took);
  /// Makes can_read_directly false until a call has been answered.
  void require_call() { needs_call_ = true; }

  // Dry runs, in data_queue_dry_runs.cc.
  /// Whether a queue with writes should be read directly too. To be called once for each Ask.
  bool expects_no_change(SessionHost& host);
  /// Takes the result of `read_directly`, before those commands leave the queue.
  void learn_from_dry_runs(std::size_t answered, SessionHost& host);

 private:
  struct Entry {
    const CommandInfo* info;
    std::size_t end;              ///< In `encoded_`.
    std::size_t own_replies_end;  ///< In `own_replies_`, of those that follow its reply.
    std::uint32_t words_count;
    ReplyEstimate replies;
    std::uint8_t added_count;  ///< The words that the port has put in front.
    bool alone;                ///< It may not be part of a batch.
    bool silent;
    bool is_tracked;
    bool is_transaction = false;
    bool pops = false;

    bool is_read() const { return info != nullptr && info->reads; }
  };

  /// The commands of one partition that are being asked for.
  struct Part {
    std::vector<std::size_t> positions{};
    bool reads = false;
  };

  /// With the entries, a full queue has under 6,000 commands, which every cluster version accepts.
  std::size_t queued_bytes() const {
    return encoded_.size() + entries_.size() * sizeof(Entry) + own_replies_.size();
  }
  Bytes take_expected_partitions();
  ByteView encoding_of(std::size_t position) const;
  Bytes method_of(std::span<const std::size_t> positions) const;
  void answer_parts(std::optional<ByteView> result, SessionHost& host, Protocol protocol,
                    Duration took);
  void answer_part(const Part& part, std::optional<ByteView> result, SessionHost& host,
                   Protocol protocol);
  void keep_early(std::size_t position, std::string reply);
  void release_early(std::string& out);
  void answer_joined(std::optional<ByteView> result, SessionHost& host, std::string& out,
                     Protocol protocol, Duration took);
  void append_counted(std::string& out, Reader& replies, SessionHost& host,
                      Protocol protocol) const;
  std::size_t join_count(std::size_t bytes_max) const;
  Bytes method_start(ByteView& rest) const;
  Bytes method_with_prefixes(ByteView pop_prefix) const;
  bool only_reads(ByteView start, ByteView rest) const;
  void answer_each(Reader replies, std::size_t count, SessionHost& host, std::string& out,
                   Protocol protocol);
  void decode_commands(std::size_t first, ReadPermit& permit) const;
  DryRunForecast::Kind kind_of(std::size_t position) const;
  bool passes_rehearsal(SessionHost& host);
  static void count_error_reply(std::string_view error, SessionHost& host);
  void end_reply(std::size_t position, std::size_t start, SessionHost& host,
                 std::string& out) const;
  static CommandStatistics::Totals* totals_of(const Entry& entry, SessionHost& host);
  std::string_view own_replies_after(std::size_t position) const;
  void drop(std::size_t count);

  const PortFacts& facts_;
  Bytes encoded_;
  std::vector<Entry> entries_;
  std::string own_replies_;
  std::string exec_name_;
  std::size_t asked_ = 0;  ///< Commands of the queue in the method being asked for.
  std::size_t reply_bytes_ = 0;
  bool reads_ = false;  ///< That method changes nothing.
  bool joins_;
  bool withholds_pops_ = false;
  bool needs_call_ = false;
  DryRunForecast forecast_;
  std::vector<Part> parts_;
  std::size_t dropped_ = 0;
  std::size_t expected_ = 0;  ///< The backend has had a hint of the commands before this one.
  /// Replies that wait for earlier ones, by `dropped_` plus the position of their command.
  std::map<std::size_t, std::string> early_;
  std::size_t early_bytes_ = 0;
};

/// Whether a call failed for lack of a quorum, or got no answer.
bool is_cluster_failure(std::optional<ByteView> result);

/// The reply in an encoded CallResult; nullopt unless the call has succeeded.
std::optional<CommandReply> reply_if_applied(std::optional<ByteView> result);

/// The call of a method. `reads`: it changes no state.
Call call_of(const PortFacts& facts, Bytes method, bool reads);

/// What a call of the object tells a client. `reads`: it changes no state.
CommandReply reply_of(const PortFacts& facts, const std::optional<CallResult>& result, bool reads,
                      SessionHost& host);

}  // namespace parley::resp
