// SPDX-License-Identifier: Apache-2.0
//
// The object engine: a machine around a backend's machine that serves whole
// calls (core/api/call.h). It pulls, invokes and pushes until the call's mode is
// satisfied, gives calls the session and sequence under which the replicated
// state memoises them, and sends calls to the member that owns the object's
// time, where the backend says who that is. On a node that is no member all calls
// go to one that is, and from there to the owner. Where an Oracle says who is there,
// it proposes other members to the backend. Everything else passes through.
//
// Once its host has submitted settings, methods carry the cluster version and the memory quota
// (cluster_settings.h) until the log has them. Before that it writes what release 0.1.0 wrote, so
// traces of that release replay.
//
// From cluster version 4 on, a method that exceeds one log entry is uploaded piece by piece, and a
// large result of a forwarded call is fetched part by part (engine_large.cc).
//
// The loop is around the whole triple, with one request id: once preempted,
// repeating the push alone never succeeds (the macro on the ADO slides spins).
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "core/api/call.h"
#include "core/api/direct_backend.h"
#include "core/api/machine.h"
#include "core/api/object.h"
#include "core/api/restart_observer.h"
#include "core/objects/caretaker.h"
#include "core/objects/method_clock.h"
#include "core/objects/push_history.h"
#include "core/objects/session_object.h"
#include "core/objects/standing.h"

