// SPDX-License-Identifier: Apache-2.0
//
// An administrative action, as the audit log and the backup record it. A replica of the store
// remembers the latest ones that it has applied, and a node reads them with the inquiries of
// plugins/object/kv/actions.h. Other objects have none. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/service/command_values.h"
#include "core/api/object.h"

namespace parley {

namespace resp {
class DataCommands;
}  // namespace resp

enum class ActionOutcome : std::uint8_t {
  Done,
  DoneEarlier,  ///< The node has found it in the log while it was catching up.
  Accepted,     ///< The cluster has agreed to a change that takes several steps.
  Unknown,
};

/// Its texts are safe for a line of a log: what came from a user has passed `audit_word`.
struct AdminAction {
  std::uint64_t time_ms = 0;
  bool is_dated = true;  ///< Otherwise `time_ms` is when a node noticed the action.
  std::uint64_t id = 0;  ///< Names its restore point together with the time; 0: it has none.
  std::string user{};    ///< Empty if it is not known, like the address.
  std::string address{};
  std::int64_t database = -1;  ///< -1: it is no command of the store.
  std::string text{};
  /// It is not in the log, and the state before it is that at the end of the tail that lists it.
  bool follows_tail = false;
  std::uint64_t batch_position = 0;  ///< A backup does not store it.
};

/// The word itself if it is plain. Otherwise it is in double quotes, with \xHH for each byte that
/// is a quote, a backslash or not printable ASCII.
std::string audit_word(std::string_view word);
std::string audit_words(std::span<const std::string> words);

/// Whether the object answers the inquiries of this file.
bool keeps_actions(const resp::DataCommands* commands);

/// A reader's position in the actions of a replica. After the replica has installed a snapshot, the
/// reader continues with the first action after that.
class ActionCursor {
 public:
  /// The new actions, oldest first. Those without a time of their own get `now_ms`.
  std::vector<AdminAction> read(const Object& replica, std::uint64_t now_ms);
  /// How many actions the replica had forgotten before the last `read` could return them.
  std::uint64_t missed() const { return missed_; }

 private:
  std::uint64_t sequence_ = 0;
  std::uint64_t id_ = 0;
  std::uint64_t missed_ = 0;
};

/// The names of an object's commands, in lower case.
struct AdministrativeCommands {
  resp::Words direct{};
  resp::Words indirect{};  ///< These can run the others.
};
AdministrativeCommands administrative_commands(const Object& object);

/// The texts of the actions that a method asks for outside of scripts.
std::vector<std::string> intended_actions(const Object& object, ByteView method);

/// A logged method that runs only what `logged` runs before that member of its batch. It is empty
/// if that is nothing. `replica` is the object inside the SessionObject that takes the method.
Bytes method_preceding(const Object& replica, ByteView logged, std::uint64_t batch_position);

}  // namespace parley
