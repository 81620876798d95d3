// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/trace/trace.h"

#include <algorithm>
#include <iterator>

#include "apps/checkers/trace/config_codec.h"
#include "apps/checkers/trace/settings.h"
#include "apps/checkers/trace/settings_codec.h"
#include "core/api/configuration.h"
#include "core/api/undefined_expression.h"
#include "core/base/codec.h"
#include "core/base/digest.h"
#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/kernel/dapp_factory.h"
#include "core/kernel/kernel_notes.h"
#include "core/kernel/wires.h"

namespace parley {
namespace {

constexpr std::string_view magic = "PARLEYTR";
constexpr std::uint8_t trace_version = 10;
/// The last that release 0.3.0 wrote. Only the rules of recovery differ.
constexpr std::uint8_t trace_version_earlier_rules = 8;
/// The first with reloads, and with settings in its header.
constexpr std::uint8_t trace_version_settings = 7;
/// Written by 0.1.0. Its Boot has no `loss`, and its frames no count of records.
constexpr std::uint8_t trace_version_min = 5;
/// In the last byte of a Boot, from version 8 on. Its other bits are then `loss` plus 1, or 0.
constexpr std::uint8_t boot_background_bit = 0x80;
/// In front of that byte, once for each suspended instance. Its number and the reason follow.
constexpr std::uint8_t boot_suspension_mark = 0x40;
/// In front of those, if the Boot has `founding`, which follows.
constexpr std::uint8_t boot_founding_mark = 0x41;
/// In front of that, if the Boot has `uses_router`.
constexpr std::uint8_t boot_router_mark = 0x48;
/// In front of that, from version 10 on, if the Boot has `dismisses_torn_appends`.
constexpr std::uint8_t boot_dismissal_mark = 0x49;
constexpr std::size_t part_size_max = limits::frame_size_max * 4;

// Tags of inputs in the order of the variant; numbers are for ever.
enum class Tag : std::uint8_t {
  Boot,
  Arrived,
  Dropped,
  Request,
  Timer,
  Restarted,
  Membership,
  Reload
};

void write_recovered(Writer& out, const Recovered& recovered) {
  out.varint(recovered.snapshot_index.value);
  out.varint(recovered.snapshot_chunks.size());
  for (const Bytes& chunk : recovered.snapshot_chunks) out.bytes(chunk);
  out.varint(recovered.records.size());
  for (const Recovered::Record& record : recovered.records) {
    out.varint(record.index.value);
    out.bytes(record.bytes);
  }
}

std::optional<Founding> read_founding(Reader& in) {
  if (Reader{in}.u8() != boot_founding_mark) return std::nullopt;
  in.u8();
  const std::uint8_t founding = in.u8();
  if (founding > static_cast<std::uint8_t>(Founding::ByAll)) in.fail();
  return static_cast<Founding>(founding);
}

Recovered read_recovered(Reader& in) {
  Recovered recovered;
  recovered.snapshot_index = LogIndex{in.varint()};
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    recovered.snapshot_chunks.push_back(to_bytes(in.bytes()));
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const LogIndex index{in.varint()};
    recovered.records.push_back({index, to_bytes(in.bytes())});
  }
  return recovered;
}

std::uint64_t checksum_of(std::uint32_t length, ByteView payload) {
  Fingerprint sum;
  sum.add(length);
  sum.add(payload);
  return sum.value();
}

void append_part(Bytes& bytes, ByteView payload) {
  Writer out{bytes};
  const auto length = static_cast<std::uint32_t>(payload.size());
  out.u32(length);
  out.u64(checksum_of(length, payload));
  out.raw(payload);
}

enum class PartState : std::uint8_t { Sound, Torn, Damaged };

/// Effect: `payload` is that of the next part, if it is sound.
PartState read_part(Reader& in, ByteView& payload) {
  const std::uint32_t length = in.u32();
  const std::uint64_t checksum = in.u64();
  if (in.ok() && length > part_size_max) return PartState::Damaged;
  payload = in.raw(length);
  if (!in.ok()) return PartState::Torn;
  return checksum_of(length, payload) == checksum ? PartState::Sound : PartState::Damaged;
}

std::uint64_t number_of(const NoteDeclaration* reason) {
  const auto at = std::find(std::begin(kernel_notes::all), std::end(kernel_notes::all), reason);
  PARLEY_ASSERT(at != std::end(kernel_notes::all));
  return static_cast<std::uint64_t>(at - std::begin(kernel_notes::all));
}

PrincipalId read_principal(Reader& in, std::uint32_t principals_count) {
  const std::uint64_t id = in.varint();
  if (id >= principals_count) in.fail();
  return PrincipalId{static_cast<std::uint32_t>(id)};
}

void write_reload(Writer& out, const Reload& reload) {
  out.bytes(reload.settings);
  for (const auto& [instance, recovered] : reload.recovered) {
    out.u16(instance.value);
    write_recovered(out, recovered);
  }
}

Reload read_reload(Reader& in) {
  Reload reload{SharedBytes{in.bytes()}};
  while (in.ok() && in.remaining() > 0) {
    const InstanceId instance{in.u16()};
    if (!reload.recovered.empty() && reload.recovered.rbegin()->first >= instance) in.fail();
    reload.recovered.emplace(instance, read_recovered(in));
  }
  return reload;
}

/// The input of that tag.
std::optional<NodeInput> read_input(Tag tag, Reader& in, std::uint32_t principals_count) {
  switch (tag) {
    case Tag::Boot: {
      Boot boot;
      for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
        const InstanceId instance{in.u16()};
        boot.recovered.emplace(instance, read_recovered(in));
      }
      boot.dismisses_torn_appends = Reader{in}.u8() == boot_dismissal_mark;
      if (boot.dismisses_torn_appends) in.u8();
      boot.uses_router = Reader{in}.u8() == boot_router_mark;
      if (boot.uses_router) in.u8();
      boot.founding = read_founding(in);
      while (Reader{in}.u8() == boot_suspension_mark && in.ok()) {
        in.u8();
        const InstanceId instance{in.u16()};
        boot.suspended[instance] = in.text();
      }
      if (in.ok() && in.remaining() > 0) {
        std::uint8_t loss = in.u8();
        boot.background_writes = loss >= boot_background_bit;
        if (loss == boot_background_bit) return boot;
        if (boot.background_writes) loss -= boot_background_bit + 1;
        if (loss > static_cast<std::uint8_t>(DataLoss::Unbounded)) return std::nullopt;
        boot.loss = static_cast<DataLoss>(loss);
      }
      return boot;
    }
    case Tag::Arrived: {
      const PrincipalId from = read_principal(in, principals_count);
      Result<FrameView> frame = decode_frame(in.bytes(), principals_count);
      if (!frame) return std::nullopt;
      return Arrived{from, *frame};
    }
    case Tag::Dropped: {
      const PrincipalId from = read_principal(in, principals_count);
      const std::uint64_t reason = in.varint();
      if (reason >= std::size(kernel_notes::all)) return std::nullopt;
      return Dropped{from, kernel_notes::all[reason]};
    }
    case Tag::Request: {
      const InstanceId instance{in.u16()};
      const RequestId request{in.varint()};
      const PortId port{in.u16()};
      return Request{instance, request, port, in.bytes()};
    }
    case Tag::Timer: {
      const InstanceId instance{in.u16()};
      const std::uint8_t owner = in.u8();
      if (owner > static_cast<std::uint8_t>(TimerKey::Owner::Bundle)) return std::nullopt;
      return NodeTimerFired{{instance, static_cast<TimerKey::Owner>(owner), in.varint()}};
    }
    case Tag::Restarted:
      return PeerRestarted{read_principal(in, principals_count)};
    case Tag::Membership: {
      const InstanceId instance{in.u16()};
      return NodeMembershipChanged{instance, trace_forms::read_membership(in, principals_count)};
    }
    case Tag::Reload:
      return read_reload(in);
  }
  return std::nullopt;
}

