// SPDX-License-Identifier: Apache-2.0
//
// Runs the host of `parley run` on a thread, and carries the application's requests to the threads
// of its nodes.
#include "apps/libraries/parley/node.h"

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <future>
#include <mutex>
#include <thread>

#include "apps/host/code/plugin_observer.h"
#include "apps/host/os/log.h"
#include "apps/host/os/processor_time.h"
#include "apps/host/startup/exit_codes.h"
#include "apps/host/startup/host_setup.h"
#include "apps/host/startup/local_nodes.h"
#include "apps/libraries/node/local_port.h"
#include "apps/libraries/node/object_adapter.h"
#include "apps/text/suggestion.h"
#include "core/kernel/dapp_factory.h"

namespace parley::node {
namespace {

constexpr std::chrono::hours wait_time_max{24 * 365};
/// A node answers by a call's deadline, unless its thread is stuck.
constexpr Duration stuck_node_grace = 2s;
constexpr Duration ready_poll_interval = 10ms;
/// How long `stop` lets calls finish.
constexpr Duration last_calls_time_max = 1s;

/// Threads that start while this lives never get the application's signals, nor die of SIGPIPE.
class BlockedSignals {
 public:
  BlockedSignals() {
    sigset_t blocked;
    sigfillset(&blocked);
    for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGPROF}) sigdelset(&blocked, fault);
    pthread_sigmask(SIG_BLOCK, &blocked, &before_);
  }
  ~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;

 private:
  sigset_t before_{};
};

Status status_of(const Error& error) {
  return {error.message, exit_code::of(error.code)};
}

Duration bounded(std::chrono::milliseconds timeout) {
  return std::clamp<std::chrono::milliseconds>(timeout, {}, wait_time_max);
}

std::string without_last_newlines(std::string text) {
  while (text.ends_with('\n')) text.pop_back();
  return text;
}

ApplicationObjects adapted(const std::map<std::string, InitialState>& objects) {
  ApplicationObjects all;
  for (const auto& [name, initial] : objects) {
    all.emplace(name, std::make_shared<ObjectAdapter>(initial.object));
  }
  return all;
}

enum class Access { Call, Input, Replica };

/// The nodes that offer this access to the instance; nullopt if it is of another kind.
std::optional<PrincipalSet> nodes_with(Access access, const Deployment& deployment,
                                       const InstanceRoute& route) {
  if (const DAppEntry* const dapp = dapp_of(deployment, route.id)) {
    return access == Access::Call ? std::optional{dapp->hosts} : std::nullopt;
  }
  if (deployment.object(route.id) != nullptr) {
    const ObjectEntry& object = *deployment.object(route.id);
    if (access == Access::Input) return std::nullopt;
    if (!object.is_byzantine()) return object.hosts();
    return access == Access::Call ? object.clients : object.membership.members;
  }
  if (access != Access::Input || route.roles.empty()) return std::nullopt;
  PrincipalSet players;
  route.hosts.for_each([&](PrincipalId host) {
    if (route.role_of(host) != nullptr) players.insert(host);
  });
  return players;
}

/// A value that another thread provides, or drops when the node stops.
template <class T>
class Awaited {
 public:
  std::function<void(T)> provider() {
    const auto promise = std::make_shared<std::promise<T>>();
    future_ = promise->get_future();
    return [promise](T value) { promise->set_value(std::move(value)); };
  }
  std::optional<T> get(CallbackQueue& callbacks, Duration timeout) {
    const CallbackQueue::Waiting waiting{callbacks};
    if (future_.wait_for(timeout) != std::future_status::ready) return std::nullopt;
    try {
      return future_.get();
    } catch (const std::future_error&) {
      return std::nullopt;
    }
  }

 private:
  std::future<T> future_;
};

}  // namespace

class Node::Impl {
 public:
  using Work = std::function<void(LocalPort&, InstanceId)>;

  explicit Impl(Options options)
      : options_(std::move(options)),
        objects_(adapted(options_.objects)),
        file_(options_.file,
              {options_.plugin_directories.begin(), options_.plugin_directories.end()}, &objects_) {
  }

  void start() {
    Status opened = open();
    const std::lock_guard lock{mutex_};
    status_ = std::move(opened);
    if (!status_) return;
    phase_ = Phase::Running;
    thread_ = std::thread{[this] { run(); }};
  }

