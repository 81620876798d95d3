// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/trace/trace.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/interpreted_program.h"
#include "apps/parley/traces/trace_check.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/mended_trace.h"

namespace parley::fuzz {
namespace {

constexpr InstanceId instance{1};

/// One node's part in it needs an input, a choice, an answer and somebody else.
constexpr std::string_view source = R"(PROGRAM P;
CONSTANT Set<Principal> N;
CONSTANT Nat F;
RECORD Vote { Nat n; Set<Principal> who; } KEY (ISSUER, n)
ROLE Node : N {
  VAR Map<Nat, Set<Principal>> votes = {};
  VOLATILE VAR Nat last = 0;
  INPUT vote(Nat n);
  OUTPUT done(Nat n);
  TIMER again;
  FUNCTION Nat more(Nat n) EXTERNAL;
  TRANSITION Ask
  WHEN INPUT vote(n)
  @@{
    Principal one <- CHOOSE p IN N;
    last <- more(n);
    PUBLISH [ME, N, NOONE] Vote(last, {one});
    START again AFTER 5 ms;
  @@}
  TRANSITION Count
  WHEN [q: N >= F + 1, ME, NOONE] Vote v {{ who == ANY; }}
  WHERE NOT v.n IN KEYS(votes)
  @@{
    votes[v.n] <- q;
    OUTPUT done(v.n);
    FORGET [p: N == 1, ME, NOONE] Vote {{ n < v.n; }};
  @@}
  TRANSITION Again
  WHEN TIMEOUT again
  @@{ last <- last + 1; @@}
}
)";

/// The example's events, as a node with that source makes them.
std::vector<Bytes> events_of(const TraceHeader& header) {
  const SourceText text{"p.mommie", std::string{source}};
  Diagnostics ignored;
  mommie::CompiledSource compiled = mommie::compile(text, ignored);
  PARLEY_ASSERT(compiled.ok);
  const mommie::InterpretedProgram program{text, std::move(compiled.analysis.program)};
  const std::unique_ptr<Machine> machine =
      program.create({.self = header.principal,
                      .config = header.instances.front().constants,
                      .engine = &run_role});
  std::vector<Bytes> events;
  const auto step = [&](const NodeInput& taken, const Input& input) {
    Effects effects;
    machine->step(input, effects);
    while (!effects.empty() && std::holds_alternative<Draw>(effects.back())) {
      effects.pop_back();
      machine->step(Drawn{1}, effects);
    }
    const Bytes bytes = encode_input(taken);
    TraceEvent event{.input = bytes};
    for (const Effect& effect : effects) {
      const Note* note = std::get_if<Note>(&effect);
      if (note == nullptr) continue;
      event.notes.push_back({instance, note->declaration->name, note->values, note->detail});
    }
    events.emplace_back();
    append_event(events.back(), event);
  };
  const Recovered nothing;
  step(Boot{}, Start{header.principal, std::make_shared<const Membership>(), nothing});
  const Bytes number{3};
  step(Request{instance, RequestId{1}, PortId{0}, number}, Submit{RequestId{1}, PortId{0}, number});
  const Bytes vote{0, 1, 1};  // Answers without a component are no Nat, so the least one.
  const SharedBytes body = encode_body({.instance = instance,
                                        .type = StatementType{0},
                                        .issuer = PrincipalId{1},
                                        .verifiers = {PrincipalId{0}},
                                        .auditors = {},
                                        .record = SharedBytes{vote}},
                                       {.publication = 1});
  Bytes frame;
  append_frame(frame, {body, {}});
  step(Arrived{PrincipalId{1}, *decode_frame(frame, 3)},
       Deliver{PrincipalId{1}, StatementType{0}, vote});
  step(NodeTimerFired{{instance, TimerKey::Owner::Machine, 0}}, TimerFired{TimerId{0}});
  return events;
}

}  // namespace

int fuzz_trace_check(ByteView bytes) {
  const Result<TraceReport> report = check_traces(
      {{"trace", std::string{text_of(mended_trace(bytes))}}}, {{}, true, std::nullopt, 1});
  if (!report) return report.error().message.empty() ? 1 : refused;
  for (const TraceFinding& found : report->findings) {
    if (found.finding.what.empty()) return 2;
  }
  return accepted;
}

std::vector<Bytes> trace_check_seeds() {
  const TraceHeader header{
      .principal = PrincipalId{0},
      .life = 1,
      .deployment = "d",
      .principals = {"a", "b", "c"},
      .instances = {{.id = instance,
                     .name = "p",
                     .what = "p.mommie",
                     .source = std::string{source},
                     .constants = Config{{{"N", PrincipalSet{PrincipalId{0}, PrincipalId{1}}},
                                          {"F", std::int64_t{1}}}}}}};
  Bytes trace;
  append_header(trace, header);
  for (const Bytes& event : events_of(header)) {
    trace.insert(trace.end(), event.begin(), event.end());
  }
  return {std::move(trace)};
}

}  // namespace parley::fuzz