void add(Fingerprint& sum, const Persist& persist) {
  sum.add(persist.change.index());
  if (persist.mode != WriteMode::Blocking) sum.add(static_cast<std::uint64_t>(persist.mode));
  std::visit(overloaded{
                 [&](const Append& append) { sum.add(append.record); },
                 [&](const TruncateSuffix& truncate) { sum.add(truncate.index.value); },
                 [&](const TrimPrefix& trim) { sum.add(trim.index.value); },
                 [&](const Snapshot& snapshot) {
                   sum.add(snapshot.index.value);
                   for (const SharedBytes& chunk : snapshot.chunks) sum.add(chunk);
                 },
             },
             persist.change);
}

void add(Fingerprint& sum, const TimerKey& key) {
  sum.add(key.instance.value);
  sum.add(static_cast<std::uint64_t>(key.owner));
  sum.add(key.timer);
}

void write_instance(Writer& out, const TraceHeader::Instance& instance) {
  out.u16(instance.id.value);
  out.text(instance.name);
  out.text(instance.what);
  out.principals(instance.members);
  out.varint(instance.epoch);
  out.flag(instance.is_object);
  out.flag(instance.has_master);
  out.text(instance.source);
  write_config(out, instance.constants);
}

TraceHeader::Instance read_instance(Reader& in, std::uint32_t principals_count) {
  TraceHeader::Instance instance;
  instance.id = InstanceId{in.u16()};
  instance.name = in.text();
  instance.what = in.text();
  instance.members = in.principals(principals_count);
  instance.epoch = in.varint();
  instance.is_object = in.flag();
  instance.has_master = in.flag();
  instance.source = in.text();
  instance.constants = read_config(in, principals_count);
  return instance;
}

