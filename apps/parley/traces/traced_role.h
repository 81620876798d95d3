// SPDX-License-Identifier: Apache-2.0
//
// A program as one node plays it, life after life. What the node's traces tell is held against
// the program; so is the log that each life begins with, which must be what the program wrote
// in the one before. Whatever a crash undid never happened, and must not have left the node.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/lang/module/program_watch.h"

namespace parley {

class TracedRole {
 public:
  TracedRole(std::unique_ptr<ProgramWatch> watch, bool trusts_logs)
      : watch_(std::move(watch)), trusts_logs_(trusts_logs) {}

  /// A life begins with what its store had.
  std::optional<ProgramFinding> on_boot(const Recovered& found, std::span<const NamedNote> notes);
  std::optional<ProgramFinding> on_input(const NodeInput& input, std::span<const NamedNote> notes);

  /// Why the traces do not say enough to follow the role; empty: they do.
  const std::string& lost() const { return lost_; }
  void lose(std::string why) { lost_ = std::move(why); }
  const ProgramWatch& program() const { return *watch_; }
  std::uint64_t firings() const { return firings_; }
  /// The last record that the program wrote.
  LogIndex last_record() const { return written_.empty() ? LogIndex{} : written_.back().index; }

  /// A statement as others hear it.
  static std::uint64_t digest_of(StatementType type, ByteView record);
  enum class Said : std::uint8_t {
    Yes,
    Otherwise,  ///< Something else under that number.
    Undone,     ///< A crash undid it.
    Unknown,    ///< The traces begin after it, or end before.
  };
  Said has_said(PublicationId publication, std::uint64_t digest) const;

 private:
  static constexpr std::uint64_t unknown = UINT64_MAX;
  struct Written {
    LogIndex index{};
    SharedBytes record{};
    std::uint64_t said = 0;  ///< Publications until then.
  };
  struct Statement {
    std::uint64_t digest = 0;
    Said state = Said::Unknown;
  };
  /// Not durable, but it left no earlier than that record was.
  struct Passing {
    Statement statement{};
    LogIndex after{};
  };

  bool adopt(const Recovered& found);
  std::optional<ProgramFinding> compare(const Recovered& found) const;
  bool undo_after(LogIndex last);
  Recovered log() const;
  std::optional<ProgramFinding> follow(std::optional<ProgramFinding> finding);

  std::unique_ptr<ProgramWatch> watch_;
  bool trusts_logs_;
  std::string lost_{};
  std::uint64_t firings_ = 0;
  std::vector<Snapshot> snapshots_{};  ///< The latest two: a crash may bring back the first.
  std::deque<Written> written_{};      ///< From the record on that the first of them ends with.
  std::vector<Statement> said_{};      ///< What is durable, by publication, from 1.
  std::map<PublicationId, Passing> passing_{};
  std::uint64_t said_count_ = 0;  ///< Publications of this life and those it knows of.
};

}  // namespace parley
