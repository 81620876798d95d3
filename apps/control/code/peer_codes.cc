// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/peer_codes.h"

namespace parley {
namespace {

constexpr std::size_t peer_description_size_max = 400;

ObjectCode built_in_code(const std::string& plugin) {
  return {plugin, "(built in)", every_parley_release};
}

bool is_implied_code(const ObjectCode& code) {
  return code.is_built_in() && are_compatible(code, built_in_code(code.plugin));
}

}  // namespace

ByteView after_codes(ByteView extensions) {
  Reader in{extensions};
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    in.u16();
    if (!in.flag()) read_code(in);
  }
  return in.ok() ? in.rest() : ByteView{};
}

PeerCodes::PeerCodes(NodeEnvironment& environment) : environment_(environment) {
  follow_tables();
}

bool PeerCodes::follow_tables() {
  std::erase_if(own_, [&](const auto& each) { return tables_.instance(each.first) == nullptr; });
  bool has_news = false;
  for (const ObjectEntry& object : tables_.deployment.objects) {
    if (own_.contains(object.instance)) continue;
    const ObjectCode& code = own_[object.instance] = code_of(tables_, object);
    has_news = has_news || !is_implied_code(code);
    announced_.for_each([&](PrincipalId peer) { compare(peer, object); });
  }
  return has_news;
}

Bytes PeerCodes::announcement() const {
  Bytes bytes;
  Writer out{bytes};
  out.varint(own_.size());
  for (const auto& [instance, code] : own_) {
    const bool is_implied = is_implied_code(code);
    out.u16(instance.value);
    out.flag(is_implied);
    if (!is_implied) write_code(out, code);
  }
  return bytes;
}

void PeerCodes::on_announcement(PrincipalId peer, ByteView extensions) {
  std::erase_if(differences_, [&](const auto& each) { return each.first.first == peer; });
  (extensions.empty() ? announced_ : outdated_).erase(peer);
  (extensions.empty() ? outdated_ : announced_).insert(peer);
  // Otherwise nothing is forgotten, because the two links of a pair may greet in either order.
  if (extensions.empty())
    std::erase_if(theirs_, [&](const auto& each) { return each.first.first == peer; });
  Reader in{extensions};
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const InstanceId instance{in.u16()};
    const auto code = in.flag() ? std::nullopt : std::optional{read_code(in)};
    if (instance.value <= instance_number_max) theirs_[{peer, instance}] = code;
  }
  for (const ObjectEntry& object : tables_.deployment.objects) {
    if (!extensions.empty() && !in.ok())
      theirs_[{peer, object.instance}] = ObjectCode{"unknown", "code"};
    compare(peer, object);
  }
}

void PeerCodes::compare(PrincipalId peer, const ObjectEntry& object) {
  const auto found = theirs_.find({peer, object.instance});
  if (found == theirs_.end()) return;
  const ObjectCode& own = own_.at(object.instance);
  const ObjectCode code = found->second.value_or(built_in_code(own.plugin));
  if (are_compatible(code, own)) return;
  const std::vector<PrincipalEntry>& nodes = tables_.deployment.principals;
  const std::string& text = differences_[found->first] =
      nodes[peer.value].name + " runs " + describe_code(code).substr(0, peer_description_size_max) +
      " and this node " + describe_code(own);
  if (!object.hosts().contains(self_) || !object.hosts().contains(peer)) return;
  environment_.log(LogLevel::Error, "object " + object.name + ": " + text +
                                        ", so the two do not replicate it. " +
                                        how_to_change_code(tables_, object));
}

const std::string* PeerCodes::difference(PrincipalId peer, InstanceId object) const {
  const auto found = differences_.find({peer, object});
  return found == differences_.end() ? nullptr : &found->second;
}

}  // namespace parley
