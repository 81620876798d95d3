// SPDX-License-Identifier: Apache-2.0
//
// Damages and removes the files of apps/control/records/record_table.h, singly and in pairs, in the
// directories of running nodes. Half of the nodes crash at once, so that their start meets the
// damage. Where the table says that a loss stops the node, the operator follows its advice.
//
// No start can notice the absence of a record that the table calls overlooked, so only a running
// node has to restore that. The files come back if the node goes down first.
#include "apps/control/records/record_check.h"
#include "apps/control/revision/revision_file.h"
#include "apps/control/start/first_contact.h"
#include "apps/lab/run/workloads.h"

namespace parley {
namespace {

class RecordFaults final : public Workload {
 public:
  explicit RecordFaults(RunContext& run) : run_(run) {}

  void begin() override {
    for (const FaultPlan& fault : run_.plan.faults) {
      if (fault.fault == FaultClass::BitRot || fault.fault == FaultClass::LostFile)
        run_.hosts.schedule(run_.ticks(fault.ticks.from), [this, &fault] { schedule(fault); });
    }
  }

  void on_healed() override { is_healed_ = true; }

  void on_crashed(PrincipalId node) override {
    for (const Injury& injury : injuries_[node]) {
      if (is_overlooked(injury.record)) put_back(node, injury);
    }
  }

  void on_exited(PrincipalId node, const Error& reason) override {
    if (injuries_[node].empty()) return;
    run_.hosts.schedule(1ms, [this, node, message = reason.message] {
      if (!run_.world.alive(node)) follow_advice(node, message);
    });
  }

  std::string unfinished() const override {
    std::string text;
    for (const auto& [node, injuries] : injuries_) {
      for (const Injury& injury : injuries) {
        if (!run_.world.alive(node) || !injury.record.row().is_watched) continue;
        const records::Examination found = records::examine(injury.record);
        if (found.content && !found.faulty.empty())
          text += " the repair of " + injury.file + " on " + run_.name(node);
      }
    }
    return text;
  }

  void finish(RunReport& /*report*/) override {
    for (const PrincipalId node : run_.nodes.running()) {
      const std::string prefix = directory(node).string() + '/';
      for (const auto& [path, file] : files(node)) {
        const std::string name = path.starts_with(prefix) ? path.substr(prefix.size()) : "";
        const auto outer = records::match(name.substr(0, name.find('/') + 1));
        if (name.empty() || records::match(name) || (outer && outer->kind != records::Kind::Store))
          continue;
        run_.violate(Violation{"every_file_has_a_row",
                               "node " + run_.name(node) +
                                   ": expected only the files of the table of records, found " +
                                   name});
      }
    }
  }

 private:
  struct Injury {
    records::Record record;
    std::string file;
    StoredFile before;
    std::optional<StoredFile> after;  ///< Nullopt: it was removed.
  };

  FilePath directory(PrincipalId node) const { return run_.nodes.machine(node).directory(); }
  StoredFiles& files(PrincipalId node) const { return run_.world.disk(node).files(); }

  static bool is_overlooked(const records::Record& record) {
    return record.row().on_absence == records::OnAbsence::Overlook && !record.exists();
  }
  static bool is_lost(const records::Record& record) {
    return !std::holds_alternative<std::string>(record.read());
  }

  void schedule(const FaultPlan& fault) {
    const Duration pause = draw_up_to(prng_, run_.ticks(2 * fault.every_ticks)) / tempo_;
    run_.hosts.schedule(1ms + pause, [this, &fault] {
      if (is_healed_ || (fault.ticks.to > 0 && run_.world.now() > run_.ticks(fault.ticks.to)))
        return;
      inject();
      schedule(fault);
    });
  }

  void inject() {
    // A node that has lost its store is failed already, and may get its old directory back.
    const std::optional<PrincipalId> node = run_.draw_node(prng_, [&](PrincipalId each) {
      return !run_.storage.losses().contains(each) && !run_.storage.is_stray(each) &&
             run_.nodes.machine(each).guards_revisions &&
             read_contact(directory(each)) == Contact::Made;
    });
    if (!node) return;
    const std::vector<records::Record> all = records::records_in(directory(*node));
    const records::Record state{directory(*node), records::Kind::Revision};
    const bool aims_at_revision = state.exists() && prng_.below(4) == 0;
    const records::Record& first = aims_at_revision ? state : all[prng_.below(all.size())];
    const std::size_t copy = prng_.below(2);
    injure(*node, first, copy);
    if (const std::uint64_t pair = prng_.below(3); pair > 0)
      injure(*node, pair == 1 || aims_at_revision ? first : all[prng_.below(all.size())], 1 - copy);
    if (prng_.below(2) == 0 || !run_.simulator.crashable().contains(*node)) return;
    run_.nodes.kill(*node);
    run_.nodes.start(*node);
  }

