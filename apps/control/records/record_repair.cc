// SPDX-License-Identifier: Apache-2.0
#include "apps/control/records/record_repair.h"

#include <fmt/format.h>

#include "apps/control/records/record_check.h"
#include "apps/control/repair/store_checks.h"
#include "apps/service/coverage_mark.h"

namespace parley::records {
namespace {

/// It is longer than that of the check which stops a node whose directory has been replaced.
constexpr Duration patrol_interval = 2s;

std::string faults_in_words(const Examination& found) {
  std::string text;
  for (const auto& [file, fault] : found.faulty)
    text +=
        fmt::format("{}{} was {}", text.empty() ? "" : ", and ", file.string(), in_words(fault));
  return text;
}

Status rewrite_faulty_copies(const Examination& found) {
  PARLEY_ASSERT(found.content.has_value());
  for (const FaultyCopy& copy : found.faulty) {
    if (Status replaced = copy.file.replace(view_of(*found.content)); !replaced) return replaced;
  }
  return {};
}

std::string repair_in_words(const Examination& found, const Status& repaired) {
  return faults_in_words(found) + (repaired ? "; the node has written the record again"
                                            : "; the repair failed: " + repaired.error().message);
}

std::string loss_in_words(const Record& record, const Examination& found) {
  return faults_in_words(found) + ". " + record.row().after_damage();
}

/// Returns the warning, if there is one.
std::string repair_from_copy(const Record& record, std::optional<std::string>& known) {
  const Row& row = record.row();
  const Examination found = examine(record);
  known = found.content;
  if (found.faulty.empty()) return {};
  const auto& [file, fault] = found.faulty.front();
  if (found.content) {
    const Status repaired = rewrite_faulty_copies(found);
    const bool is_upgrade =
        row.spare == Spare::Lately && fault == Fault::Missing && file != record.path();
    return repaired && is_upgrade ? "" : repair_in_words(found, repaired);
  }
  if (row.on_damage == OnDamage::Refuse) return {};
  if (row.on_damage == OnDamage::Drop && fault == Fault::Damaged) file.discard();
  return loss_in_words(record, found);
}

}  // namespace

std::vector<std::string> repair_at_start(const FilePath& directory) {
  std::vector<std::string> warnings;
  for (const Record& record : records_in(directory)) {
    if (!record.row().is_watched && record.row().is_intact == nullptr) continue;
    directory.system().with_known_content(
        record.path().string(), [&](std::optional<std::string>& known) {
          if (std::string warning = repair_from_copy(record, known); !warning.empty())
            warnings.push_back(std::move(warning));
        });
  }
  return warnings;
}

Patrol::Outcome Patrol::pass() {
  for (const Record& record : records_in(directory_)) {
    if (record.row().is_watched) watched_.try_emplace(record.path().string(), Watched{record});
  }
  Outcome outcome;
  for (auto each = watched_.begin(); each != watched_.end();) {
    bool stays = true;
    directory_.system().with_known_content(each->first, [&](std::optional<std::string>& known) {
      stays = visit(each->second, known, outcome);
    });
    each = stays ? std::next(each) : watched_.erase(each);
  }
  return outcome;
}

bool Patrol::visit(Watched& watched, std::optional<std::string>& known, Outcome& outcome) {
  const Record& record = watched.record;
  const Examination found = examine(record, known);
  if (found.faulty.empty()) {
    known = found.content;
    watched = {record};
    return true;
  }
  if (!record.exists() && (!known || !record.path().parent_path().is_directory())) return false;
  if (!std::exchange(watched.is_suspect, true)) return true;
  std::string warning = loss_in_words(record, found);
  if (found.content) {
    const Status repaired = rewrite_faulty_copies(found);
    warning = repair_in_words(found, repaired);
    outcome.has_repaired = outcome.has_repaired || repaired.ok();
  }
  if (std::exchange(watched.warning, warning) != warning) outcome.warnings.push_back(warning);
  return true;
}

RecordWatch::RecordWatch(const FilePath& directory, ServiceDriver& driver,
                         StoreInspector& inspector, ControlLog& log)
    : inspector_(inspector),
      log_(log),
      patrol_(std::make_shared<Patrol>(directory)),
      timer_(driver.make_timer([this] { on_timer(); })) {
  timer_->start_after(0s);
}

void RecordWatch::on_timer() {
  const auto outcome = std::make_shared<Patrol::Outcome>();
  inspector_.run([patrol = patrol_, outcome] { *outcome = patrol->pass(); },
                 [this, outcome] {
                   for (const std::string& warning : outcome->warnings)
                     log_.log(LogLevel::Warning, warning);
                   if (outcome->has_repaired) log_.mark(CoverageMark::RecordRepaired);
                   timer_->start_after(patrol_interval);
                 });
}

}  // namespace parley::records
