// SPDX-License-Identifier: Apache-2.0
#include "apps/control/start/earlier_call_limit.h"

#include <algorithm>
#include <array>

#include "apps/control/records/record.h"

namespace parley {

bool had_earlier_call_limit(const FilePath& directory) {
  using records::Kind;
  const auto has = [&](Kind kind) { return !records::records_in(directory, kind).empty(); };
  // A later release that fails at its first start may already have recorded the code. Before that,
  // it has marked a new directory, or an earlier release's log of a user's plugin.
  constexpr std::array later_records{Kind::Settings, Kind::KeptDocument, Kind::PastRevision,
                                     Kind::Contact, Kind::InheritedLog};
  return has(Kind::ObjectCodes) && std::ranges::none_of(later_records, has);
}

bool keeps_earlier_call_limit(const revision::NodeSettings& record) {
  return revision::setting_in(record.values, call_limit_setting) == earlier_call_limit_value &&
         !record.file.contains(call_limit_setting);
}

std::string earlier_call_limit_notice() {
  return "the file sets no [plugins] call_limit, so the limit stays at 20 s, as it was before; set "
         "call_limit = \"20s\" to confirm that, or \"0s\" for no limit";
}

}  // namespace parley
