// SPDX-License-Identifier: Apache-2.0
//
// Whom a component asks about its place: one Oracle for the whole hierarchy, or, where that has
// domains, the one of its own domain and, while it leads this, the one above. Each of them keeps
// a small map with numbers of its own; here they become one part, as if there were one map.
//
// A domain is as many components in a row as an entity of some level can have below it.
#pragma once

#include "oracle/hierarchy/oracle_client.h"

namespace parley {

/// Where the entities of one Oracle's map are in the whole hierarchy.
struct MapPlace {
  std::uint32_t fanout = 8;
  std::uint32_t first = 0;  ///< Number of its first component.
  std::uint32_t below = 0;  ///< Levels below its own.
  bool is_domain = false;   ///< Its root is a member of an entity above.

  /// Of one that is its component: a real one, or the root of a domain.
  EntityId component(std::uint32_t number) const;
  std::uint32_t first_on(std::uint32_t level) const;
  HierarchyPart placed(const HierarchyPart& part) const;
  /// The change in the map's own numbers.
  MapChange numbered(MapChange change) const;

 private:
  EntityId placed(EntityId id) const;
  EntityId numbered(EntityId id) const;
};

class Oracles {
 public:
  /// `options`: as if there were no domains. `domain`: TopologyUse::domain.
  Oracles(const OracleOptions& options, std::uint32_t domain);

  void begin(Effects& effects);
  /// Stops acting for the domain, until `begin`.
  void pause() { stop_leading(); }
  void leave(Effects& effects) { home_.leave(effects); }
  void beat(Effects& effects);
  void report(const MapChange& change);
  /// There seems to be a later map that has an entity on this level.
  void hurry(std::uint32_t level, Effects& effects);

  using News = OracleClient::News;
  News on_answer(RequestId request, ByteView result, Effects& effects);
  /// Returns whether the component must be silent from now on.
  bool on_timer(TimerId timer);

  void recover(std::uint64_t life) { home_.recover(life); }
  std::uint64_t stored_life() const { return home_.stored_life(); }
  void allow_growth() {
    home_.allow_growth();
    if (above_) above_->allow_growth();
  }

  bool has_lease() const { return home_.has_lease() && (!acts_above() || above_->has_lease()); }
  HierarchyPart part() const;
  std::uint64_t map() const { return home_.map(); }  ///< Of its own domain.
  Misfit misfit() const;
  void encode(StateWriter& out) const;

 private:
  bool acts_above() const;
  bool is_above(std::uint32_t level) const { return above_ && level >= above_place_.below; }
  void follow_home(Effects& effects);
  void lead(Effects& effects);
  void stop_leading();

  PrincipalId self_;
  std::uint32_t domain_;
  MapPlace home_place_;
  MapPlace above_place_{};
  OracleClient home_;
  std::optional<OracleClient> above_{};
  bool leads_ = false;  ///< Its domain.
  Epoch led_{};         ///< The domain's epoch that the Oracle above was told of.
};

}  // namespace parley
