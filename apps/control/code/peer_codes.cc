// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/peer_codes.h"
#include "apps/control/records/record.h"
#include "apps/control/revision/plugin_pin.h"
#include "apps/control/revision/revision_control.h"
#include "apps/service/comparison/result_check.h"
#include "core/kernel/recovery/guard.h"

namespace parley {
namespace {

constexpr std::size_t peer_description_size_max = 400;
constexpr std::size_t announced_pins_max = 64;  ///< A hello has at most 64 KiB.
constexpr std::uint16_t pin_entry_bit = 0x8000;
/// No node has this name, and an earlier release takes its value for no pin.
constexpr const char* checked_code_setting = "*";
constexpr std::size_t remembered_pins_max = 128;
constexpr std::size_t remembered_pin_size_max = 200;

bool is_rebuilt_pin(const std::string& pin, const std::string& other) {
  return revision::PluginPin::parse(pin).is_rebuild_of(revision::PluginPin::parse(other));
}

bool are_other_codes(const std::string& one, const std::string& other) {
  return !one.empty() && !other.empty() && one != other;
}

/// What a pin's entry remembers of the node. It counts only if the other hosts have builds of their
/// own too, because the peer may first have met the node with a rebuilt file.
std::string own_build_of(const std::string& node, const ObjectCode& entry) {
  const bool hosts_differ = std::ranges::any_of(entry.settings, [&](const auto& each) {
    return each.first != node && is_rebuilt_pin(each.second, entry.version);
  });
  return hosts_differ && entry.settings.contains(node) ? entry.settings.at(node) : "";
}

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
  if (own_pins_.empty()) return;
  remembered_ = records::Record{environment.directory(), records::Kind::PeerBuilds}
                    .find_fields<decltype(remembered_)>()
                    .value_or(decltype(remembered_){});
}

bool PeerCodes::follow_tables() {
  std::erase_if(own_, [&](const auto& each) { return tables_.instance(each.first) == nullptr; });
  std::erase_if(own_pins_, [&](const auto& each) { return !own_.contains(each.first); });
  // A revision that starts an object has checked the build on every node.
  revision::RevisionLoader* const loader = environment_.revision_loader();
  const bool tries_examples =
      loader != nullptr && (own_.empty() || tables_.deployment.revision == 0);
  bool has_news = false;
  for (const ObjectEntry& object : tables_.deployment.objects) {
    if (own_.contains(object.instance)) continue;
    const ObjectCode& code = own_[object.instance] = code_of(tables_, object);
    const Plugin& type = *tables_.plugins_of(object).find(PARLEY_KIND_OBJECT, object.object.name);
    if (!type.build.empty() && own_pins_.size() < announced_pins_max) {
      own_pins_[object.instance] = revision::pin_of(type);
      const bool is_shared = object.hosts().contains(self_) && object.hosts().size() > 1;
      const std::string machine_code =
          is_shared && !code.is_built_in() ? environment_.machine_code_of(type) : "";
      behaviours_[{self_, object.instance}] = {
          revision::pin_of(type),
          tries_examples && is_shared && !code.is_built_in()
              ? loader->try_examples(type, object.object.config)
              : "",
          // The plan has compared the builds of a successor.
          object.object_id() == object.instance ? machine_code : "",
          can_check_results(tables_, object) ? machine_code : ""};
    }
    has_news = has_news || !is_implied_code(code);
    announced_.for_each([&](PrincipalId peer) { compare(peer, object); });
  }
  return has_news;
}

void PeerCodes::accept_other_machine_code(InstanceId object) {
  inherited_.insert(object);
  if (behaviours_.contains({self_, object})) behaviours_.at({self_, object}).machine_code.clear();
}

Bytes PeerCodes::announcement(const std::set<InstanceId>& established) const {
  Bytes bytes;
  Writer out{bytes};
  out.varint(own_.size() + own_pins_.size());
  for (const auto& [instance, pin] : own_pins_) {
    out.u16(instance.value | pin_entry_bit);
    out.flag(false);
    const Behaviour& own = behaviours_.at({self_, instance});
    ObjectCode entry{.plugin = established.contains(instance) ? "" : "new",
                     .version = pin,
                     .compatible_version = own.examples + '/' + own.machine_code};
    if (remembered_.contains(instance)) entry.settings = remembered_.at(instance);
    if (!own.checked_code.empty()) entry.settings[checked_code_setting] = own.checked_code;
    write_code(out, entry);
  }
  for (const auto& [instance, code] : own_) {
    const bool is_implied = is_implied_code(code);
    out.u16(instance.value);
    out.flag(is_implied);
    if (!is_implied) write_code(out, code);
  }
  return bytes;
}

void PeerCodes::on_announcement(PrincipalId peer, ByteView extensions) {
  // The rest of a hello changes often.
  const std::uint64_t digest =
      fingerprint(extensions.first(extensions.size() - after_codes(extensions).size()));
  if (std::exchange(last_announcements_[peer], digest) == digest) return;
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
    const InstanceId pinned{static_cast<std::uint16_t>(instance.value ^ pin_entry_bit)};
    if (!code || pinned.value > instance_number_max) continue;
    new_pins_.erase({peer, pinned});
    const std::string& digests = code->compatible_version;
    const std::size_t slash = digests.find('/');
    const auto checked = code->settings.find(checked_code_setting);
    behaviours_[{peer, pinned}] = {code->version, digests.substr(0, slash),
                                   digests.substr(slash + 1),
                                   checked == code->settings.end() ? "" : checked->second};
    (code->plugin.empty() ? their_pins_ : new_pins_)[{peer, pinned}] = code->version;
    remembered_by_[{peer, pinned}] = own_build_of(environment_.name(self_), *code);
  }
  for (const ObjectEntry& object : tables_.deployment.objects) {
    if (!extensions.empty() && !in.ok())
      theirs_[{peer, object.instance}] = ObjectCode{"unknown", "code"};
    compare(peer, object);
  }
}