/// If the input is a reload, adds the principals that it appends to the header.
void follow_reload(ByteView input, TraceHeader& header) {
  Reader in{input};
  if (in.u8() != static_cast<std::uint8_t>(Tag::Reload)) return;
  const std::optional<Deployment> next = with_settings({}, in.bytes());
  for (std::size_t i = header.principals.size(); next && i < next->principals.size(); ++i) {
    header.principals.push_back(next->principals[i].name);
  }
}

}  // namespace

Bytes encode_input(const NodeInput& input) {
  Bytes bytes;
  Writer out{bytes};
  out.u8(static_cast<std::uint8_t>(input.index()));
  std::visit(overloaded{
                 [&](const Boot& boot) {
                   out.varint(boot.recovered.size());
                   for (const auto& [instance, recovered] : boot.recovered) {
                     out.u16(instance.value);
                     write_recovered(out, recovered);
                   }
                   if (boot.dismisses_torn_appends) out.u8(boot_dismissal_mark);
                   if (boot.uses_router) out.u8(boot_router_mark);
                   if (boot.founding) {
                     out.u8(boot_founding_mark);
                     out.u8(static_cast<std::uint8_t>(*boot.founding));
                   }
                   for (const auto& [instance, reason] : boot.suspended) {
                     out.u8(boot_suspension_mark);
                     out.u16(instance.value);
                     out.text(reason);
                   }
                   if (boot.background_writes) {
                     const int loss = boot.loss ? static_cast<int>(*boot.loss) + 1 : 0;
                     out.u8(static_cast<std::uint8_t>(boot_background_bit + loss));
                   } else if (boot.loss) {
                     out.u8(static_cast<std::uint8_t>(*boot.loss));
                   }
                 },
                 [&](const Arrived& arrived) {
                   out.varint(arrived.from.value);
                   Bytes frame = to_bytes(arrived.frame.body);
                   Writer{frame}.bytes(arrived.frame.evidence);
                   out.bytes(frame);
                 },
                 [&](const Dropped& dropped) {
                   out.varint(dropped.from.value);
                   out.varint(number_of(dropped.reason));
                 },
                 [&](const Request& request) {
                   out.u16(request.instance.value);
                   out.varint(request.request.value);
                   out.u16(request.port.value);
                   out.bytes(request.value);
                 },
                 [&](const NodeTimerFired& fired) {
                   out.u16(fired.key.instance.value);
                   out.u8(static_cast<std::uint8_t>(fired.key.owner));
                   out.varint(fired.key.timer);
                 },
                 [&](const PeerRestarted& restarted) { out.varint(restarted.peer.value); },
                 [&](const NodeMembershipChanged& change) {
                   out.u16(change.instance.value);
                   trace_forms::write_membership(out, *change.membership);
                 },
                 [&](const Reload& reload) { write_reload(out, reload); },
             },
             input);
  return bytes;
}

std::optional<NodeInput> decode_input(ByteView bytes, std::uint32_t principals_count) {
  Reader in{bytes};
  const std::uint8_t tag = in.u8();
  if (tag > static_cast<std::uint8_t>(Tag::Reload)) return std::nullopt;
  std::optional<NodeInput> input = read_input(static_cast<Tag>(tag), in, principals_count);
  if (!in.finished()) return std::nullopt;
  return input;
}

