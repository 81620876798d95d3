// SPDX-License-Identifier: Apache-2.0
//
// The adapter for topologies in C, which only c_adapters.cc includes. It hides epochs from the
// plugin: each epoch gets a new state, and each token begins with its epoch as a varint.
#pragma once

#include <optional>

#include "core/api/topology.h"
#include "core/loader/c_state.h"

namespace parley::c_adapters {

/// Serves one call of the plugin.
class CSeat : public parley_c_seat {
 public:
  CSeat(const std::string& plugin, const SeatPlace& place, Seat& seat, TokenSink& tokens)
      : parley_c_seat{sizeof(parley_c_seat), nullptr, place.self, place.members},
        plugin_(plugin),
        epoch_(place.epoch),
        seat_(seat),
        tokens_(tokens) {
    token = &output_;
    announce = [](parley_c_seat* c) {
      of(c).require(c->self == 0, "it called announce at a member that does not lead");
      of(c).seat_.announce({of(c).epoch_, ++c->round}, of(c).results_.emplace_back());
      return c_bytes(of(c).results_.back());
    };
    learn = [](parley_c_seat* c, std::uint64_t number, parley_c_bytes announcement) {
      if (c->self == 0 || number <= c->round) return;
      c->round = number;
      of(c).seat_.learn({of(c).epoch_, number}, of(c).view(announcement));
    };
    contribute = [](parley_c_seat* c) {
      of(c).seat_.contribute({of(c).epoch_, c->round}, of(c).results_.emplace_back());
      return c_bytes(of(c).results_.back());
    };
    fold = [](parley_c_seat* c, parley_c_bytes left, parley_c_bytes right) {
      of(c).seat_.fold(of(c).view(left), of(c).view(right), of(c).results_.emplace_back());
      return c_bytes(of(c).results_.back());
    };
    finish = [](parley_c_seat* c, std::uint64_t number, Seats who, parley_c_bytes aggregate) {
      of(c).require(c->self == 0, "it called finish at a member that does not lead");
      of(c).seat_.finish({of(c).epoch_, number}, who, of(c).view(aggregate));
    };
    send = [](parley_c_seat* c, std::uint32_t member) { of(c).send_token(member); };
  }

 private:
  static CSeat& of(parley_c_seat* seat) { return *static_cast<CSeat*>(seat); }
  ByteView view(parley_c_bytes bytes) const { return bytes_from_c(plugin_, bytes); }
  void require(bool holds, const char* violation) const {
    if (!holds) stop_for_c_plugin(plugin_, violation);
  }
  void send_token(std::uint32_t member) {
    require(member < members, "it sent a token to a member that does not exist");
    Bytes framed;
    Writer{framed}.varint(epoch_.value);
    Writer{framed}.raw(std::exchange(token_, {}));
    tokens_.send(member, framed);
  }

  const std::string& plugin_;
  Epoch epoch_;
  Seat& seat_;
  TokenSink& tokens_;
  std::list<Bytes> results_;
  Bytes token_;
  COutput output_{plugin_, token_};
};

class CAggregation final : public Aggregation {
 public:
  using Functions = parley_c_topology_functions;

  CAggregation(SharedTable<Functions> table, const Config& config)
      : table_(std::move(table)), config_(std::make_shared<const Config>(config)) {}

  void configure(const SeatPlace& place) override {
    if (place.epoch <= place_.epoch) return;
    const CConfig config{*table_, *config_};
    state_.emplace(table_, table_->create(&config), "create");
    place_ = place;
    learnt_ = 0;
  }
  void tick(Seat& seat, TokenSink& tokens) override { call(table_->tick, seat, tokens); }
  void on_change(Seat& seat, TokenSink& tokens) override {
    call(table_->on_change, seat, tokens, 0);
  }
  void hurry(Seat& seat, TokenSink& tokens) override { call(table_->on_change, seat, tokens, 1); }
  void on_token(std::uint32_t from, ByteView token, Seat& seat, TokenSink& tokens) override {
    Reader reader{token};
    const Epoch epoch{reader.varint()};
    if (!reader.ok() || from >= place_.members) return;
    if (epoch != place_.epoch) return tokens.ignored({epoch, 0});
    call(table_->on_token, seat, tokens, from, c_bytes(reader.rest()));
  }
  void encode(StateWriter& writer) const override {
    for (const std::uint64_t number :
         {place_.epoch.value, std::uint64_t{place_.members}, std::uint64_t{place_.self}, learnt_})
      writer.varint(number);
    if (state_) state_->encode(writer);
  }
  std::unique_ptr<Aggregation> clone() const override {
    return std::make_unique<CAggregation>(*this);
  }

 private:
  template <class Function, class... Arguments>
  void call(Function function, Seat& seat, TokenSink& tokens, Arguments... arguments) {
    if (function == nullptr || !state_) return;
    CSeat c_seat{table_->plugin, place_, seat, tokens};
    c_seat.round = learnt_;
    function(state_->get(), &c_seat, arguments...);
    learnt_ = c_seat.round;
  }

  SharedTable<Functions> table_;
  std::shared_ptr<const Config> config_;
  SeatPlace place_{};
  std::uint64_t learnt_ = 0;
  std::optional<State<Functions>> state_;  ///< Empty before the first epoch.
};

class CTopologyFactory final : public CFactory<TopologyFactory, CAggregation::Functions> {
 public:
  static constexpr std::size_t table_size_min = offsetof(Functions, parent) + sizeof(void*);

  static const char* invalid_member(const Functions& table) {
    if (table.tick == nullptr) return "tick";
    return table.on_token == nullptr ? "on_token" : nullptr;
  }

  bool folds_repeatedly() const override {
    return (table_->guarantees & PARLEY_GUARANTEE_FOLDS_ONCE) == 0;
  }
  std::unique_ptr<Aggregation> create(const Config& config) const override {
    return std::make_unique<CAggregation>(table_, config);
  }
  std::uint32_t parent(const Config& config, std::uint32_t member,
                       std::uint32_t members) const override {
    const CConfig settings{*table_, config};
    return table_->parent == nullptr ? 0 : table_->parent(&settings, member, members);
  }
};

}  // namespace parley::c_adapters
