// SPDX-License-Identifier: Apache-2.0
#include "core/objects/client_calls.h"

#include <algorithm>
#include <utility>

#include "core/base/digest.h"

namespace parley {
namespace {

/// What the containers take beside a client's name and a step's result.
constexpr std::size_t client_overhead_bytes = 160;
constexpr std::size_t step_overhead_bytes = 56;

Bytes identified_result(CallResultKind kind, ByteView value) {
  Bytes result;
  result.reserve(value.size() + 1);
  Writer out{result};
  out.u8(static_cast<std::uint8_t>(kind));
  out.raw(value);
  return result;
}

Bytes expired_result(std::uint64_t highest) {
  return identified_result(CallResultKind::IdExpired, view_of(std::to_string(highest)));
}

}  // namespace

IdentifiedCall identified_call(const ClientCallId& id, ByteView method) {
  Fingerprint digest;
  digest.add(id.request);
  if (id.request == 0 || id.step > 0) digest.add(method);
  return {id.client, id.sequence, id.step, digest.value(), method};
}

void write_identified_call(Writer& out, const IdentifiedCall& call) {
  out.bytes(call.client);
  out.varint(call.sequence);
  out.varint(call.step);
  out.u64(call.digest);
  out.raw(call.method);
}

std::optional<IdentifiedCall> decode_identified_call(ByteView bytes) {
  Reader in{bytes};
  IdentifiedCall call;
  call.client = in.bytes();
  call.sequence = in.varint();
  const std::uint64_t step = in.varint();
  call.step = static_cast<std::uint32_t>(step);
  call.digest = in.u64();
  call.method = in.rest();
  if (step > UINT32_MAX || !is_valid_call_id(call.client, call.sequence)) return std::nullopt;
  return in.finished(call);
}

std::optional<CallResult> decode_identified_result(ByteView result) {
  if (result.empty()) return std::nullopt;
  const auto kind = static_cast<CallResultKind>(result.front());
  if (kind != CallResultKind::Ok && kind != CallResultKind::IdExpired &&
      kind != CallResultKind::IdReused) {
    return std::nullopt;
  }
  return CallResult{kind, to_bytes(result.subspan(1))};
}

std::size_t ClientCalls::Client::bytes() const {
  std::size_t sum = client_overhead_bytes + name.size();
  for (const Step& step : steps) sum += step_overhead_bytes + step.result.size();
  return sum;
}

/// Precondition: the call has this client's sequence.
Bytes ClientCalls::Client::run(const IdentifiedCall& call, const ApplyMethod& apply_method) {
  if (call.step < expired_below) return expired_result(sequence);
  const auto at = std::ranges::lower_bound(steps, call.step, {}, &Step::number);
  if (at != steps.end() && at->number == call.step) {
    if (at->digest != call.digest) return identified_result(CallResultKind::IdReused, {});
    return identified_result(CallResultKind::Ok, at->result);
  }
  // One id names either a client's own call, which is step 0, or the steps of a procedure.
  if (!steps.empty() && (call.step == 0 || steps.front().number == 0)) {
    return identified_result(CallResultKind::IdReused, {});
  }
  const Bytes result = apply_method(call.method);
  if (call.is_deferrable && result.empty()) return identified_result(CallResultKind::Ok, {});
  steps.insert(at, {call.step, call.digest, SharedBytes{result}});
  while (steps.size() > steps_per_client_max || bytes() > bytes_per_client_max) {
    expired_below = std::uint64_t{steps.front().number} + 1;
    steps.erase(steps.begin());
  }
  return identified_result(CallResultKind::Ok, result);
}

Bytes ClientCalls::apply(const IdentifiedCall& call, const ApplyMethod& apply_method,
                         std::size_t bytes_limit) {
  Shard& shard = writable_shard(shard_of(call.client));
  const auto known = std::ranges::find_if(
      shard.clients, [&](const auto& each) { return equal(each->name, call.client); });
  Client client{.name = to_bytes(call.client), .sequence = call.sequence};
  if (known == shard.clients.end()) {
    if (call.sequence <= shard.floor) return expired_result(shard.floor);
  } else {
    const Client& before = **known;
    if (call.sequence < before.sequence) return expired_result(before.sequence);
    if (call.sequence == before.sequence) client = before;
    bytes_ -= before.bytes();
    --clients_;
    shard.clients.erase(known);
  }
  client.last_use = ++uses_;
  Bytes result = client.run(call, apply_method);
  add(shard, std::move(client));
  while (clients_ > clients_max || (bytes_ > bytes_limit && clients_ > 1)) evict_least_recent();
  return result;
}

std::size_t ClientCalls::shard_of(ByteView name) {
  return static_cast<std::size_t>(fingerprint(name) % shards_count);
}

ClientCalls::Shard& ClientCalls::writable_shard(std::size_t index) {
  std::shared_ptr<Shard>& shard = shards_[index];
  if (shard == nullptr) shard = std::make_shared<Shard>();
  if (shard.use_count() > 1) shard = std::make_shared<Shard>(*shard);
  return *shard;
}

void ClientCalls::add(Shard& shard, Client client) {
  bytes_ += client.bytes();
  ++clients_;
  shard.clients.push_back(std::make_shared<const Client>(std::move(client)));
}

/// Precondition: there is a client.
void ClientCalls::evict_least_recent() {
  const auto oldest_use = [](const std::shared_ptr<Shard>& shard) {
    return shard == nullptr || shard->clients.empty() ? UINT64_MAX
                                                      : shard->clients.front()->last_use;
  };
  const auto index = std::ranges::min_element(shards_, {}, oldest_use) - shards_.begin();
  Shard& shard = writable_shard(static_cast<std::size_t>(index));
  shard.floor = std::max(shard.floor, shard.clients.front()->sequence);
  bytes_ -= shard.clients.front()->bytes();
  --clients_;
  shard.clients.erase(shard.clients.begin());
}

// uses count (index floor count client*)*, over the shards that were ever used.
void ClientCalls::encode(Writer& out) const {
  out.varint(uses_);
  out.varint(shards_count - static_cast<std::size_t>(std::ranges::count(shards_, nullptr)));
  for (std::size_t index = 0; index < shards_count; ++index) {
    if (shards_[index] == nullptr) continue;
    out.varint(index);
    out.varint(shards_[index]->floor);
    out.varint(shards_[index]->clients.size());
    for (const std::shared_ptr<const Client>& client : shards_[index]->clients) {
      out.bytes(client->name);
      out.varint(client->last_use);
      out.varint(client->sequence);
      out.varint(client->expired_below);
      out.varint(client->steps.size());
      for (const Step& step : client->steps) {
        out.varint(step.number);
        out.u64(step.digest);
        out.bytes(step.result);
      }
    }
  }
}

std::optional<ClientCalls::Client> ClientCalls::read_client(PartReader& in) {
  Client client{.name = to_bytes(in.bytes(call_client_size_max))};
  client.last_use = in.varint();
  client.sequence = in.varint();
  client.expired_below = in.varint();
  const std::uint64_t steps = in.varint();
  if (!is_valid_call_id(client.name, client.sequence) || steps > steps_per_client_max) {
    return std::nullopt;
  }
  std::uint64_t least = client.expired_below;
  for (std::uint64_t i = 0; i < steps && in.ok(); ++i) {
    const std::uint64_t number = in.varint();
    if (number < least || number > UINT32_MAX) return std::nullopt;
    least = number + 1;
    client.steps.push_back({static_cast<std::uint32_t>(number), in.u64(),
                            SharedBytes{in.bytes(bytes_per_client_max)}});
  }
  if (!in.ok() || client.bytes() > bytes_per_client_max) return std::nullopt;
  return client;
}

bool ClientCalls::decode(PartReader& in) {
  uses_ = in.varint();
  if (uses_ > call_sequence_max) return false;
  std::uint64_t least_index = 0;
  for (std::uint64_t shards = in.varint(); shards > 0 && in.ok(); --shards) {
    const std::uint64_t index = in.varint();
    if (index < least_index || index >= shards_count) return false;
    least_index = index + 1;
    Shard& shard = writable_shard(static_cast<std::size_t>(index));
    shard.floor = in.varint();
    std::uint64_t previous_use = 0;
    for (std::uint64_t left = in.varint(); left > 0; --left) {
      std::optional<Client> client = read_client(in);
      if (!client || clients_ == clients_max || shard_of(client->name) != index ||
          client->last_use <= previous_use || client->last_use > uses_) {
        return false;
      }
      previous_use = client->last_use;
      add(shard, *std::move(client));
    }
  }
  return in.ok();
}

}  // namespace parley
