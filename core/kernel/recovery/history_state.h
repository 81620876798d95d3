// SPDX-License-Identifier: Apache-2.0
//
// What a node stores about the history of one object, and what it reports to its peers. A report
// always contains the whole state, so a later one makes up for any that was lost.
#pragma once

#include "core/kernel/recovery/lineage.h"

namespace parley::histories {

/// The stages follow each other in this order. Unidentified may be skipped.
enum class Stage : std::uint8_t {
  Empty,         ///< The node belongs to no history, and its backend has taken no input.
  Unidentified,  ///< An earlier release began the history, and it has no id yet.
  Identified,
};

struct StageForm {
  void write(Writer& out, Stage stage) const { out.varint(static_cast<std::uint64_t>(stage)); }
  Stage read(Reader& in) const {
    const NumberForm as_stage{.most = static_cast<std::uint64_t>(Stage::Identified)};
    return static_cast<Stage>(as_stage.read(in));
  }
};

struct HistoryState {
  Stage stage = Stage::Empty;
  std::uint64_t id = 0;  ///< Before Identified, it is the proposal of the ballot `accepted`.
  std::uint64_t promised = 0;
  std::uint64_t accepted = 0;
  /// The nodes that are known to have belonged to the history. If one is Empty, it has lost data.
  PrincipalSet joined{};
  friend bool operator==(const HistoryState&, const HistoryState&) = default;

  static void fields(auto& message, auto&& field) {
    constexpr NumberForm as_ballot{.most = std::uint64_t{1} << 62};
    field(message.stage, StageForm{});
    field(message.id, as_number);
    field(message.promised, as_ballot);
    field(message.accepted, as_ballot);
    field(message.joined, as_principals);
  }
};

struct ObjectReport {
  HistoryState state{};
  std::uint64_t epoch = 0;  ///< Of the members, as the issuer knows them.
  friend bool operator==(const ObjectReport&, const ObjectReport&) = default;

  static void fields(auto& message, auto&& field) {
    field(message.state, MessageForm<HistoryState>{});
    field(message.epoch, as_number);
  }
};

struct HistoryReport {
  std::uint64_t token = 0;   ///< Of the issuer's start.
  std::uint64_t serial = 0;  ///< Grows with every change during that start.
  bool wants_answer = false;
  std::map<InstanceId, ObjectReport> objects{};

  static void fields(auto& message, auto&& field) {
    field(message.token, as_number);
    field(message.serial, as_number);
    field(message.wants_answer, as_flag);
    field(message.objects, recovery::ByInstanceForm<MessageForm<ObjectReport>>{});
  }
};

}  // namespace parley::histories