std::uint64_t digest_of(const NodeOutput& output) {
  Fingerprint sum;
  for (const StoreChange& change : output.persists) {
    sum.add(change.instance.value);
    add(sum, change.persist);
  }
  for (const NodeOutput::Outgoing& outgoing : output.sends) {
    sum.add(outgoing.to.value);
    sum.add(outgoing.frame.body);
    sum.add(outgoing.frame.evidence);
  }
  for (const NodeOutput::TimerChange& timer : output.timers) {
    add(sum, timer.key);
    sum.add(timer.set ? 1 : 0);
    sum.add(static_cast<std::uint64_t>(timer.min.count()));
    sum.add(static_cast<std::uint64_t>(timer.max.count()));
  }
  for (const NodeOutput::Replied& reply : output.replies) {
    sum.add(reply.request.value);
    sum.add(reply.value);
  }
  for (const NodeOutput::Decided& decided : output.decides) {
    sum.add(decided.instance.value);
    sum.add(decided.position);
    sum.add(decided.value);
    sum.add(decided.partition);
  }
  for (const NodeOutput::Told& told : output.outputs) {
    sum.add(told.instance.value);
    sum.add(told.port.value);
    sum.add(told.value);
  }
  for (const NodeOutput::Noted& noted : output.notes) {
    if (noted.note.declaration == &undefined_condition_note) continue;
    if (noted.note.declaration == &kernel_notes::unpacked) continue;  // Older traces lack it.
    sum.add(view_of(noted.note.declaration->name));
    for (const std::uint64_t value : noted.note.values) sum.add(value);
  }
  return sum.value();
}

NamedNote named(const NodeOutput::Noted& noted) {
  return {noted.instance, noted.note.declaration->name, noted.note.values, noted.note.detail};
}

TraceEvent trace_event(Duration at, ByteView input, std::vector<std::uint64_t> chosen,
                       const NodeOutput& output) {
  TraceEvent event{
      .at = at, .input = input, .chosen = std::move(chosen), .output_digest = digest_of(output)};
  event.notes.reserve(output.notes.size());
  for (const NodeOutput::Noted& noted : output.notes) event.notes.push_back(named(noted));
  for (const StoreChange& change : output.persists) {
    if (!std::holds_alternative<Append>(change.persist.change)) continue;
    if (event.appended.empty() || event.appended.back().first != change.instance) {
      event.appended.emplace_back(change.instance, 0);
    }
    ++event.appended.back().second;
  }
  event.in_background = !event.appended.empty() && !output.blocks();
  return event;
}

TraceHeader trace_header(const Tables& tables, PrincipalId node) {
  const Deployment& deployment = tables.deployment;
  TraceHeader header{.principal = node,
                     .deployment = deployment.name,
                     .settings = to_bytes(encode_settings(deployment).view())};
  for (const PrincipalEntry& principal : deployment.principals) {
    header.principals.push_back(principal.name);
  }
  for (const InstanceRoute& route : tables.instances) {
    if (!route.hosts.contains(node)) continue;
    header.instances.push_back(
        {.id = route.id,
         .name = route.name,
         .members = route.membership->members,
         .epoch = route.membership->epoch.value,
         .is_object = deployment.object(route.id) != nullptr,
         .has_master = wire_from(port_configuration, route.wires) != nullptr});
    TraceHeader::Instance& instance = header.instances.back();
    if (instance.is_object) {
      const ObjectEntry& object = *deployment.object(route.id);
      instance.what = "a " + object.object.name + " by " + object.backend.name;
    } else if (deployment.program(route.id) != nullptr) {
      const PluginUse& program = deployment.program(route.id)->program;
      instance.what = program.name;
      instance.source = tables.catalogue->program(program.name)->source();
      instance.constants = program.config;
    } else if (const DAppEntry* dapp = dapp_of(deployment, route.id)) {
      const std::uint64_t digest = dapp->factory->code_digest();
      instance.what =
          "DApp " + dapp->dapp.name + '@' + to_hex(written([&](Writer& out) { out.u64(digest); }));
    }
  }
  return header;
}