  void close() {
    static_cast<void>(stop());
    if (thread_.joinable()) thread_.join();
    callbacks.close();
  }

  Status status() const {
    const std::lock_guard lock{mutex_};
    return status_;
  }

  Status stop() {
    {
      const CallbackQueue::Waiting waiting{callbacks};
      std::unique_lock lock{mutex_};
      if (phase_ == Phase::Running) {
        phase_ = Phase::Stopping;
        changed_.wait_for(lock, last_calls_time_max, [this] { return calls_ == 0; });
        if (host_ != nullptr) host_->stop();
      }
      changed_.wait(lock, [this] { return phase_ == Phase::Stopped; });
    }
    callbacks.drain();
    return status();
  }

  Status reload() {
    Awaited<ReloadOutcome> outcome;
    {
      const std::lock_guard lock{mutex_};
      if (phase_ != Phase::Running) return not_running();
      host_->reload(outcome.provider());
    }
    const std::optional<ReloadOutcome> done = outcome.get(callbacks, wait_time_max);
    if (!done) return {"the node stopped", exit_code::unavailable};
    return done->applied ? Status{} : Status{done->message, exit_code::configuration};
  }

  Status readiness(Duration timeout) {
    for (const PrincipalId id : nodes_) {
      Awaited<std::string> reason;
      {
        const std::lock_guard lock{mutex_};
        if (phase_ != Phase::Running) return not_running();
        LocalPort& port = *ports_.at(id);
        port.post([&port, tell = reason.provider()] { tell(port.unready_because()); });
      }
      const std::string why = reason.get(callbacks, timeout).value_or("it does not respond");
      if (!why.empty()) return {name_of(id) + " is not ready: " + why, exit_code::unavailable};
    }
    const std::lock_guard lock{mutex_};
    return phase_ == Phase::Running ? Status{} : not_running();
  }

  bool is_running() const {
    const std::lock_guard lock{mutex_};
    return phase_ == Phase::Running;
  }

  /// Runs `work` on the thread of a node that offers the access, unless it returns an error.
  Status post(Access access, const std::string& name, const std::string& node, const Work& work) {
    const std::lock_guard lock{mutex_};
    if (phase_ != Phase::Running) return not_running();
    const InstanceRoute* const route = current_->instance(name);
    const std::optional<PrincipalSet> able =
        route == nullptr ? std::nullopt : nodes_with(access, current_->deployment, *route);
    if (!able) return {unknown_name(access, name), exit_code::usage};
    for (const auto& [id, port] : ports_) {
      if (!able->contains(id) || (!node.empty() && node != port->name())) continue;
      port->post([work, at = port.get(), instance = route->id] { work(*at, instance); });
      return {};
    }
    return {"this process runs no node " + (node.empty() ? "" : "'" + node + "' ") + "that " +
                (access == Access::Call ? "takes calls of '" : "hosts '") + name + "'",
            exit_code::usage};
  }

  /// `deliver` runs exactly once, on any thread.
  void request(Access access, const std::string& name, Method method, const CallOptions& options,
               Callback deliver) {
    count_calls(1);
    const auto reply = std::make_shared<PendingReply>(
        [this, tell = std::move(deliver)](CallReply result) {
          tell(std::move(result));
          count_calls(-1);
        },
        SteadyClock::now() + bounded(options.timeout));
    if (options.timeout.count() <= 0) {
      return reply->fail(CallStatus::BadRequest, "timeout: expected at least 1 ms");
    }
    const auto kept = std::make_shared<Method>(std::move(method));
    const Status posted = post(access, name, options.node, [=](LocalPort& port, InstanceId id) {
      if (access == Access::Input) {
        return port.submit(id, {std::move(kept->name), std::move(kept->arguments)}, reply);
      }
      kept->arguments.insert(kept->arguments.begin(), std::move(kept->name));
      port.call(id, kept->arguments, reply);
    });
    if (!posted) reply->fail(CallStatus::BadRequest, posted.error);
  }

