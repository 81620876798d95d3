// SPDX-License-Identifier: Apache-2.0
//
// The adapter for backends in C, which only c_adapters.cc includes. It passes each call on
// unchanged, because the LogHost checks the preconditions for plugins in any language.
#pragma once

#include "core/api/log_backend.h"
#include "core/loader/c_state.h"

namespace parley::c_adapters {

/// Serves one call of the plugin.
class CLog : public parley_c_log {
 public:
  CLog(const std::string& plugin, LogHost& host)
      : parley_c_log{sizeof(parley_c_log)}, plugin_(plugin), host_(host) {
    using Log = parley_c_log*;
    using Number = std::uint64_t;
    message = &output_;
    self = [](Log log) { return of(log).host_.self().value; };
    members = [](Log log) { return of(log).keep(of(log).host_.members()); };
    followers = [](Log log) { return of(log).keep(of(log).host_.followers()); };
    compacted = [](Log log) { return of(log).host_.compacted(); };
    committed = [](Log log) { return of(log).host_.committed(); };
    last = [](Log log) { return of(log).host_.last(); };
    term = [](Log log, Number index) { return of(log).host_.term(index); };
    entry = [](Log log, Number index) { return c_bytes(of(log).host_.entry(index)); };
    saved = [](Log log) { return c_bytes(of(log).host_.saved()); };
    append = [](Log log, Number in_term, parley_c_bytes bytes) {
      of(log).host_.append(in_term, bytes_from_c(of(log).plugin_, bytes));
    };
    truncate = [](Log log, Number index) { of(log).host_.truncate(index); };
    save = [](Log log, parley_c_bytes bytes) {
      of(log).host_.save(bytes_from_c(of(log).plugin_, bytes));
    };
    send = [](Log log, std::uint32_t to) {
      of(log).host_.send(PrincipalId{to}, SharedBytes{std::exchange(of(log).message_, {})});
    };
    commit = [](Log log, Number index) { of(log).host_.commit(index); };
    lead = [](Log log, Number in_term) { of(log).host_.lead(in_term); };
    follow = [](Log log, std::uint32_t id) {
      of(log).host_.follow(id == PARLEY_C_NOBODY ? std::nullopt : std::optional{PrincipalId{id}});
    };
    fetch_state = [](Log log, Number index) { of(log).host_.fetch_state(index); };
  }

 private:
  static CLog& of(parley_c_log* log) { return *static_cast<CLog*>(log); }
  parley_c_principals keep(const PrincipalSet& set) { return sets_.emplace_back(set).view(); }

  const std::string& plugin_;
  LogHost& host_;
  Bytes message_;
  COutput output_{plugin_, message_};
  std::list<CPrincipals> sets_;
};

class CLogProtocol final : public LogProtocol {
 public:
  using Functions = parley_c_backend_functions;

  CLogProtocol(const SharedTable<Functions>& table, const CConfig& config)
      : state_(table, table->create(&config), "create") {}

  void start(LogHost& log) override { call(state_.table().start, log); }
  void campaign(LogHost& log) override { call(state_.table().campaign, log); }
  void propose(LogHost& log) override { call(state_.table().propose, log); }
  void receive(LogHost& log, PrincipalId from, ByteView message) override {
    call(state_.table().receive, log, from.value, c_bytes(message));
  }
  void tick(LogHost& log) override { call(state_.table().tick, log); }
  void encode(StateWriter& writer) const override { state_.encode(writer); }
  std::unique_ptr<LogProtocol> clone() const override {
    return std::make_unique<CLogProtocol>(*this);
  }

 private:
  template <class Function, class... Arguments>
  void call(Function function, LogHost& host, Arguments... arguments) {
    CLog log{state_.table().plugin, host};
    function(state_.get(), &log, arguments...);
  }

  State<Functions> state_;
};

class CBackendFactory final : public CFactory<LogBackendFactory, CLogProtocol::Functions> {
 public:
  static constexpr std::size_t table_size_min = offsetof(Functions, tick) + sizeof(void*);

  static const char* invalid_member(const Functions& table) {
    if (table.start == nullptr) return "start";
    if (table.campaign == nullptr) return "campaign";
    if (table.propose == nullptr) return "propose";
    if (table.receive == nullptr) return "receive";
    return table.tick == nullptr ? "tick" : nullptr;
  }

  std::unique_ptr<LogProtocol> create_protocol(const Config& config) const override {
    return std::make_unique<CLogProtocol>(table_, CConfig{*table_, config});
  }
};

}  // namespace parley::c_adapters