bool PeerCodes::remember_build(PrincipalId peer, InstanceId object, bool is_founding) {
  const bool is_established = their_pins_.contains({peer, object});
  const auto& pins = is_established ? their_pins_ : new_pins_;
  if (!own_pins_.contains(object) || !pins.contains({peer, object})) return false;
  const std::string& pin = pins.at({peer, object});
  const std::string name = environment_.name(peer);
  auto& builds = remembered_[object];
  const bool is_known = builds.contains(name);
  const auto is_other = [&](const auto& each) {
    return is_rebuilt_pin(each.second, own_pins_.at(object));
  };
  // A peer that has lost its disk may have a rebuilt file, which must not replace its first one.
  const bool counts =
      is_known
          ? (is_established && !is_rebuilt_pin(pin, builds.at(name))) || pin == own_pins_.at(object)
          : is_established || is_founding || std::ranges::any_of(builds, is_other);
  if (!counts || (is_known && builds.at(name) == pin)) return false;
  std::erase_if(remembered_, [&](const auto& each) { return !own_pins_.contains(each.first); });
  std::size_t count = 0;
  for (const auto& [instance, others] : remembered_) count += others.size();
  if (pin.size() > remembered_pin_size_max || (!is_known && count >= remembered_pins_max))
    return false;
  builds[name] = pin;
  // Without the record, a peer that loses its disk only has to be given this node's build.
  if (std::ranges::any_of(builds, is_other) || is_known)
    static_cast<void>(records::Record{environment_.directory(), records::Kind::PeerBuilds}
                          .write_fields(remembered_)
                          .ok());
  return true;
}

/// Nothing shows whether different machine code has come from one source.
std::optional<PeerCodes::Difference> PeerCodes::difference_of_builds(
    PrincipalId peer, const ObjectEntry& object) const {
  const InstanceId id = object.instance;
  if (!behaviours_.contains({peer, id}) || !behaviours_.contains({self_, id})) return std::nullopt;
  const Behaviour& theirs = behaviours_.at({peer, id});
  const Behaviour& own = behaviours_.at({self_, id});
  const auto build = [&](const char* how) {
    return environment_.name(peer) + " runs a build of " + describe_code(own_.at(id)) + how;
  };
  if (theirs.pin != own.pin && behave_differently(theirs.examples, own.examples))
    return Difference{build(" that gives other results")};
  if (is_rebuilt_pin(theirs.pin, own.pin) && are_other_codes(theirs.machine_code, own.machine_code))
    return Difference{build(" from another source, compiler or set of options"), true};
  return std::nullopt;
}