  CallReply wait_for(Access access, const std::string& name, Method method,
                     const CallOptions& options) {
    Awaited<CallReply> reply;
    request(access, name, std::move(method), options, reply.provider());
    return reply.get(callbacks, bounded(options.timeout) + stuck_node_grace)
        .value_or(CallReply{.status = CallStatus::Unknown, .error = "the node does not respond"});
  }

  Callback on_callback_thread(Callback done) {
    return [this, kept = std::move(done)](CallReply reply) mutable {
      if (!kept) return;
      callbacks.push([tell = std::move(kept), result = std::move(reply)]() mutable {
        tell(std::move(result));
      });
    };
  }

  CallbackQueue callbacks;

 private:
  enum class Phase { Running, Stopping, Stopped };

  Status open() {
    std::string problems;
    std::string warnings;
    const bool runs_all = options_.node.empty();
    const auto names = runs_all ? std::vector<std::string>{} : std::vector{options_.node};
    std::variant<OpenedDeployment, int> opening = file_.open(names, &problems, &warnings);
    if (const int* code = std::get_if<int>(&opening))
      return {without_last_newlines(problems), *code};
    const OpenedDeployment& opened =
        opened_.emplace(std::get<OpenedDeployment>(std::move(opening)));
    const Result<std::shared_ptr<const Tables>> tables =
        opened.tables(processor_time, observe_plugin);
    if (!tables) return status_of(tables.error());
    current_ = tables_ = *tables;
    if (!warnings.empty()) log_warning("parley", without_last_newlines(warnings));
    const Result<std::vector<PrincipalId>> nodes = chosen_nodes(opened.deployment, names);
    if (!nodes) return {nodes.error().message, exit_code::usage};
    Result<HostOptions> setup = host_options(file_, opened, tables_, *nodes, runs_all);
    if (!setup) return status_of(setup.error());
    setup->owns_process = false;
    setup->reload.applied =
        [this, first = setup->reload.applied](const std::shared_ptr<const Tables>& next) {
          first(next);
          const std::lock_guard changing{mutex_};
          current_ = next;
        };
    Result<std::unique_ptr<Host>> host = Host::open(std::move(*setup));
    if (!host) return status_of(host.error());
    if (const auto kept = file_.keep_running_document(); !kept) return status_of(kept.error());
    host_ = std::move(*host);
    nodes_ = *nodes;
    for (const PrincipalId id : nodes_) {
      ports_.emplace(id,
                     std::make_unique<LocalPort>(host_->node(id), callbacks, options_.on_output));
    }
    return {};
  }

  void run() {
    const parley::Status done = host_->run();
    std::unique_lock lock{mutex_};
    if (!done) status_ = status_of(done.error());
    if (!done && host_->found_violation()) status_.exit_code = exit_code::check_failed;
    phase_ = Phase::Stopping;
    {
      // Destroying them ends the calls that are left, which takes the lock.
      const std::unique_ptr<Host> host = std::move(host_);
      const auto ports = std::move(ports_);
      lock.unlock();
    }
    if (!done) {
      log_error("parley", done.error().message);
      const auto tell = [this, error = done.error().message] { options_.on_failure(error); };
      if (options_.on_failure) callbacks.push(tell);
    }
    lock.lock();
    phase_ = Phase::Stopped;
    changed_.notify_all();
  }

  void count_calls(int change) {
    const std::lock_guard lock{mutex_};
    calls_ += change;
    if (calls_ == 0) changed_.notify_all();
  }

  Status not_running() const {
    return status_ ? Status{"the node was stopped", exit_code::unavailable} : status_;
  }

  const std::string& name_of(PrincipalId id) const {
    return tables_->deployment.principals[id.value].name;
  }

  std::string unknown_name(Access access, const std::string& name) const {
    std::vector<std::string> names;
    for (const InstanceRoute& route : current_->instances) {
      if (nodes_with(access, current_->deployment, route)) names.push_back(route.name);
    }
    const std::string kind = access == Access::Input  ? "a program"
                             : access == Access::Call ? "an object or a DApp"
                                                      : "an object";
    return "expected " + kind + " of the deployment (" +
           (names.empty() ? "it has none" : listed(names)) + "), found '" + name + "'";
  }

  const Options options_;
  const ApplicationObjects objects_;
  RunningDeployment file_;
  std::optional<OpenedDeployment> opened_;
  std::shared_ptr<const Tables> tables_;
  std::vector<PrincipalId> nodes_;

