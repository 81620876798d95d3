// SPDX-License-Identifier: Apache-2.0
#include "core/pool/agenda.h"

#include <cstring>

namespace parley {

/// Judges bindings of one transition in the present state.
class Agenda::Examiner {
 public:
  Examiner(const Role& role, const Known& known, const RoleTables& tables, std::uint16_t transition,
           Memory& memory)
      : role_(role),
        known_(known),
        transition_(transition),
        keyed_(tables.shape.transitions[transition].waits_on_key),
        memory_(memory) {
    memory_.current.clear();
    memory_.key.clear();
    if (keyed_) role_.current_key(transition_, memory_.current);
  }

  const Bytes& current_key() const { return memory_.current; }
  /// Afterwards `key` is what the binding waits for.
  bool enabled(const BindingIds& binding) {
    known_.read(binding, memory_.matches);
    if (keyed_) {
      memory_.key.clear();
      role_.waiting_key(transition_, memory_.matches, memory_.key);
      if (memory_.key != memory_.current) return false;
    }
    return role_.enabled(transition_, memory_.matches, known_);
  }
  const Bytes& key() const { return memory_.key; }

 private:
  const Role& role_;
  const Known& known_;
  std::uint16_t transition_;
  bool keyed_;
  Memory& memory_;
};

void Agenda::add(BindingIds binding) {
  mark(binding.transition);
  ++size_;
  queues_[binding.transition].fresh.push_back(std::move(binding));
}

void Agenda::state_changed(std::uint64_t variables) {
  if (variables == 0) return;
  ++changes_;
  for (std::uint16_t t = 0; t < queues_.size(); ++t) {
    if ((tables_->shape.transitions[t].reads & variables) == 0) continue;
    if (queues_[t].waiting.empty()) continue;
    queues_[t].stale = true;
    mark(t);
  }
}

void Agenda::pool_changed(std::uint16_t pattern) {
  ++changes_;
  for (const std::uint16_t t : tables_->patterns[pattern].watchers) {
    if (queues_[t].waiting.empty()) continue;
    queues_[t].stale = true;
    mark(t);
  }
}

std::optional<BindingIds> Agenda::take(const Role& role, const Known& known) {
  for (;;) {
    const void* at = std::memchr(due_.data(), 1, due_.size());
    if (at == nullptr) return std::nullopt;
    const std::size_t rank =
        static_cast<std::size_t>(static_cast<const std::uint8_t*>(at) - due_.data());
    const std::uint16_t transition = tables_->order[rank];
    Queue& queue = queues_[transition];
    if (queue.stale || !queue.fresh.empty() || !queue.ready.empty()) {
      Examiner examiner{role, known, *tables_, transition, memory_};
      std::optional<BindingIds> taken = take_from(queue, examiner, known);
      if (taken) {
        --size_;
        return taken;
      }
    }
    due_[rank] = 0;
  }
}

std::optional<BindingIds> Agenda::take_from(Queue& queue, Examiner& examiner, const Known& known) {
  if (std::exchange(queue.stale, false)) {
    const auto now = queue.waiting.find(examiner.current_key());
    if (now != queue.waiting.end()) {
      std::move(now->second.begin(), now->second.end(), std::back_inserter(queue.fresh));
      queue.waiting.erase(now);
    }
  }
  if (!queue.fresh.empty()) examine(queue, examiner, known);
  if (queue.sorted != known.reordered()) sort(queue, known);
  while (!queue.ready.empty()) {
    BindingIds binding = std::move(queue.ready.back());
    queue.ready.pop_back();
    if (!known.has(binding)) {
      --size_;
    } else if (queue.examined == changes_ || examiner.enabled(binding)) {
      return binding;
    } else {
      queue.waiting[examiner.key()].push_back(std::move(binding));
    }
  }
  return std::nullopt;
}

/// Effect: none is fresh any more.
void Agenda::examine(Queue& queue, Examiner& examiner, const Known& known) {
  // Those of before are only known to have been enabled if nothing changed since.
  queue.examined = queue.ready.empty() || queue.examined == changes_ ? changes_ : 0;
  for (BindingIds& binding : queue.fresh) {
    if (!known.has(binding)) {
      --size_;
    } else if (examiner.enabled(binding)) {
      queue.ready.push_back(std::move(binding));
    } else {
      queue.waiting[examiner.key()].push_back(std::move(binding));
    }
  }
  queue.fresh.clear();
  sort(queue, known);
}

void Agenda::sort(Queue& queue, const Known& known) {
  queue.sorted = known.reordered();
  if (queue.ready.size() < 2) return;
  size_ -= std::erase_if(queue.ready, [&](const BindingIds& old) { return !known.has(old); });
  std::sort(
      queue.ready.begin(), queue.ready.end(),
      [&](const BindingIds& left, const BindingIds& right) { return known.before(right, left); });
}

void Agenda::drop_forgotten(const Known& known) {
  // Looking through all of them pays when as many matches are gone.
  if (known.dropped() - dropped_ <= size_) return;
  dropped_ = known.dropped();
  filter([&](const BindingIds& binding) { return known.has(binding); });
}

void Agenda::remove(std::vector<BindingIds> fired) {
  std::sort(fired.begin(), fired.end());
  filter([&](const BindingIds& binding) {
    return !std::binary_search(fired.begin(), fired.end(), binding);
  });
}

/// Effect: only those bindings stay.
template <class Stays>
void Agenda::filter(Stays&& stays) {
  size_ = 0;
  const auto look_through = [&](std::vector<BindingIds>& list) {
    std::erase_if(list, [&](const BindingIds& binding) { return !stays(binding); });
    size_ += list.size();
  };
  for (Queue& queue : queues_) {
    look_through(queue.fresh);
    look_through(queue.ready);
    for (auto& [key, list] : queue.waiting) look_through(list);
    std::erase_if(queue.waiting, [](const auto& bucket) { return bucket.second.empty(); });
  }
}

std::vector<BindingIds> Agenda::all(const Known& known) const {
  std::vector<BindingIds> found;
  const auto add = [&](const std::vector<BindingIds>& list) {
    std::copy_if(list.begin(), list.end(), std::back_inserter(found),
                 [&](const BindingIds& binding) { return known.has(binding); });
  };
  for (const Queue& queue : queues_) {
    add(queue.fresh);
    add(queue.ready);
    for (const auto& [key, list] : queue.waiting) add(list);
  }
  std::sort(found.begin(), found.end(), [&](const BindingIds& left, const BindingIds& right) {
    if (left.transition != right.transition) return left.transition < right.transition;
    return known.before(left, right);
  });
  return found;
}

}  // namespace parley
