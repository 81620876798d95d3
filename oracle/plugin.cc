// SPDX-License-Identifier: Apache-2.0
#include "core/api/object.h"
#include "core/api/plugin_export.h"
#include "oracle/oracle.h"
#include "parley_version.h"

namespace parley::oracle {
namespace {

class Factory final : public ObjectFactory {
 public:
  std::unique_ptr<Object> create(const Config&) const override {
    return std::make_unique<Oracle>();
  }
  LogCompatibility log_compatibility(const Config&) const override {
    return {every_parley_release, "domain lease heartbeat silence_min replace_after"};
  }
};

constexpr std::int64_t millisecond = 1'000'000;
constexpr std::int64_t hour = 3'600'000 * millisecond;

/// What it wants of the components of hierarchies; the object itself has no clock.
constexpr parley_field fields[] = {
    {"domain", PARLEY_FIELD_INT, 0, "0", 0, 65'536,
     "Give each block of this many consecutive components its own Oracle, with one more above "
     "them; 0 uses a single Oracle."},
    {"lease", PARLEY_FIELD_DURATION, 0, "3s", 100 * millisecond, hour,
     "A component pauses if the Oracle has not replied to it for this long."},
    {"heartbeat", PARLEY_FIELD_DURATION, 0, "200ms", millisecond, hour,
     "Maximum interval between messages to a neighbour."},
    {"silence_min", PARLEY_FIELD_DURATION, 0, "800ms", 3 * millisecond, hour,
     "Minimum failure detector timeout; never less than three heartbeats. The timeout grows with "
     "observed delays."},
    {"replace_after", PARLEY_FIELD_DURATION, 0, "1m", 1'000 * millisecond, 24 * hour,
     "Replace a member of an object with an available host after it has been down this long."},
};

constexpr PluginDescription description = with_fields(
    {.kind = PARLEY_KIND_OBJECT,
     .name = "oracle",
     .version = PARLEY_VERSION,
     .maturity = PARLEY_MATURITY_BETA,
     .fault_model = PARLEY_FAULT_MODEL_ANY,
     .guarantees = PARLEY_GUARANTEE_NEEDS_LOG | PARLEY_GUARANTEE_CANONICAL,
     .summary = "Membership service: decides the sequence of configurations of each group."},
    fields);

}  // namespace
}  // namespace parley::oracle

PARLEY_EXPORT_PLUGIN(parley::oracle::description, parley::ObjectFactory, parley::oracle::Factory);