namespace parley {

/// Statement types from here on are the kernel's own; a machine uses lower ones.
inline constexpr StatementType type_forward{0xFF00};
inline constexpr StatementType type_forward_answer{0xFF01};
inline constexpr StatementType type_host_report{0xFF02};
inline constexpr StatementType type_result_part{0xFF03};
inline constexpr StatementType type_fetch_part{0xFF04};
inline constexpr StatementType type_forward_pending{0xFF05};
/// The host's ports. Each is answered at once, with no value.
inline constexpr PortId port_engine_settings{0xFE10};  ///< Takes encode_engine_settings.
inline constexpr PortId port_host_reports{0xFE11};     ///< Takes any number of append_host_report.
inline constexpr PortId port_engine_hosts{0xFE12};     ///< Takes encode_engine_hosts.
/// Takes encode_host_clock. Only a Byzantine backend serves it, on replicas and on clients.
inline constexpr PortId port_host_clock{0xFE13};
inline constexpr PortId port_engine_time{0xFE14};  ///< Takes a varint, for MethodClock.
/// Takes a u64, and makes one attempt to log a mark with that id. The answer is a CallResult.
inline constexpr PortId port_engine_mark{0xFE1A};
inline constexpr PortId port_engine_freeze{0xFE41};  ///< Likewise for a method with freeze_prefix.
/// Takes a Call of an idempotent method of the replicated object itself, which is not wrapped.
inline constexpr PortId port_engine_unwrapped{0xFE42};
/// Logs a Call without an id even if it reads. Its session and sequence follow the kind of an Ok.
inline constexpr PortId port_engine_named{0xFE44};
inline constexpr std::size_t host_report_size_max = 256;
/// The engine's own timer; a backend uses lower ones.
inline constexpr TimerId timer_engine_tick{0x8000'0000};
/// Requests of the engine to its backend carry this bit; nobody else's do.
inline constexpr std::uint64_t engine_request_bit = std::uint64_t{1} << 62;
/// What every backend takes as one method, less the room for its session. From cluster version 4
/// on, a Call without an id may have up to large_method_size_max.
inline constexpr std::size_t call_method_size_max = logged_method_size_max - 64;

struct EngineSpec {
  /// Must be the SessionObject that the backend was made with, or outlive both;
  /// answers what a method reads and touches.
  const Object& object;
  /// Backend commits any number of methods (PARLEY_GUARANTEE_LOG), so sessions exist.
  bool memoises = true;
  /// Backend keeps partitions apart (PARLEY_GUARANTEE_PARTITIONS).
  bool partitions = false;
  /// Who is a member or may become one.
  PrincipalSet hosts{};
  /// Backend changes its members (PARLEY_GUARANTEE_RECONFIGURES), and an Oracle says who is there.
  std::optional<CaretakerOptions> caretaker{};
  /// The most that this node announces; equal to that of the SessionObject.
  std::uint32_t version_supported = cluster_version_supported;
  /// Under PARLEY_GUARANTEE_BYZANTINE: the only nodes that take calls. Nothing is forwarded.
  PrincipalSet clients{};
  /// This node's own copy of `object`, if the backend was made with one that reports marks.
  std::shared_ptr<const SessionObject> marked{};
  /// Added to the branches that callers see, so that a successor takes none of its predecessor's.
  Branch branch_offset = 0;
};

/// `quota`: what this node proposes from now on. `offered_version`: the cluster version that it
/// announces, if it supports it. `agreed_version`: one that another host has seen in the log.
/// `absent`: members that the cluster version need not wait for.
Bytes encode_engine_settings(const QuotaProposal& quota,
                             std::uint32_t offered_version = cluster_version_baseline,
                             std::uint32_t agreed_version = cluster_version_baseline,
                             const PrincipalSet& absent = {});
/// `hosts`: the nodes that host the object after a reload has added some.
Bytes encode_engine_hosts(const PrincipalSet& hosts);
/// `now_ms`: this host's wall clock. `probes`: an idle client makes an empty call, so that every
/// node has recent evidence of whether the replicas make progress.
Bytes encode_host_clock(std::uint64_t now_ms, bool probes);
/// The report is sent once, unacknowledged, and shows up in host_reports() of that node's engine.
void append_host_report(Bytes& value, PrincipalId to, ByteView report);

/// Names one forwarded attempt of a member, and its answer.
struct ForwardId {
  std::uint64_t life = 0;    ///< The member's.
  std::uint64_t number = 0;  ///< Grows by one within a life.
  std::uint64_t call = 0;    ///< The member's call that makes the attempt.

  void write(Writer& out) const;
  static ForwardId read(Reader& in);
  friend auto operator<=>(const ForwardId&, const ForwardId&) = default;
};

class ObjectEngine final : public Machine, public RestartObserver {
 public:
  static constexpr Duration tick = 10ms;
  static constexpr std::size_t calls_max = 4'096;
  /// A forwarded attempt is given up after this long without a sign of progress.
  static constexpr std::uint32_t forward_ticks = 50;
  /// An upload has at least this much time left after each piece.
  static constexpr std::uint32_t piece_ticks = 500;
  /// A larger result of a forwarded call is sent in parts.
  static constexpr std::size_t forwarded_result_size_max = std::size_t{1} << 20;

  ObjectEngine(const EngineSpec& spec, std::unique_ptr<Machine> backend)
      : spec_(spec),
        backend_(std::move(backend)),
        observed_(dynamic_cast<const ObservableBackend*>(backend_.get())),
        direct_(dynamic_cast<DirectBackend*>(backend_.get())),
        caretaker_(spec.caretaker) {}

  void step(const Input& input, Effects& effects) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Machine> clone() const override;
  SharedBytes rename(StatementType type, const SharedBytes& record,
                     const Renaming& renaming) const override;
  std::optional<PrincipalId> principal_named(std::string_view name) const override;
  void on_peer_restarted(PrincipalId peer) override;

  const Machine& backend() const { return *backend_; }
  const Standing& standing() const { return standing_; }
  bool is_byzantine() const { return !spec_.clients.empty(); }
  /// False on a replica of a Byzantine backend, whose answers alone prove nothing.
  bool takes_calls() const { return !is_byzantine() || spec_.clients.contains(self_); }
  /// Whether the backend has the one log and the announcing members that a ClientCallId needs.
  bool supports_ids() const { return spec_.memoises && !spec_.partitions; }
  std::uint32_t version_supported() const { return spec_.version_supported; }
  std::uint32_t offered_version() const { return offered_version_; }
  const PrincipalSet& absent_members() const { return absent_; }

  /// What the host submitted last; nullopt if it has not yet.
  const std::optional<SettingsChange>& settings() const { return settings_; }
  /// Whether the host should submit its settings again, so that the supported version is announced.
  bool has_to_announce() const;
  /// Whether the log has answered this node's announcement, and so has told it the version.
  bool has_announced() const { return announced_epoch_.has_value(); }
  /// The latest report of each other host.
  const std::map<PrincipalId, SharedBytes>& host_reports() const { return reports_; }
  /// Under a Byzantine backend: how many messages each other host has sent to this one.
  const std::map<PrincipalId, std::uint64_t>& message_counts() const { return message_counts_; }
  /// This node's replica, valid until the next step; null if the backend does not show one.
  const SessionObject* committed_state() const;
  /// Null unless the backend keeps one log for the whole object.
  StateMarks* marks() const { return spec_.marked == nullptr ? nullptr : spec_.marked->marks(); }
  std::shared_ptr<const void> marks_owner() const { return spec_.marked; }
  /// How much longer a call may take because this node's disk is slow.
  Duration disk_allowance() const { return disk_ticks_ * tick; }
  std::uint64_t uploaded_pieces() const { return uploaded_pieces_; }
  bool started_with_data() const { return started_with_data_; }
  /// The version and the quota under which this node's next write would be applied.
  std::uint32_t cluster_version() const;
  std::uint64_t memory_quota() const;
  /// Nullopt if the backend or the object does not say.
  std::optional<std::uint64_t> memory_used() const;

 private:
  using CallId = std::uint64_t;

  /// Who is to be told: a caller on this node, or another member's engine.
  struct Asker {
    std::optional<PrincipalId> member;  ///< None: this node.
    ForwardId forward{};                ///< The member's.
    RequestId request{};                ///< The caller's.
    bool wants_name = false;            ///< It has used port_engine_named.
  };

  /// Which forwards of one life of a member were taken, so that a repeated
  /// statement is no second attempt: all below the window, and some in it.
  struct Taken {
    std::uint64_t life = 0;
    std::uint64_t highest = 0;
    std::uint64_t before = 0;  ///< Bit i: highest - 1 - i was taken.
    bool take(std::uint64_t number);
  };
  /// Of a member's latest lives, the one heard of last in front: a statement of
  /// the life before may still be under way.
  using TakenLives = std::array<Taken, 2>;

  enum class Stage : std::uint8_t { Waiting, Pulling, Invoking, Pushing, Forwarded };

  struct ActiveCall {
    Asker asker;
    CallMode mode;
    std::uint32_t attempts_left;
    std::uint32_t ticks_left;
    Bytes method;          ///< As the caller gave it.
    bool memoised;         ///< Sent under the session, so that every attempt counts once.
    bool opens = false;    ///< The engine's own: opens the session.
    bool wrapped = false;  ///< Already as the backend takes it (a forwarded call).
    Stage stage = Stage::Waiting;
    std::uint32_t wait_ticks = 0;  ///< Waiting, or Forwarded: until the next attempt.
    std::uint32_t failures = 0;
    SessionId session = 0;           ///< Of all its attempts; 0: none was made.
    Branch branch = 0;               ///< Pulled by it.
    bool pushed = false;             ///< Some attempt was pushed and not refused.
    bool pushed_before = false;      ///< The same, without the attempt under way.
    std::uint32_t stage_number = 0;  ///< Tells the answers of different attempts apart.
    /// Forwarded: to whom. Refused: who would serve it, if that is known.
    std::optional<PrincipalId> owner{};
    std::uint64_t forward = 0;  ///< Forwarded: under which number.
    bool redirected = false;    ///< In this attempt it was sent on to whoever the first one named.
    /// If there is one, the call needs no session.
    std::shared_ptr<const ClientCallId> id{};
    bool only_reads = false;
    /// A handover has made it wait. A delayed copy of that attempt may still be applied.
    bool was_deferred = false;
    /// The engine's own, without an asker: opens the uploads' session, or times or cancels one.
    bool serves_uploads = false;
    bool needs_preparing = false;  ///< Of an upload.
    std::size_t uploaded = 0;      ///< Where its next piece begins.
    Bytes fetched{};               ///< Forwarded: the parts of a large result so far.

    bool is_upload() const { return !wrapped && method.size() > call_method_size_max; }
    /// Whether the attempt is a piece that cannot apply the method.
    bool stages_piece() const {
      return is_upload() && method.size() - uploaded > method_piece_size;
    }
  };

  /// A large result that another member is fetching.
  struct HeldResult {
    SharedBytes value;
    std::uint32_t ticks_left;
  };

  // Inputs.
  void on_submit(Submit submit, Effects& effects);
  void on_call(const Submit& submit, Effects& effects);
  void on_forward(const Deliver& deliver, Effects& effects);
  void on_forward_answer(const Deliver& deliver, Effects& effects);
  void on_forward_pending(const Deliver& deliver, Effects& effects);
  void report_pending(ActiveCall& call, Effects& effects);
  void extend_forwards(PrincipalId owner, std::uint64_t first);
  bool follows_progress() const { return reached(cluster_version_waits); }
  void on_tick(Effects& effects);
  void on_own_delay(const Submit& submit);
  void on_peer_delay(const Deliver& deliver);
  void draw_life(const Submit& submit, Effects& effects);
  void begin_life(const Drawn& drawn, Effects& effects);
  bool take_forward(PrincipalId member, const ForwardId& id);
  void answer_forward(const Asker& asker, CallResultKind kind, ByteView value,
                      std::optional<PrincipalId> owner, Effects& effects);
  ActiveCall* awaiting(const ForwardId& id, PrincipalId issuer, Effects& effects);
  void on_forwarded_result(CallId id, ActiveCall& call, ByteView result, Effects& effects);
  std::optional<CallResult> refusal_of(const Call& call, Effects& effects) const;

  // Large methods and results, in engine_large.cc.
  bool reached(std::uint32_t version) const;
  bool allows_large_values() const { return reached(cluster_version_large_values); }
  bool admit_upload(CallId id, ActiveCall& call, Effects& effects);
  void continue_upload(CallId id, ActiveCall& call, ByteView progress, Effects& effects);
  void cancel_upload(SessionCall call, Effects& effects);
  SharedBytes next_piece(CallId id, const ActiveCall& call) const;
  bool hold_result(const Asker& asker, ByteView value, Effects& effects);
  void send_part(PrincipalId member, const ForwardId& id, std::uint64_t offset, Effects& effects);
  void on_fetch_part(const Deliver& deliver, Effects& effects);
  void on_result_part(const Deliver& deliver, Effects& effects);

  // For the host, in engine_settings.cc.
  void on_settings(const Submit& submit, Effects& effects);
  void on_hosts(const Submit& submit, Effects& effects);
  void on_mark(const Submit& submit, Effects& effects);
  void on_reports(const Submit& submit, Effects& effects);
  void on_report(const Deliver& deliver, Effects& effects);
  void on_invoke(const Submit& submit, Effects& effects);
  std::optional<SettingsChange> pending_change() const;
  Bytes with_settings(Bytes method) const;

  // Calls with a ClientCallId, in engine_ids.cc.
  std::optional<CallResult> refusal_of_id(const Call& call) const;
  void await_version(ActiveCall& call, Effects& effects);
  void on_version_learned(Effects& effects);
  void end_identified(CallId id, ActiveCall& call, ByteView result, Effects& effects);

  // A node that is no member hears nothing of who owns the time, and asks.
  bool stands_outside() const {
    return !is_byzantine() && !members_->members.empty() && !members_->members.contains(self_);
  }
  PrincipalId whom_to_ask();
  void ask_from_now_on(PrincipalId server);
  void ask_another_than(PrincipalId silent);

  // The backend: steps it with what is queued until nothing is.
  void pass(const Input& input, Effects& effects);
  void drain(Effects& effects);
  void sort_out(Effects& from_backend, Effects& effects);
  void ask(CallId id, ActiveCall& call, PortId port, Bytes value);
  bool reads_locally(const ActiveCall& call) const;
  bool call_directly(RequestId request, Effects& effects);

  // The members, where they have a caretaker.
  void propose_members();
  void on_proposed(const Outcome& outcome, Effects& effects);
  void on_outcome(RequestId request, ByteView value, Effects& effects);

  // One call.
  void add(ActiveCall call, Effects& effects);
  void attempt(CallId id, ActiveCall& call, Effects& effects);
  void refresh_stamp(ActiveCall& call, Effects& effects);
  void after_pull(CallId id, ActiveCall& call, const Outcome& outcome, Effects& effects);
  void after_push(CallId id, ActiveCall& call, const Outcome& outcome, ByteView result,
                  Effects& effects);
  void forward(CallId id, ActiveCall& call, PrincipalId owner, Effects& effects);
  void succeed(CallId id, ActiveCall& call, ByteView result, Effects& effects);
  void divert(CallId id, ActiveCall& call, ByteView result, Effects& effects);
  void attempt_failed(CallId id, ActiveCall& call, OutcomeKind why, Effects& effects);
  void end(CallId id, CallResultKind kind, ByteView value, Effects& effects);
  void end(CallId id, const CallResult& result, Effects& effects) {
    end(id, result.kind, result.value, effects);
  }
  void session_forgotten(CallId id, ActiveCall& call, Effects& effects);
  void open_session(Effects& effects);
  Bytes announcement_method() const;
  void resume_waiting(Effects& effects);
  CallResult failure_of(const ActiveCall& call) const;
  bool understands(const ActiveCall& call, ByteView result) const;
  SharedBytes wrapped_method(CallId id, const ActiveCall& call) const;
  std::uint64_t answered_below(const ActiveCall& call) const;
  void keep_ticking(Effects& effects);
  static const Object* without_sessions(const Object& object);
  static void encode_call_state(StateWriter& out, const ActiveCall& call);

  EngineSpec spec_;
  std::unique_ptr<Machine> backend_;
  const ObservableBackend* observed_;  ///< The backend, if it is one.
  DirectBackend* direct_;              ///< Likewise.
  /// The deployment's object, without the sessions around it.
  const Object* bare_object_ = without_sessions(spec_.object);
  std::optional<Caretaker> caretaker_;
  PushHistory pushes_;
  MethodClock clock_;
  PrincipalId self_{};
  SharedMembership members_ = std::make_shared<const Membership>();  ///< As far as is known here.
  std::optional<PrincipalId> asked_{};  ///< By a node that is no member.

  SessionId session_ = 0;  ///< 0: none yet.
  /// Uploads take long. In `session_` they would keep the results of all later calls in the state.
  SessionId upload_session_ = 0;
  std::map<std::pair<PrincipalId, ForwardId>, HeldResult> held_results_;
  bool opening_ = false;
  std::optional<SettingsChange> settings_{};
  std::uint32_t offered_version_ = cluster_version_baseline;
  PrincipalSet absent_{};
  std::uint32_t version_checks_ = 0;  ///< That found it too low for a waiting call with an id.
  Epoch opening_epoch_{};             ///< Of the members when opening_ was set.
  std::optional<Epoch> announced_epoch_{};  ///< The same, of the last announcement in the log.
  bool ticking_ = false;
  std::uint32_t disk_ticks_ = 0;  ///< Added to forward_ticks while this node's disk is slow.
  CallId next_call_ = 1;          ///< Also the sequence of the call in its session. 0: none.
  std::map<CallId, ActiveCall> calls_;
  /// Drawn with the first call: an answer to an earlier life of this node must
  /// not be taken for one to this. 0: not drawn.
  std::uint64_t life_ = 0;
  /// The backend's reply during on_outcome(). The caller's reply takes over its memory.
  SharedBytes* outcome_ = nullptr;
  std::uint64_t forwards_ = 0;  ///< How many this life made.
  std::map<PrincipalId, TakenLives> taken_;
  struct EarlyCall {
    RequestId request;
    PortId port;
    Bytes value;
  };
  std::optional<EarlyCall> early_;  ///< Waits for the Drawn that follows at once.

  struct Queued {
    RequestId request;
    PortId port;
    Bytes value;  ///< Empty for a pull of the whole object, which a direct call may replace.
  };
  std::deque<Queued> queue_;  ///< For the backend; empty between inputs, but for a Draw.
  bool drawing_ = false;      ///< A Draw waits for its Drawn.
  Effects from_backend_;      ///< Of one pass; kept for its room, empty between them.
  Standing standing_;         ///< Told, never acted on, and so no part of the encoding.
  std::map<PrincipalId, SharedBytes> reports_;           ///< Likewise.
  std::map<PrincipalId, std::uint64_t> message_counts_;  ///< Likewise.
  std::uint64_t uploaded_pieces_ = 0;                    ///< Likewise.
  bool replays_old_trace_ = false;
  bool started_with_data_ = false;  ///< Likewise.
};

}  // namespace parley