  mutable std::mutex mutex_;  ///< Guards all that follows.
  std::condition_variable changed_;
  Phase phase_ = Phase::Stopped;
  Status status_;
  std::shared_ptr<const Tables> current_;  ///< Of the latest reload.
  int calls_ = 0;
  std::unique_ptr<Host> host_;
  std::map<PrincipalId, std::unique_ptr<LocalPort>> ports_;
  std::thread thread_;
};

Node::Node(Options options) {
  const BlockedSignals blocked;
  impl_ = std::make_unique<Impl>(std::move(options));
  impl_->start();
}

Node::~Node() {
  impl_->close();
}

void Node::set_logger(Logger logger) {
  set_log_handler(std::move(logger));
}

Status Node::status() const {
  return impl_->status();
}

Status Node::wait_until_ready(std::chrono::milliseconds timeout) {
  const SteadyClock::time_point deadline = SteadyClock::now() + bounded(timeout);
  while (true) {
    Status ready = impl_->readiness(std::max<Duration>(deadline - SteadyClock::now(), 1s));
    if (ready || !impl_->is_running() || SteadyClock::now() >= deadline) return ready;
    std::this_thread::sleep_for(ready_poll_interval);
  }
}

Status Node::reload() {
  return impl_->reload();
}

Status Node::stop() {
  return impl_->stop();
}

CallReply Node::call(const std::string& target, std::string method,
                     std::vector<std::string> arguments, const CallOptions& options) {
  return impl_->wait_for(Access::Call, target, {std::move(method), std::move(arguments)}, options);
}

void Node::start_call(const std::string& target, Method method, Callback done,
                      const CallOptions& options) {
  impl_->request(Access::Call, target, std::move(method), options,
                 impl_->on_callback_thread(std::move(done)));
}

CallReply Node::submit(const std::string& program, std::string input,
                       std::vector<std::string> arguments, const CallOptions& options) {
  return impl_->wait_for(Access::Input, program, {std::move(input), std::move(arguments)}, options);
}

void Node::start_submit(const std::string& program, Method input, Callback done,
                        const CallOptions& options) {
  impl_->request(Access::Input, program, std::move(input), options,
                 impl_->on_callback_thread(std::move(done)));
}

std::optional<std::string> Node::leader(const std::string& object, const CallOptions& options) {
  Awaited<std::optional<std::string>> name;
  const Status posted = impl_->post(
      Access::Replica, object, options.node,
      [tell = name.provider()](LocalPort& port, InstanceId id) { tell(port.leader(id)); });
  if (!posted) return std::nullopt;
  return name.get(impl_->callbacks, bounded(options.timeout)).value_or(std::nullopt);
}

std::shared_ptr<const void> Node::replica(const std::string& object, const std::type_info& type,
                                          const CallOptions& options) {
  const Duration timeout = bounded(options.timeout);
  Awaited<LocalPort::State> awaited;
  const Status posted =
      impl_->post(Access::Replica, object, options.node,
                  [timeout, tell = awaited.provider()](LocalPort& port, InstanceId id) {
                    port.read_committed(id, timeout, tell);
                  });
  if (!posted) return nullptr;
  const LocalPort::State state = awaited.get(impl_->callbacks, timeout).value_or(nullptr);
  if (state == nullptr || state->get(type) == nullptr) return nullptr;
  return {state, state->get(type)};
}

Status Node::watch_replica(const std::string& object, const std::type_info& type,
                           const std::function<void(const void*)>& changed,
                           const CallOptions& options) {
  Awaited<bool> started;
  Status posted =
      impl_->post(Access::Replica, object, options.node,
                  [&type, changed, tell = started.provider()](LocalPort& port, InstanceId id) {
                    tell(port.watch(id, type, changed));
                  });
  if (!posted) return posted;
  // It has no time limit, because a watch that was reported as failed must never call back.
  const std::optional<bool> found = started.get(impl_->callbacks, wait_time_max);
  if (!found) return {"the node stopped", exit_code::unavailable};
  if (*found) return {};
  return {"object '" + object + "' has another class, or its backend shows no committed state",
          exit_code::usage};
}

}  // namespace parley::node