  void injure(PrincipalId node, const records::Record& record, std::size_t copy) {
    const std::vector<FilePath> copies = record.copies();
    const std::string path = copies[copy % copies.size()].string();
    const auto present = files(node).find(path);
    const records::Read<std::string> original = record.read();
    if (present == files(node).end() || !std::holds_alternative<std::string>(original)) return;
    const bool may_lose = may_lose_wholly(node, record);
    const Injury injury{record, path, present->second, draw_damage(present->second)};
    files(node).erase(present);
    if (injury.after) files(node).emplace(path, *injury.after);
    const records::Read<std::string> left = record.read();
    const std::string* const content = std::get_if<std::string>(&left);
    // Nothing can tell a change that the codec accepts from a write. The modelled store lies where
    // cluster.toml does, so it would vanish with the last copy.
    if (content != nullptr ? *content != std::get<std::string>(original)
                           : !may_lose || !is_claimed(directory(node)))
      return put_back(node, injury);
    injuries_[node].push_back(injury);
    ++run_.notes[injury.after ? "record_damaged" : "record_removed"];
    run_.report_fault(node, path + (injury.after ? " is damaged" : " is removed"));
  }

  std::optional<StoredFile> draw_damage(const StoredFile& file) {
    Bytes content = to_bytes(file.content.view());
    const std::uint64_t kind = prng_.below(3);
    if (kind == 0 || content.empty()) return std::nullopt;
    const std::size_t place = prng_.below(content.size());
    if (kind == 1) {
      content.resize(place);
    } else {
      content[place] ^= static_cast<std::uint8_t>(1U << prng_.below(8));
    }
    return StoredFile{SharedBytes{ByteView{content}}, file.written_at};
  }

  /// A node without its revision or its identity is a failed one, so only a minority may be so.
  bool may_lose_wholly(PrincipalId node, const records::Record& record) const {
    const records::Row& row = record.row();
    if (row.on_absence == records::OnAbsence::Overlook) return row.is_watched;
    // The excuses rely on the witnesses that a loss had when it happened.
    if (row.kind == records::Kind::Witness) return run_.storage.losses().empty();
    if (row.spare == records::Spare::None || row.on_absence == records::OnAbsence::Continue)
      return true;
    const auto lacks_vote = [&](const auto& each) {
      const FilePath other = directory(each.first);
      return revision::find_lost_revision(other) ||
             records::Record{other, records::Kind::LostRevision}.exists();
    };
    return run_.storage.without(node) == Redundancy::Enough && run_.absent.empty() &&
           std::ranges::none_of(injuries_, lacks_vote);
  }

  /// Does nothing if the file has changed since.
  void put_back(PrincipalId node, const Injury& injury) {
    const auto present = files(node).find(injury.file);
    if (present == files(node).end() ? !injury.after : present->second == injury.after)
      files(node)[injury.file] = injury.before;
  }

  /// The operator has a backup of each record for when the condition of the advice does not hold.
  void follow_advice(PrincipalId node, const std::string& message) {
    const auto says = [&](std::string_view words) { return message.contains(words); };
    const bool has_same_code = run_.script == nullptr && !run_.plan.has(FaultClass::RebuiltPlugin);
    for (auto injury = injuries_[node].rbegin(); injury != injuries_[node].rend(); ++injury) {
      const records::Record& record = injury->record;
      if (record.row().on_damage == records::OnDamage::Drop || !is_lost(record)) continue;
      if (says("cluster.toml is damaged") && says("rename the directory") &&
          run_.storage.inject(FaultClass::Wiped, node, prng_)) {
        ++run_.notes["advice_directory_renamed"];
        return run_.narrate(node, "operator: follows the advice (renames the directory)");
      }
      if (has_same_code && says(record.path().string()) && says(", remove ")) {
        ++run_.notes["advice_record_removed"];
        run_.narrate(node, "operator: follows the advice (removes " + injury->file + ')');
        return record.discard();
      }
      put_back(node, *injury);
    }
  }

  RunContext& run_;
  Prng prng_{run_.seed ^ 0x7265636F};
  /// As in the injector, the faults of some runs come much faster than the plan says.
  std::int64_t tempo_ = std::int64_t{1} << prng_.below(5);
  std::map<PrincipalId, std::vector<Injury>> injuries_;
  bool is_healed_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_record_faults(RunContext& run) {
  return std::make_unique<RecordFaults>(run);
}

}  // namespace parley
