// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/tune/timed_run.h"

#include <algorithm>
#include <numeric>

#include "apps/assembly/make_tables.h"
#include "apps/lab/tune/metered_mechanisms.h"
#include "apps/lab/tune/timed_node.h"
#include "apps/lab/world/keys.h"
#include "apps/service/admission_window.h"
#include "apps/text/quantity.h"
#include "core/api/call.h"
#include "core/kernel/upcall.h"
#include "core/objects/engine.h"

namespace parley::tune {
namespace {

/// A run gives up when no operation has completed for this long, or for this many steps per node.
constexpr Duration stall_time_max = 30s;
constexpr std::uint64_t stall_steps_max = 50'000;
/// Operations of each client before the measurement. The first ones wait for an election.
constexpr std::size_t warm_up_rounds = 3;
constexpr RequestId unanswered_request{0};

class TimedRun {
 public:
  TimedRun(const Tables& tables, const Testbed& testbed, Duration& cryptography)
      : tables_(tables),
        load_(testbed.load),
        keys_(tables),
        hardware_(testbed.environment, tables.deployment),
        around_{tables, hardware_, testbed.costs.host, testbed.protocol, cryptography},
        warming_clients_(load_.operations == 1 ? 0 : load_.clients) {
    around_.released = [this](PrincipalId node, const NodeOutput& out) { on_released(node, out); };
    for (std::uint32_t i = 0; i < tables.deployment.principals.size(); ++i) {
      const PrincipalId node{i};
      around_.nodes.push_back(std::make_unique<TimedNode>(around_, node, keys_.of(node)));
    }
  }

  Surroundings& surroundings() { return around_; }

  Result<Prediction> run() {
    boot();
    for (std::size_t i = 0; i < load_.clients; ++i) start({i % load_.entrances.size()});
    const std::uint64_t steps_max = stall_steps_max * around_.nodes.size() + 100 * load_.clients;
    while (latencies_.size() < load_.operations) {
      if (hardware_.now() - progress_at_ > stall_time_max ||
          around_.steps - progress_step_ > steps_max || !hardware_.advance()) {
        return Error{ErrorCode::Unavailable,
                     "the workload stalled after " + quantity(completed_, "operation")};
      }
    }
    return prediction();
  }

 private:
  struct Open {
    std::size_t entrance;
    Duration started{};
    std::size_t round = 0;  ///< How many operations its client has completed.
  };
  struct OpenCall {
    std::vector<Open> operations;
    AdmissionWindow::Ticket ticket;
  };
  using Calls = std::map<std::uint64_t, OpenCall>;
  /// Calls of an object pass a window, as they do in a node. The inputs of a program do not.
  struct Queue {
    std::deque<Open> waiting{};
    AdmissionWindow window{SIZE_MAX};
    bool submits_soon = false;
  };

  void boot() {
    for (std::uint32_t i = 0; i < around_.nodes.size(); ++i) {
      around_.nodes[i]->boot();
      for (std::size_t object = 0; object < tables_.objects.size(); ++object) {
        if (!tables_.deployment.objects[object].hosts().contains(PrincipalId{i}) ||
            dynamic_cast<const SessionObject*>(tables_.objects[object].get()) == nullptr) {
          continue;
        }
        around_.nodes[i]->request(tables_.deployment.objects[object].instance, unanswered_request,
                                  port_engine_settings, SharedBytes{encode_engine_settings({})});
      }
    }
  }

  void start(const Open& open) {
    queues_[open.entrance].waiting.push_back(open);
    around_.nodes[load_.entrances[open.entrance].node.value]->serve_client();
    submit_soon(open.entrance);
  }

  void submit_soon(std::size_t entrance) {
    if (!std::exchange(queues_[entrance].submits_soon, true))
      hardware_.after({},
                      [this, entrance] { submit(load_.entrances[entrance], queues_[entrance]); });
  }

  void submit(const Load::Entrance& entrance, Queue& queue) {
    queue.submits_soon = false;
    while (!queue.waiting.empty() && (entrance.until || queue.window.has_room())) {
      const std::size_t count = std::clamp<std::size_t>(
          queue.window.batch_bytes_max() / load_.operation_bytes, 1,
          std::clamp<std::size_t>(load_.combined_max, 1, queue.waiting.size()));
      const auto end = queue.waiting.begin() + static_cast<std::ptrdiff_t>(count);
      Load::Operation operation = load_.operation(entrance.node, started_ + 1, count);
      started_ += count;
      open_.emplace(started_,
                    OpenCall{{queue.waiting.begin(), end},
                             queue.window.begin(operation.value.size(), hardware_.now())});
      queue.waiting.erase(queue.waiting.begin(), end);
      around_.nodes[entrance.node.value]->request(load_.instance, RequestId{started_},
                                                  operation.port, std::move(operation.value));
    }
  }

  void complete(Calls::iterator found, bool succeeded, std::size_t reply_size = 0) {
    const OpenCall call = std::move(open_.extract(found).mapped());
    const std::size_t entrance = call.operations.front().entrance;
    AdmissionWindow& window = queues_[entrance].window;
    if (succeeded) {
      window.measure(call.ticket, reply_size, {}, hardware_.now());
    } else {
      window.measure_failure(call.ticket, {}, hardware_.now());
    }
    window.end(call.ticket);
    submit_soon(entrance);
    for (const Open& open : call.operations) complete(open, succeeded);
  }

