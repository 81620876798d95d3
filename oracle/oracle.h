// SPDX-License-Identifier: Apache-2.0
//
// The membership Oracle as an atomic distributed object: who takes part in what, as sequences
// of configurations. It serves backends that do not decide on their own members
// (core/api/configuration.h) and hierarchies of components (core/api/oracle.h), and tells who is
// in these (core/api/presence.h). On a backend that commits by majority it survives what it keeps
// watch over. It trusts those who ask, and knows nothing of what they do.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/api/object.h"
#include "core/api/presence.h"
#include "core/api/versioned_object.h"
#include "oracle/configuration.h"
#include "oracle/hierarchy/map.h"

namespace parley::oracle {

/// Changes that wait for the next map, beyond which none is taken.
inline constexpr std::size_t waiting_max = 1u << 20;

/// Components of one hierarchy that do not fit it, beyond which none is remembered.
inline constexpr std::size_t strangers_max = 1024;

/// method = a ConfigurationCall, an OracleCall or a PresenceCall
/// result = the answer of the same name; empty: not understood
/// snapshot = size of masters' snapshot, that, count (instance:u16 map waiting strangers)*
class Oracle final : public Object, public VersionedObject {
 public:
  Bytes apply(ByteView method) override;
  void snapshot(Bytes& out) const override;
  bool restore(ByteView snapshot) override;
  std::unique_ptr<Object> clone() const override { return std::make_unique<Oracle>(*this); }
  bool reads_only(ByteView method) const override;
  bool reads_only_at(ByteView method, std::uint32_t /*version*/) const override {
    return reads_only(method);
  }
  std::uint64_t stamp_flags_at(std::uint32_t /*version*/) const override { return 0; }
  /// A replica of release 0.3.0 would not stall, so such a call only reads until none is left. Its
  /// component repeats the changes.
  std::optional<Bytes> adapted_to(ByteView method, std::uint32_t version) const override;
  /// Each instance is a part of its own.
  std::optional<Bytes> partition(ByteView method) const override;

  /// As ConfigurationMaster, and `leave INSTANCE COMPONENT`; for a hierarchy of 64 components with
  /// a fanout of 8 also `part INSTANCE COMPONENT` and `join INSTANCE COMPONENT`.
  std::optional<Bytes> parse_method(std::string_view words) const override;
  std::string describe(ByteView result) const override;
  std::string describe_snapshot(ByteView snapshot) const override;
  std::vector<std::string> examples() const override {
    return {"propose 9 {n} 0", "get 9", "join 7 {n}", "part 7 0"};
  }

  /// The map of an instance's hierarchy; null: nobody ever joined.
  const Map* map(InstanceId instance) const;
  std::vector<InstanceId> hierarchies() const;
  /// Who wanted to join and was not admitted, and what it is. Precondition: there is a map.
  const std::map<PrincipalId, HierarchyShape>& strangers(InstanceId instance) const {
    return hierarchies_.at(instance)->strangers;
  }

 private:
  struct Hierarchy {
    Map map;
    std::vector<MapChange> waiting{};
    std::map<PrincipalId, HierarchyShape> strangers{};

    bool is_deserted() const { return map.present() == 0 && waiting.empty(); }
    void take(const OracleCall& call);
    void refuse(const OracleCall& call);
    void write(Writer& out) const;
    static std::shared_ptr<Hierarchy> read(Reader& in);
  };
  void change(const OracleCall& call);
  Hierarchy* opened(const OracleCall& call);
  OracleAnswer answer(const OracleCall& call) const;
  PresenceAnswer answer(const PresenceCall& call) const;

  ConfigurationMaster configurations_;
  /// Shared by clones until one of them changes it.
  std::map<InstanceId, std::shared_ptr<Hierarchy>> hierarchies_;
};

}  // namespace parley::oracle