void append_header(Bytes& bytes, const TraceHeader& header) {
  Writer file{bytes};
  file.raw(view_of(magic));
  file.u8(header.has_earlier_rules ? trace_version_earlier_rules : trace_version);
  Bytes payload;
  Writer out{payload};
  out.varint(header.principal.value);
  out.varint(header.life);
  out.text(header.deployment);
  out.varint(header.principals.size());
  for (const std::string& name : header.principals) out.text(name);
  out.varint(header.instances.size());
  for (const TraceHeader::Instance& instance : header.instances) write_instance(out, instance);
  out.bytes(header.settings);
  append_part(bytes, payload);
}

void append_event(Bytes& bytes, const TraceEvent& event) {
  Bytes payload;
  Writer out{payload};
  out.varint(static_cast<std::uint64_t>(event.at.count()));
  out.bytes(event.input);
  out.varint(event.chosen.size());
  for (const std::uint64_t value : event.chosen) out.varint(value);
  out.u64(event.output_digest);
  out.varint(event.notes.size());
  for (const NamedNote& note : event.notes) {
    out.u16(note.instance.value);
    out.text(note.name);
    for (const std::uint64_t value : note.values) out.varint(value);
    out.bytes(note.detail);
  }
  out.varint(event.appended.size());
  for (const auto& [instance, records] : event.appended) {
    out.u16(instance.value);
    out.varint(records);
  }
  if (event.in_background) out.flag(true);
  append_part(bytes, payload);
}

Result<TraceReader> TraceReader::open(ByteView bytes) {
  Reader file{bytes};
  if (text_of(file.raw(magic.size())) != magic) {
    return Error{ErrorCode::BadSource, "trace: expected a file that begins with PARLEYTR"};
  }
  const std::uint8_t version = file.u8();
  if (version < trace_version_min || version > trace_version) {
    return Error{ErrorCode::BadSource, "trace: expected version " + std::to_string(trace_version) +
                                           ", found " + std::to_string(version)};
  }
  ByteView payload;
  if (read_part(file, payload) != PartState::Sound) {
    return Error{ErrorCode::BadSource, "trace: the header is damaged or truncated"};
  }
  Reader in{payload};
  TraceReader reader;
  TraceHeader& header = reader.header_;
  const std::uint64_t principal = in.varint();
  header.life = in.varint();
  header.deployment = in.text();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    header.principals.emplace_back(in.text());
  }
  const auto principals_count = static_cast<std::uint32_t>(header.principals.size());
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    header.instances.push_back(read_instance(in, principals_count));
  }
  if (version >= trace_version_settings) header.settings = to_bytes(in.bytes());
  header.has_earlier_rules = version <= trace_version_earlier_rules;
  if (!in.finished() || principal >= principals_count ||
      principals_count > limits::principals_count_max) {
    return Error{ErrorCode::BadSource, "trace: the header is malformed"};
  }
  header.principal = PrincipalId{static_cast<std::uint32_t>(principal)};
  reader.offset_ = bytes.size() - file.remaining();
  reader.rest_ = file.rest();
  return reader;
}

Result<std::optional<TraceEvent>> TraceReader::next() {
  if (rest_.empty()) return std::optional<TraceEvent>{};
  const auto bad = [&](const char* what) {
    return Error{ErrorCode::BadSource, "trace: offset " + std::to_string(offset_) + ": " + what};
  };
  Reader file{rest_};
  ByteView payload;
  const PartState state = read_part(file, payload);
  if (state == PartState::Damaged) return bad("checksum mismatch; the trace is damaged");
  if (state == PartState::Torn) {
    torn_ = true;  // The writer was killed in the middle of its last event.
    rest_ = {};
    return std::optional<TraceEvent>{};
  }

  Reader in{payload};
  TraceEvent event;
  event.at = Duration{static_cast<std::int64_t>(in.varint())};
  event.input = in.bytes();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    event.chosen.push_back(in.varint());
  }
  event.output_digest = in.u64();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    NamedNote note;
    note.instance = InstanceId{in.u16()};
    note.name = in.text();
    for (std::uint64_t& value : note.values) value = in.varint();
    note.detail = in.bytes();
    event.notes.push_back(note);
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const InstanceId instance{in.u16()};
    event.appended.emplace_back(instance, in.varint());
  }
  event.in_background = in.remaining() > 0;
  if (event.in_background && !in.flag()) in.fail();
  if (!in.finished()) return bad("an event whose length does not match its fields");
  follow_reload(event.input, header_);
  offset_ += rest_.size() - file.remaining();
  rest_ = file.rest();
  return std::optional<TraceEvent>{std::move(event)};
}

}  // namespace parley
