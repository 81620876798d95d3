// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/restore_point_report.h"

#include <fmt/format.h>

#include "apps/control/audit_log.h"
#include "apps/text/quantity.h"
#include "core/text/text.h"

namespace parley {

void print_restore_points(std::span<const BackupSeries> all) {
  const ListedActions actions = restorable_actions(all);
  if (actions.empty()) return;
  fmt::print(
      "  administrative actions; `restore --to before:...` gives the state just before one:\n");
  for (const AdminAction& action : actions.listed)
    fmt::print("    {}\n", printable(action_fields(action)));
  if (actions.omitted == 0) return;
  fmt::print("    and {} in bursts that were too large to list; see the nodes' logs\n",
             quantity(actions.omitted, "action"));
}

void write_restore_points(JsonWriter& out, std::span<const BackupSeries> all) {
  const ListedActions actions = restorable_actions(all);
  out.key("actions").begin_array();
  for (const AdminAction& action : actions.listed) {
    out.begin_object()
        .key(action.is_dated ? "time" : "noticed")
        .text(backup_time_text(action.time_ms));
    out.key("user").text(action.user).key("address").text(action.address);
    if (action.database >= 0) out.key("db").number(static_cast<std::uint64_t>(action.database));
    out.key("restore").text(RestorePoint{action.time_ms, action.id}.text());
    out.key("action").text(action.text).end_object();
  }
  out.end_array().key("actions_omitted").number(actions.omitted);
}

}  // namespace parley
