// SPDX-License-Identifier: Apache-2.0
//
// Checks the INVARIANTs, AUDITs and PROPERTYs of a deployment's .mommie programs in a simulated
// run, including those of programs that implement an object. It also decides how long the run
// continues after the faults are healed (docs/testing/simulation.md).
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/checkers/invariants.h"
#include "apps/lab/program/property_monitor.h"
#include "apps/lab/world/durable_events.h"
#include "apps/lab/world/invented_inputs.h"

namespace parley {

/// The .mommie programs of a deployment. All runs share them.
struct CheckedPrograms {
  /// `backend_sources` has the sources of compiled backends, by plugin name.
  CheckedPrograms(const Deployment& deployment, const Catalogue& catalogue,
                  const std::map<std::string, std::string>& backend_sources, HashFunction hash);

  /// Null if the instance is in neither of the next two lists.
  const CheckedProgram* find(std::string_view instance) const;

  std::vector<std::unique_ptr<const CheckedProgram>> programs;  ///< Those that declare properties.
  std::vector<std::unique_ptr<const CheckedProgram>> without_properties;
  std::vector<CheckTally> without_checks;  ///< Why the others are not in `programs`.
};

class ProgramChecks {
 public:
  /// Why a kind of check is disabled; empty if it is enabled.
  struct Disabled {
    std::string safety;
    std::string liveness;
  };
  /// Precondition: the programs run on recording_engines. All arguments outlive the object.
  ProgramChecks(const World& world, const Tables& tables, const CheckedPrograms& programs,
                Disabled disabled, const PrincipalSet& faulty);

  /// For half of all seeds, removes all but a few of the programs' inputs. Many inputs hide the
  /// bugs in which a later input repairs what an earlier one left undone.
  void thin_out(std::vector<ProgramInput>& inputs, std::uint64_t seed) const;

  /// These follow the calls of WorldObserver. A node that `is_damaged` runs on a disk that lost
  /// data. It talks to nobody until its disk is restored, so its state is ignored.
  void on_step(PrincipalId node, bool is_damaged);
  void on_step_durable(PrincipalId node);
  void on_crashed(PrincipalId node);
  /// A Byzantine node has signed the record. The calls above are not made for such a node.
  void on_faulty_statement(InstanceId instance, PrincipalId issuer, StatementType type,
                           ByteView record);
  /// `patience` is the time until the deadline.
  void on_healed(Duration patience);

  /// Whether the programs have nothing more to show, so that the run may end now.
  bool may_end();
  /// Gives each LEADSTO that is still waiting its verdict.
  void on_deadline();

  /// The first undefined expression in the notes of a step that violation() will not report.
  std::optional<Violation> undefined_in(PrincipalId node,
                                        const std::vector<NodeOutput::Noted>& notes) const;
  std::optional<Violation> violation() const;
  void add_tallies(std::vector<CheckTally>& tallies) const;

 private:
  struct Watched {
    Watched(const CheckedProgram& checked, InstanceId instance,
            const PropertyMonitor::Selection& selection)
        : program(checked),
          id(instance),
          events(instance, checked.principals().size()),
          monitor(checked, selection) {}

    const CheckedProgram& program;
    InstanceId id;
    DurableEvents events;
    PropertyMonitor monitor;
    Duration last_event{};
    std::uint64_t healed_state = 0;  ///< PropertyMonitor::states when the faults were healed.
    /// A LEADSTO whose cause occurred up to this state is followed to its verdict.
    std::uint64_t followed_state = 0;
    bool is_cut_short = false;  ///< The run ended while the program was still active.
  };

  bool is_quiet(const Watched& watched, Duration silence_if_sent) const;
  bool may_end(Watched& watched);

  const World& world_;
  const Tables& tables_;
  const CheckedPrograms& programs_;
  Disabled disabled_;
  std::deque<Watched> watched_;
  Duration healed_at_{};
  Duration patience_{};
  bool has_ended_ = false;  ///< The run was not stopped by a violation.
};

}  // namespace parley
