// SPDX-License-Identifier: Apache-2.0
#include "tests/experiments/large_hierarchy.h"

#include <algorithm>
#include <cmath>

#include "oracle/hierarchy/notes.h"

namespace parley {
namespace {

constexpr std::size_t fetched_at_once = 16;  ///< As many as a processor can wait for, or so.

}  // namespace

/// What one component's stack does, while it acts.
class LargeHierarchy::Surface final : public StackEffects, public Application {
 public:
  Surface(LargeHierarchy& world, Shard& shard, std::uint32_t component)
      : world_(world),
        shard_(shard),
        occasion_{.component = component, .shard = shard.number, .now = shard.now} {}

  const Occasion& occasion() const { return occasion_; }

  Application& application(std::size_t protocol) override {
    occasion_.protocol = protocol;
    return *this;
  }
  void send(PrincipalId to, std::uint32_t level, ByteView token) override {
    world_.send(shard_, {.from = occasion_.component, .to = to.value, .level = level}, token);
  }
  void promote(const Entity& entity, EntityId member) override {
    shard_.promotions.push_back({.kind = MapChangeKind::Promote,
                                 .entity = entity.id,
                                 .member = member,
                                 .epoch = entity.epoch});
  }
  void note(const NoteDeclaration& note, const Entity& entity, std::uint64_t /*value*/) override {
    if (&note != &properties_notes::round || !world_.recovering_.contains(entity.id.value)) return;
    shard_.recoveries.push_back({entity.id, shard_.now});
  }

  void call(std::uint16_t method, ByteView arguments) override {
    world_.applications_.call(occasion_, method, arguments);
  }
  void call_each(std::uint16_t method, const IntegerSet& set) override {
    world_.applications_.call_each(occasion_, method, set);
  }
  bool ask(std::uint16_t method, ByteView arguments) override {
    return world_.applications_.ask(occasion_, method, arguments);
  }