/// A host of an earlier release casts no vote, and would give its clients unchecked results.
bool PeerCodes::can_all_check(InstanceId object) const {
  const ObjectEntry* const entry = tables_.deployment.object(object);
  if (entry == nullptr || !behaviours_.contains({self_, object})) return false;
  const PrincipalSet hosts = entry->hosts();
  return hosts.contains(self_) && (hosts & outdated_).empty() &&
         std::ranges::none_of(behaviours_, [&](const auto& each) {
           return each.first.second == object && hosts.contains(each.first.first) &&
                  each.second.checked_code.empty();
         });
}

bool PeerCodes::must_check_results(InstanceId object) const {
  const auto own = behaviours_.find({self_, object});
  const ObjectEntry* const entry = tables_.deployment.object(object);
  if (own == behaviours_.end() || entry == nullptr) return false;
  const auto has_other_code = [&](const auto& each) {
    const auto& [peer, instance] = each.first;
    return instance == object &&
           are_other_codes(each.second.checked_code, own->second.checked_code) &&
           is_rebuilt_pin(each.second.pin, own->second.pin) && entry->hosts().contains(peer) &&
           difference(peer, object) == nullptr;
  };
  return std::ranges::any_of(behaviours_, has_other_code) && can_all_check(object);
}

std::vector<std::string> PeerCodes::objects_with_other_builds() const {
  std::set<std::string> names;
  for (const auto& [place, theirs] : behaviours_) {
    const ObjectEntry* const object = tables_.deployment.object(place.second);
    if (object != nullptr && object->hosts().includes({self_, place.first}) &&
        own_pins_.contains(place.second) && is_rebuilt_pin(theirs.pin, own_pins_.at(place.second)))
      names.insert(object->name);
  }
  return {names.begin(), names.end()};
}

void PeerCodes::compare(PrincipalId peer, const ObjectEntry& object) {
  const auto found = theirs_.find({peer, object.instance});
  if (found == theirs_.end()) return;
  const ObjectCode& own = own_.at(object.instance);
  const ObjectCode code = found->second.value_or(built_in_code(own.plugin));
  if (const auto other = code == own ? difference_of_builds(peer, object) : std::nullopt) {
    const std::string& reason = (differences_[found->first] = *other).reason;
    if (difference(peer, object.instance) == nullptr) return;
    return environment_.log(
        LogLevel::Error,
        "object " + object.name + ": " + reason +
            ", so the two do not replicate it. Give the node with the wrong build the folder "
            "plugins.kept of another node, and restart it");
  }
  if (are_compatible(code, own)) return;
  const std::vector<PrincipalEntry>& nodes = tables_.deployment.principals;
  const std::string text = nodes[peer.value].name + " runs " +
                           describe_code(code).substr(0, peer_description_size_max) +
                           " and this node " + describe_code(own);
  differences_[found->first] = {text};
  if (!object.hosts().contains(self_) || !object.hosts().contains(peer)) return;
  environment_.log(LogLevel::Error, "object " + object.name + ": " + text +
                                        ", so the two do not replicate it. " +
                                        how_to_change_code(tables_, object));
}

bool PeerCodes::has_other_build(PrincipalId peer, InstanceId object) const {
  const bool is_established = their_pins_.contains({peer, object});
  if (!own_pins_.contains(object) || (!is_established && !new_pins_.contains({peer, object})))
    return false;
  // A build that has used no log yet counts only if at least two peers have it, and none another.
  auto pins = their_pins_;
  if (!is_established) pins.insert(new_pins_.begin(), new_pins_.end());
  std::erase_if(pins, [&](const auto& each) { return each.first.second != object; });
  const std::string& theirs = pins.at({peer, object});
  const std::string& own = own_pins_.at(object);
  if (!is_rebuilt_pin(own, theirs)) return false;
  const RecoveryGuard* const guard = environment_.kernel().recovery_guard();
  const std::string& earlier = remembered_by_.at({peer, object});
  if (is_established && guard != nullptr &&
      (guard->loss() || guard->has_unrepaired_loss() || is_rebuilt_pin(own, earlier))) {
    return own != earlier &&
           std::ranges::none_of(pins, [&](const auto& each) { return each.second == own; });
  }
  return (is_established || pins.size() >= 2) &&
         std::ranges::all_of(pins, [&](const auto& each) { return each.second == theirs; });
}

const std::string* PeerCodes::difference(PrincipalId peer, InstanceId object) const {
  const auto found = differences_.find({peer, object});
  if (found == differences_.end()) return nullptr;
  return found->second.is_checkable && can_all_check(object) ? nullptr : &found->second.reason;
}

}  // namespace parley