  const Load::Entrance& entrance_of(const OpenCall& call) const {
    return load_.entrances[call.operations.front().entrance];
  }

  void complete(const Open& open, bool succeeded) {
    if (!succeeded) return hardware_.after(10ms, [this, open] { start(open); });
    ++completed_;
    // A client that starves must not let the others keep the warm-up going for ever.
    if (warming_clients_ == 0 || open.round < warm_up_rounds) {
      progress_at_ = hardware_.now();
      progress_step_ = around_.steps;
    }
    if (warming_clients_ > 0) {
      if (open.round + 1 == warm_up_rounds && --warming_clients_ == 0) {
        hardware_.begin_measuring();
        measuring_since_ = hardware_.now();
      }
    } else if (hardware_.now() > measuring_since_) {
      latencies_.push_back(hardware_.now() - open.started);
    }
    start({open.entrance, hardware_.now(), open.round + 1});
  }

  void on_released(PrincipalId node, const NodeOutput& output) {
    for (const NodeOutput::Replied& reply : output.replies) {
      const auto open = open_.find(reply.request.value);
      if (open == open_.end() || entrance_of(open->second).until) continue;
      const std::optional<CallResult> result = decode_result(reply.value);
      complete(open, result && result->kind == CallResultKind::Ok, reply.value.size());
    }
    for (const NodeOutput::Told& told : output.outputs) {
      const auto oldest = std::ranges::find_if(open_, [&](const auto& open) {
        const Load::Entrance& entrance = entrance_of(open.second);
        return entrance.node == node && entrance.until == told.port;
      });
      if (told.instance == load_.instance && oldest != open_.end()) complete(oldest, true);
      pass_on(node, told);
    }
  }

  /// Gives an output to the component and to the programs that it feeds.
  void pass_on(PrincipalId node, const NodeOutput::Told& told) {
    const InstanceRoute* route = tables_.instance(told.instance);
    if (route == nullptr) return;
    TimedNode& host = *around_.nodes[node.value];
    route->feed(node, told.port, [&](InstanceId to, PortId port) {
      host.request(to, unanswered_request, port, told.value);
    });
    Component* component = host.component(told.instance);
    if (component == nullptr) return;
    upcall(*component, *route->role_of(node), told, [&](PortId port, ByteView arguments) {
      host.request(told.instance, unanswered_request, port, SharedBytes{arguments});
    });
  }

  Prediction prediction() {
    const auto count = static_cast<std::int64_t>(latencies_.size());
    const std::int64_t commands = count * static_cast<std::int64_t>(load_.commands);
    std::ranges::sort(latencies_);
    const std::chrono::duration<double> span = std::max(hardware_.now() - measuring_since_, 1ns);
    return {.throughput = static_cast<double>(commands) / span.count(),
            .latency_mean = std::reduce(latencies_.begin(), latencies_.end(), Duration{}) / count,
            .latency_p99 = latencies_[latencies_.size() * 99 / 100],
            .bytes = static_cast<double>(hardware_.wire_bytes()) / static_cast<double>(commands),
            .cpu = hardware_.cpu_time() / commands,
            .busiest = hardware_.busiest()};
  }

  const Tables& tables_;
  const Load& load_;
  SimulatedKeys keys_;
  Hardware hardware_;
  Surroundings around_;
  std::size_t warming_clients_;
  std::map<std::size_t, Queue> queues_;  ///< By entrance.
  Calls open_;                           ///< By request.
  std::uint64_t started_ = 0;
  std::size_t completed_ = 0;
  std::vector<Duration> latencies_;
  Duration measuring_since_{};
  Duration progress_at_{};
  std::uint64_t progress_step_ = 0;
};

Result<Prediction> run_timed(const Deployment& deployment, const Testbed& testbed,
                             const std::function<Duration()>& clock,
                             std::vector<StepSample>& samples) {
  Duration cryptography{};
  const Catalogue metered = with_metered_mechanisms(testbed.catalogue, testbed.costs, cryptography);
  const auto tables = make_tables(deployment, metered, testbed.hash, false);
  if (!tables) return tables.error();
  TimedRun run{**tables, testbed, cryptography};
  run.surroundings().clock = clock;
  Result<Prediction> prediction = run.run();
  samples = std::move(run.surroundings().samples);
  return prediction;
}

}  // namespace

Result<Prediction> predict(const Deployment& deployment, const Testbed& testbed) {
  std::vector<StepSample> none;
  return run_timed(deployment, testbed, {}, none);
}

Result<std::vector<StepSample>> time_steps(const Deployment& deployment, const Testbed& testbed,
                                           const std::function<Duration()>& clock) {
  // Every run takes the same steps, so the minimum removes what other processes have added.
  std::vector<StepSample> shortest;
  for (int run = 0; run < 3; ++run) {
    std::vector<StepSample> samples;
    if (const auto ran = run_timed(deployment, testbed, clock, samples); !ran) return ran.error();
    for (std::size_t i = 0; i < std::min(samples.size(), shortest.size()); ++i) {
      samples[i].took = std::min(samples[i].took, shortest[i].took);
    }
    shortest = std::move(samples);
  }
  return shortest;
}

}  // namespace parley::tune
