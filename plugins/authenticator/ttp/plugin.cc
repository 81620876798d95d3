// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/authenticator/crypto/batch_fields.h"
#include "plugins/authenticator/ttp/ttp.h"

namespace {

constexpr parley_field config_fields[] = {
    {"party", PARLEY_FIELD_GROUP, 1, nullptr, 0, 1, "The principal that countersigns."},
    parley::crypto::size_field,
    parley::crypto::delay_field,
    parley::crypto::retry_after_field,
};

constexpr parley::PluginDescription description = parley::with_notes(
    parley::with_fields(
        {
            .kind = PARLEY_KIND_AUTHENTICATOR,
            .name = "ttp",
            .version = PARLEY_VERSION,
            .maturity = PARLEY_MATURITY_EXPERIMENTAL,
            .fault_model = PARLEY_FAULT_MODEL_BYZANTINE,
            .guarantees = PARLEY_GUARANTEE_AUTHENTICATES | PARLEY_GUARANTEE_CONVINCES_AUDITORS |
                          PARLEY_GUARANTEE_INTERACTIVE,
            .summary = "A trusted third party countersigns batches of statements",
        },
        config_fields),
    parley::ttp::notes);

}  // namespace

PARLEY_EXPORT_PLUGIN(description, parley::AuthenticatorFactory, parley::ttp::Factory);
