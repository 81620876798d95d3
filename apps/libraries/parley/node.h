// SPDX-License-Identifier: Apache-2.0
//
// parley::node runs nodes of a deployment inside the application's process, on threads of their
// own. They are the same nodes as those of `parley run`. The library handles no signals other
// than those of a crash, and its log goes to stderr.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "object.h"
#include "reply.h"

namespace parley::node {

/// An output of a program or a hierarchy. In outputs, inputs and calls, an argument of type Bytes
/// or string is the bytes themselves. Any other type is written as in `parley watch`: 7, r1, {1,
/// 2}.
struct Output {
  std::string node{};
  std::string program{};
  std::string name{};
  std::vector<std::string> arguments{};
};

struct Options {
  std::string file{};  ///< The deployment.
  /// The node to run. Empty: all nodes, which must be on loopback; missing keys are generated.
  std::string node{};
  /// The application's class for each `[[object]]` with `type = "application"`, by its name.
  std::map<std::string, InitialState> objects{};
  /// Gets every output, in order. If it falls far behind, the node waits for it.
  std::function<void(const Output&)> on_output{};
  /// Runs if a node stops because of an error, such as a failed disk.
  std::function<void(const std::string& error)> on_failure{};
  /// Replaces `[plugins] directories`. The installed plugins are always found.
  std::vector<std::string> plugin_directories{};
};

struct CallOptions {
  std::chrono::milliseconds timeout{10'000};
  /// Which node of this process takes the call. Empty: the first one that can.
  std::string node{};
};

struct [[nodiscard]] Status {
  std::string error{};  ///< Empty on success; otherwise the message that `parley` would print.
  int exit_code = 0;    ///< The status that `parley` would exit with.

  bool ok() const { return exit_code == 0; }
  explicit operator bool() const { return ok(); }
};

/// Any number of threads may use one Node at the same time. All callbacks run on one thread of the
/// Node, one at a time. They may use the Node, but must not destroy it or throw.
class PARLEY_PUBLIC Node {
 public:
  using Callback = std::function<void(CallReply)>;
  using Logger =
      std::function<void(std::string_view level, std::string_view node, std::string_view message)>;

  /// Sends the log of all nodes in the process to `logger` in place of stderr. It gets one line at
  /// a time, on a thread of the library, and must not use a Node. Lines are dropped if it blocks.
  static void set_logger(Logger logger);

  /// Reads the file, recovers the data and starts the node. `status` says whether that worked.
  explicit Node(Options options);
  /// Stops the node.
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  /// The error that kept the node from starting, or that stopped it.
  Status status() const;
  /// Waits until /readyz would say "ready". Otherwise the error says what is missing.
  Status wait_until_ready(std::chrono::milliseconds timeout = std::chrono::seconds{30});
  /// Reads the file again, like `parley reload`.
  Status reload();
  /// Finishes what has begun, within a few seconds, and releases the ports and the data directory.
  /// Every callback has run when it returns, unless a callback calls it.
  Status stop();

  /// Calls a method of an object, exactly once, or a procedure of a DApp. It works on any node.
  CallReply call(const std::string& target, std::string method,
                 std::vector<std::string> arguments = {}, const CallOptions& options = {});
  /// The same without blocking. `done` runs exactly once.
  void start_call(const std::string& target, Method method, Callback done,
                  const CallOptions& options = {});

  /// Gives a program or a hierarchy an input. Ok: it has taken the input. NotApplied: it is too
  /// busy, and the application may try again.
  CallReply submit(const std::string& program, std::string input,
                   std::vector<std::string> arguments = {}, const CallOptions& options = {});
  /// The same without blocking. Inputs of one thread reach the program in order.
  void start_submit(const std::string& program, Method input, Callback done,
                    const CallOptions& options = {});

  /// The leader of the object as far as the node knows. It is a hint, and never a lock.
  std::optional<std::string> leader(const std::string& object, const CallOptions& options = {});

  /// This node's replica of an application's object. It has only committed methods, but may lack
  /// the latest ones, and it never changes. Null: there is no such replica of class T.
  template <class T>
  std::shared_ptr<const T> committed(const std::string& object, const CallOptions& options = {}) {
    return std::static_pointer_cast<const T>(replica(object, typeid(T), options));
  }
  /// Calls `changed` with the committed state now, and again after it has changed. One call may
  /// cover several methods.
  template <class T>
  Status watch(const std::string& object, std::function<void(const T&)> changed,
               const CallOptions& options = {}) {
    const auto typed = [call = std::move(changed)](const void* state) {
      call(*static_cast<const T*>(state));
    };
    return watch_replica(object, typeid(T), typed, options);
  }

 private:
  std::shared_ptr<const void> replica(const std::string& object, const std::type_info& type,
                                      const CallOptions& options);
  Status watch_replica(const std::string& object, const std::type_info& type,
                       const std::function<void(const void*)>& changed, const CallOptions& options);

  class __attribute__((visibility("hidden"))) Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace parley::node
