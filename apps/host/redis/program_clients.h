// SPDX-License-Identifier: Apache-2.0
//
// Connects the clients of the Redis port to the programs of their node. It submits their inputs,
// reads outputs from the ProgramEvents that HTTP serves too, and keeps the blocked readers. It
// buffers nothing for a client, so a slow reader costs no memory. Belongs to the node's thread.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "apps/host/node/client_port.h"
#include "apps/kv/served_programs.h"
#include "apps/kv/session_host.h"

namespace parley::resp {

class ProgramClients final : public ServedPrograms {
 public:
  /// Both outlive it.
  ProgramClients(const ClientPortParts& parts, const PortFacts& facts);

  void submit(const std::string& program, const Words& input, const Ask::Done& done) override;
  void read(const OutputsQuery& query, const Ask::Done& done) override;
  void wait(std::uint64_t client, const OutputsQuery& query, const Ask::Done& done) override;
  bool unblock(std::uint64_t client, const std::string& error) override;
  std::size_t waiting_count() const override { return readers_.size(); }

  /// Wakes the readers of that program.
  void on_output(InstanceId program);
  /// Wakes the readers whose program is no longer served here, or has been replaced.
  void on_reload();
  /// Refuses the blocked readers, and all that would block or submit from now on.
  void stop();

 private:
  struct Reader {
    InstanceId program;
    OutputsQuery query;
    SteadyClock::time_point deadline;
    Ask::Done done;
  };

  Result<InstanceId> find(const std::string& program) const;
  CommandReply page_of(const OutputsQuery& query) const;
  bool has_news(const OutputsQuery& query) const;
  void release(std::uint64_t client, ByteView result);
  void on_deadline();

  const ClientPortParts& parts_;
  const PortFacts& facts_;
  std::map<std::uint64_t, Reader> readers_;  ///< By client.
  std::set<std::pair<InstanceId, std::uint64_t>> by_program_;
  std::set<std::pair<SteadyClock::time_point, std::uint64_t>> by_deadline_;
  LoopTimer timer_;
  bool is_stopped_ = false;
};

}  // namespace parley::resp