 private:
  LargeHierarchy& world_;
  Shard& shard_;
  Occasion occasion_;
};

void work_alone(std::size_t count, const std::function<void(std::size_t number)>& task) {
  for (std::size_t number = 0; number < count; ++number) task(number);
}

void LargeHierarchy::Mail::add(Token token, ByteView content) {
  token.offset = static_cast<std::uint32_t>(bytes.size());
  token.size = static_cast<std::uint32_t>(content.size());
  tokens.push_back(token);
  bytes.insert(bytes.end(), content.begin(), content.end());
}

void LargeHierarchy::Mail::clear() {
  tokens.clear();
  bytes.clear();
}

LargeHierarchy::LargeHierarchy(const LargeHierarchySetting& setting, const StackPlan& plan,
                               Applications& applications, Crew crew)
    : setting_(setting),
      plan_(plan),
      applications_(applications),
      crew_(std::move(crew)),
      map_({.fanout = setting.fanout, .components = setting.components}),
      random_(setting.seed),
      delay_min_(setting.latency - setting.latency / 10),
      stacks_(setting.components),
      lives_(setting.components) {
  for (std::uint32_t level = 1; level < map_.levels(); ++level) shard_size_ *= setting.fanout;
  shard_size_ = std::max(shard_size_, setting.fanout);
  const std::uint32_t count = (setting.components + shard_size_ - 1) / shard_size_;
  shards_ = std::vector<Shard>(count);
  for (std::uint32_t number = 0; number < count; ++number) {
    Shard& shard = shards_[number];
    shard.number = number;
    shard.random = random_.fork();
    shard.arriving.resize(std::size_t{setting.latency} * 2);
    shard.outboxes.resize(count);
  }
  applications_.prepare(setting.components, count);
  std::vector<MapChange> joins;
  for (std::uint32_t i = 0; i < setting.components; ++i) take_turn({.component = i}, joins);
  apply(joins);
  hand_over();
}

LargeHierarchy::~LargeHierarchy() = default;

void LargeHierarchy::run(std::uint64_t periods) {
  const std::uint64_t end = now_ + periods * ticks_per_period;
  while (now_ < end) {
    const std::uint64_t next_period = (now_ / ticks_per_period + 1) * ticks_per_period;
    const std::uint64_t until = std::min(now_ + delay_min_, next_period);
    crew_(shards_.size(), [&](std::size_t number) { advance(shards_[number], until); });
    now_ = until;
    note_recoveries();
    change_map();
    hand_over();
    if (now_ == next_period) applications_.observe(*this);
  }
}

/// Effect: the processor has asked for the stacks that these tokens are for: a large hierarchy is
/// far from fitting into its cache. Always inline, since GCC takes a function that does no more
/// than this for one that does nothing.
[[gnu::always_inline]] inline void LargeHierarchy::fetch(std::span<const Token> tokens) const {
  // What is behind a pointer can be asked for once the pointer is there, and they all come at once.
  for (const Token& token : tokens) __builtin_prefetch(stacks_[token.to].get());
  for (const Token& token : tokens) {
    const Stack* stack = stacks_[token.to].get();
    if (stack != nullptr) __builtin_prefetch(&stack->entity(0));
  }
  for (const Token& token : tokens) {
    const Stack* stack = stacks_[token.to].get();
    if (stack == nullptr) continue;
    __builtin_prefetch(stack->entity(0).get());
    __builtin_prefetch(&stack->agent(0, 0));
  }
  for (const Token& token : tokens) {
    const Stack* stack = stacks_[token.to].get();
    if (stack == nullptr || stack->entity(0) == nullptr) continue;
    __builtin_prefetch(stack->entity(0)->members.data());
  }
}

/// Effect: all that happens in the shard before `until`.
void LargeHierarchy::advance(Shard& shard, std::uint64_t until) {
  const std::uint32_t first = shard.number * shard_size_;
  const std::uint32_t end = std::min(first + shard_size_, setting_.components);
  const auto act = [&](std::uint32_t component, auto&& how) {
    Stack& stack = *stacks_[component];
    Surface surface{*this, shard, component};
    applications_.inform(surface.occasion(), stack, surface);
    how(stack, surface);
    if (stack.is_void()) shard.voids.push_back(component);
  };
  for (; shard.now < until; ++shard.now) {
    // Leaders begin at moments of their own, as real clocks would. Whoever is beside them in memory
    // has the same moment.
    const auto phase = static_cast<std::uint32_t>(shard.now % ticks_per_period);
    const std::uint32_t behind = first % ticks_per_period;
    std::uint32_t leader = first + (phase + ticks_per_period - behind) % ticks_per_period;
    for (; leader < end; leader += ticks_per_period) {
      if (leader % setting_.fanout != 0) continue;
      for (std::uint32_t i = leader; i < std::min(leader + setting_.fanout, end); ++i) {
        if (stacks_[i] == nullptr) continue;
        act(i, [](Stack& stack, Surface& surface) { stack.tick(surface); });
      }
    }
    Mail& mail = arriving(shard, shard.now);
    for (std::size_t i = 0; i < mail.tokens.size(); ++i) {
      if (i % fetched_at_once == 0) {
        const std::span<const Token> next = std::span{mail.tokens}.subspan(i);
        fetch(next.first(std::min(fetched_at_once, next.size())));
      }
      const Token& token = mail.tokens[i];
      if (stacks_[token.to] == nullptr || lives_[token.to] != token.life) continue;
      act(token.to, [&](Stack& stack, Surface& surface) {
        stack.on_token(PrincipalId{token.from}, token.level, mail.content(token), surface);
      });
    }
    mail.clear();
  }
}

void LargeHierarchy::send(Shard& shard, Token token, ByteView content) {
  ++shard.figures.tokens;
  shard.figures.token_bytes += content.size();
  shard.figures.longest_token =
      std::max<std::uint64_t>(shard.figures.longest_token, content.size());
  const std::uint64_t at =
      shard.now + delay_min_ + shard.random.below(setting_.latency / 10 * 2 + 1);
  if (setting_.loss_ppm != 0 && shard.random.chance(setting_.loss_ppm)) return;
  token.life = lives_[token.to];
  const std::uint32_t to = token.to / shard_size_;
  if (to == shard.number) return arriving(shard, at).add(token, content);
  shard.outboxes[to].mail.add(token, content);
  shard.outboxes[to].arrivals.push_back(at);
}

/// Effect: what shards sent each other is on its way, in an order that does not depend on who was
/// done first.
void LargeHierarchy::hand_over() {
  for (Shard& from : shards_) {
    for (Shard& to : shards_) {
      Outbox& outbox = from.outboxes[to.number];
      for (std::size_t i = 0; i < outbox.arrivals.size(); ++i) {
        const Token& token = outbox.mail.tokens[i];
        arriving(to, outbox.arrivals[i]).add(token, outbox.mail.content(token));
      }
      outbox.mail.clear();
      outbox.arrivals.clear();
    }
  }
}

std::uint64_t LargeHierarchy::exponential(std::uint64_t mean) {
  const double uniform = static_cast<double>(random_.below(1u << 30) + 1) / (1u << 30);
  return 1 + static_cast<std::uint64_t>(-std::log(uniform) * static_cast<double>(mean));
}

void LargeHierarchy::note_recoveries() {
  for (Shard& shard : shards_) {
    for (const Recovery& one : shard.recoveries) {
      const auto since = recovering_.extract(one.entity.value);
      if (since.empty()) continue;
      ++figures_.recoveries;
      figures_.recovery += one.at - since.mapped();
    }
    shard.recoveries.clear();
  }
}

void LargeHierarchy::change_map() {
  std::vector<MapChange> changes;
  for (Shard& shard : shards_) {
    changes.insert(changes.end(), shard.promotions.begin(), shard.promotions.end());
    shard.promotions.clear();
    for (const std::uint32_t component : shard.voids) begin_anew(component, changes);
    shard.voids.clear();
  }
  while (!turns_.empty() && turns_.top().at <= now_) {
    const Turn turn = turns_.top();
    turns_.pop();
    take_turn(turn, changes);
  }
  if (!changes.empty()) apply(changes);
}

void LargeHierarchy::begin_anew(std::uint32_t component, std::vector<MapChange>& changes) {
  if (!is_up(component) || !stacks_[component]->is_void()) return;
  stacks_[component].reset();
  changes.push_back({.kind = MapChangeKind::Join,
                     .component = PrincipalId{component},
                     .life = ++lives_[component]});
}

void LargeHierarchy::take_turn(Turn turn, std::vector<MapChange>& changes) {
  const PrincipalId component{turn.component};
  const bool was_up = is_up(turn.component);
  if (was_up) {
    stacks_[turn.component].reset();
    ++figures_.crashes;
    changes.push_back({.kind = MapChangeKind::Leave, .component = component});
  } else {
    const std::uint64_t life = ++lives_[turn.component];
    changes.push_back({.kind = MapChangeKind::Join, .component = component, .life = life});
  }
  if (setting_.time_to_fail == 0) return;
  turn.at = now_ + exponential(was_up ? setting_.time_to_repair : setting_.time_to_fail);
  turns_.push(turn);
}

/// Effect: the next map; everybody whom it concerns knows it.
void LargeHierarchy::apply(const std::vector<MapChange>& changes) {
  for (const SharedEntity& entity : map_.apply(changes)) {
    if (now_ > 0) recovering_.try_emplace(entity->id.value, now_);
    for (const EntityMember& member : entity->members) {
      std::unique_ptr<Stack>& stack = stacks_[member.host.value];
      Surface surface{*this, shard_of(member.host.value), member.host.value};
      if (stack == nullptr) {
        stack = std::make_unique<Stack>(plan_, member.host);
        applications_.begin(surface.occasion());
        stack->start(surface);
      }
      stack->configure(map_.part_of(member.host), surface);
    }
  }
}

bool LargeHierarchy::is_full(std::uint32_t component) const {
  return map_.is_full(PrincipalId{component});
}

double LargeHierarchy::full_share() const {
  double full = 0;
  for (std::uint32_t i = 0; i < setting_.components; ++i) full += is_full(i) ? 1 : 0;
  return full / static_cast<double>(std::max<std::size_t>(map_.present(), 1));
}

LargeHierarchyFigures LargeHierarchy::figures() const {
  LargeHierarchyFigures sum = figures_;
  for (const Shard& shard : shards_) {
    sum.tokens += shard.figures.tokens;
    sum.token_bytes += shard.figures.token_bytes;
    sum.longest_token = std::max(sum.longest_token, shard.figures.longest_token);
  }
  return sum;
}

void LargeHierarchy::forget_figures() {
  for (Shard& shard : shards_) shard.figures = {};
  figures_ = {};
}

}  // namespace parley
