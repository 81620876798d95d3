// SPDX-License-Identifier: Apache-2.0
#include "apps/host/code/peer_codes.h"

#include "apps/host/os/log.h"

namespace parley {
namespace {

constexpr std::size_t peer_description_size_max = 400;

ObjectCode built_in_code(const std::string& plugin) {
  return {plugin, "(built in)", every_parley_release};
}

}  // namespace

PeerCodes::PeerCodes(const Tables& tables, PrincipalId self) : tables_(tables), self_(self) {
  for (const ObjectEntry& object : tables.deployment.objects)
    own_.push_back(code_of(tables, object));
}

Bytes PeerCodes::announcement() const {
  Bytes bytes;
  Writer out{bytes};
  out.varint(own_.size());
  for (const ObjectCode& code : own_) {
    const bool is_implied = code.is_built_in() && are_compatible(code, built_in_code(code.plugin));
    out.flag(is_implied);
    if (!is_implied) write_code(out, code);
  }
  return bytes;
}

void PeerCodes::on_announcement(PrincipalId peer, ByteView extensions) {
  std::erase_if(differences_, [&](const auto& each) { return each.first.first == peer; });
  (extensions.empty() ? announced_ : outdated_).erase(peer);
  (extensions.empty() ? outdated_ : announced_).insert(peer);
  const Deployment& deployment = tables_.deployment;
  Reader in{extensions};
  const std::uint64_t count = std::min<std::uint64_t>(in.varint(), own_.size());
  for (std::size_t i = 0; i < count; ++i) {
    const ObjectCode code = in.flag() ? built_in_code(own_[i].plugin) : read_code(in);
    if (in.ok() && are_compatible(code, own_[i])) continue;
    const std::string& text = differences_[{peer, object_instance(i)}] =
        deployment.principals[peer.value].name + " runs " +
        (in.ok() ? describe_code(code).substr(0, peer_description_size_max) : "unknown code") +
        " and this node " + describe_code(own_[i]);
    const ObjectEntry& object = deployment.objects[i];
    if (!object.hosts().contains(self_) || !object.hosts().contains(peer)) continue;
    log_error(deployment.principals[self_.value].name, "object " + object.name + ": " + text +
                                                           ", so the two do not replicate it. " +
                                                           how_to_change_code(tables_, object));
  }
}

const std::string* PeerCodes::difference(PrincipalId peer, InstanceId object) const {
  const auto found = differences_.find({peer, object});
  return found == differences_.end() ? nullptr : &found->second;
}

}  // namespace parley
