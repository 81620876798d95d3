// SPDX-License-Identifier: Apache-2.0
//
// What the cluster scenarios of a backend (scenarios.h) can do to a key-value store. One driver
// simulates the nodes and another runs them as processes; both are in apps/parley/matrix. There is
// one thread, and clients make progress only inside `await`.
#pragma once

#include <functional>
#include <memory>
#include <numeric>

#include "apps/lab/redis/flat_reply.h"
#include "core/base/duration.h"
#include "core/base/result.h"

namespace parley::matrix {

using resp::FlatReply;
using resp::Words;

/// Node 0 is named r1.
using NodeIndex = std::uint32_t;
using Nodes = std::vector<NodeIndex>;

inline constexpr const char* store_object = "kv";

inline std::string node_name(NodeIndex node) {
  return 'r' + std::to_string(node + 1);
}

/// What a scenario needs beyond the plain deployment.
enum class Extra : std::uint8_t { None, Standby, SmallQuota, CuttableLink, RemovableMember };

/// The members come first, then the gateway of a Byzantine backend, and last the standby.
struct Layout {
  static constexpr std::pair<NodeIndex, NodeIndex> cuttable_link{1, 2};
  static constexpr std::size_t small_quota_mib = 2;

  bool has_gateway = false;
  Extra extra = Extra::None;

  /// A Byzantine backend needs four.
  Nodes members() const {
    const std::size_t replicas = extra == Extra::RemovableMember ? 5 : 4;
    return first(has_gateway ? replicas : 3);
  }
  /// The nodes with a Redis port.
  Nodes ports() const { return has_gateway ? Nodes{members().back() + 1} : members(); }
  NodeIndex standby() const { return ports().back() + 1; }
  Nodes nodes() const { return first(standby() + (extra == Extra::Standby ? 1 : 0)); }

 private:
  static Nodes first(std::size_t count) {
    Nodes nodes(count);
    std::iota(nodes.begin(), nodes.end(), 0);
    return nodes;
  }
};

/// The buffers of a connection. The driver closes it once no client holds it.
struct Stream {
  std::string unsent;
  std::string received;
  bool is_closed = false;
};

enum class Stop : std::uint8_t { Kill, Terminate };

class Cluster {
 public:
  virtual ~Cluster() = default;

  virtual Duration now() const = 0;
  /// Lets time pass until the condition holds, which is tested at least once per `interval`.
  bool await(Duration patience, const std::function<bool()>& condition, Duration interval = 20ms) {
    for (const Duration end = now() + patience; !condition();) {
      if (now() >= end) return false;
      advance(std::min(interval, end - now()));
      if (background_) background_();
    }
    return true;
  }
  void sleep(Duration time) {
    await(time, [] { return false; });
  }
  /// The task runs whenever time has passed. It must not wait.
  void set_background(std::function<void()> task) { background_ = std::move(task); }

  virtual void start(NodeIndex node) = 0;
  /// The error says how a node failed while it terminated.
  virtual Status stop(NodeIndex node, Stop how) = 0;
  /// Set if the node has ended by itself. The code Io means that it refused to use its disk.
  virtual std::optional<Error> exit_of(NodeIndex node) = 0;
  /// What /readyz objects to; empty if the node is ready.
  virtual std::string unready_reason(NodeIndex node) = 0;
  virtual bool leads(NodeIndex node) = 0;
  virtual std::shared_ptr<Stream> connect(NodeIndex node) = 0;
  /// From now on, Layout::cuttable_link delivers nothing and reports no error.
  virtual void cut_link() = 0;

  virtual std::string stored_bytes(NodeIndex node) = 0;
  /// Precondition of both: the node is stopped.
  virtual void wipe_disk(NodeIndex node) = 0;
  /// False: the disk has no record with this value.
  virtual bool damage_record(NodeIndex node, std::string_view value) = 0;

  // The operator's commands. The code Configuration means that Parley refused one.
  /// `change` is empty, or "add" or "remove" and a name. Returns the members afterwards.
  virtual Result<Words> members(const std::string& object, const Words& change) = 0;
  /// Hands the store over to the same members.
  virtual Status renew() = 0;
  virtual Status export_state() = 0;
  /// Imports the latest export.
  virtual Status import_state() = 0;
  virtual Status reload_mechanisms(const Words& mechanisms) = 0;
  /// Also retires the old keys, unless stored proofs are signed with them.
  virtual Status rotate_keys() = 0;
  virtual Status retire_keys() = 0;

 protected:
  /// Moves the bytes of all streams. It returns early when a stream has received something.
  virtual void advance(Duration most) = 0;

 private:
  std::function<void()> background_;
};

}  // namespace parley::matrix
