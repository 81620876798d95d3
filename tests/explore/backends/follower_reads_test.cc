// SPDX-License-Identifier: Apache-2.0
//
// Every behaviour of reads at a follower of multi_paxos. The first member writes, and tells the
// second one when the write is answered. That member reads once as soon as it follows, and once
// more when it is told. The second read must see the write.
#include "core/api/direct_backend.h"
#include "core/objects/engine.h"
#include "tests/explore/backends/explored_register.h"

namespace parley::follower_reads_test {
namespace {

constexpr PrincipalId reader{1};
constexpr StatementType type_written{0xF000};
constexpr RequestId early_read{1001};
constexpr RequestId late_read{1002};

struct Reads {
  Bytes method;
  Bytes fresh_result;
  bool some_fresh = false;
  bool some_stale = false;
};

class ReadingMember final : public Machine {
 public:
  ReadingMember(std::unique_ptr<Machine> backend, PrincipalId self, Reads& reads)
      : backend_(std::move(backend)), self_(self), reads_(reads) {}

  void step(const Input& input, Effects& effects) override {
    const auto* const submit = std::get_if<Submit>(&input);
    const auto* const deliver = std::get_if<Deliver>(&input);
    pushed_ = pushed_ || (submit != nullptr && submit->port == port_push);
    if (deliver != nullptr && deliver->type == type_written) return read(late_read, effects);
    Effects own;
    backend_->step(input, own);
    if (self_ == reader && !read_early_) read(early_read, own);
    for (Effect& effect : own) {
      if (const auto* reply = std::get_if<Reply>(&effect)) on_reply(*reply, effects);
      effects.push_back(std::move(effect));
    }
  }
  void encode(StateWriter& out) const override {
    out.flag(pushed_);
    out.flag(read_early_);
    backend_->encode(out);
  }
  std::unique_ptr<Machine> clone() const override {
    auto copy = std::make_unique<ReadingMember>(backend_->clone(), self_, reads_);
    copy->pushed_ = pushed_;
    copy->read_early_ = read_early_;
    return copy;
  }

 private:
  void read(RequestId request, Effects& effects) {
    auto& direct = dynamic_cast<DirectBackend&>(*backend_);
    if (!direct.takes_follower_reads()) return;
    read_early_ = true;
    direct.step_call({request, SharedBytes{reads_.method}, true, true, 1}, effects);
  }
  void on_reply(const Reply& reply, Effects& effects) {
    const Outcome outcome = decode_outcome(reply.value).value();
    if (outcome.kind != OutcomeKind::Ok) return;
    if (pushed_) effects.push_back(Send{reader, type_written, {}});
    if (reply.request != late_read) return;
    (outcome.value == reads_.fresh_result ? reads_.some_fresh : reads_.some_stale) = true;
  }

  std::unique_ptr<Machine> backend_;
  PrincipalId self_;
  Reads& reads_;
  bool pushed_ = false;
  bool read_early_ = false;
};

Exploration explore_reads(const std::string& folder, Reads& reads) {
  const testing::ExploredRegister deployed{build_root() + folder + "/multi_paxos.so", 2};
  System system = deployed.system();
  const std::unique_ptr<Object> written = system.initial->clone();
  written->apply(written->parse_method("put a").value());
  reads.method = written->parse_method("get").value();
  reads.fresh_result = written->apply(reads.method);
  InstanceRoute& route = system.instances.front();
  route.create = [create = route.create, &reads](PrincipalId self, Component* component) {
    const std::unique_ptr<Machine> engine = create(self, component);
    return std::make_unique<ReadingMember>(dynamic_cast<ObjectEngine&>(*engine).backend().clone(),
                                           self, reads);
  };
  ExploreOptions options = deployed.options({"put a"});
  options.timers = 0;
  options.states_max = 1'000'000;
  return explore(system, options, [&](const Exploration&) { return !reads.some_stale; });
}

TEST(FollowerReadsTest, AReadSeesEveryWriteThatWasAnsweredBeforeIt) {
  Reads reads;
  const Exploration found = explore_reads("/plugins/backend", reads);
  EXPECT_TRUE(found.exhausted());
  EXPECT_EQ(found.states, 543U);
  EXPECT_TRUE(reads.some_fresh);
  EXPECT_FALSE(reads.some_stale);
}

TEST(FollowerReadsTest, TheMutantsAnswerAStaleRead) {
  for (const std::string mutant : {"ReadIgnoresIndex", "ReadSharesEarlierRequest"}) {
    Reads reads;
    explore_reads("/tests/mutations/" + mutant, reads);
    EXPECT_TRUE(reads.some_stale) << mutant;
  }
}

}  // namespace
}  // namespace parley::follower_reads_test
