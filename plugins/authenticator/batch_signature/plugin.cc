// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/authenticator/batch_signature/batch_signature.h"
#include "plugins/authenticator/crypto/batch_fields.h"

namespace {

constexpr parley_field config_fields[] = {
    parley::crypto::size_field,
    parley::crypto::delay_field,
};

constexpr parley::PluginDescription description = parley::with_notes(
    parley::with_fields(
        {
            .kind = PARLEY_KIND_AUTHENTICATOR,
            .name = "batch_signature",
            .version = PARLEY_VERSION,
            .maturity = PARLEY_MATURITY_BETA,
            .fault_model = PARLEY_FAULT_MODEL_BYZANTINE,
            .guarantees = PARLEY_GUARANTEE_AUTHENTICATES | PARLEY_GUARANTEE_CONVINCES_AUDITORS |
                          PARLEY_GUARANTEE_INTERACTIVE,
            .summary = "One Ed25519 signature on the Merkle root of a batch of statements",
        },
        config_fields),
    parley::batch_signature::notes);

}  // namespace

PARLEY_EXPORT_PLUGIN(description, parley::AuthenticatorFactory, parley::batch_signature::Factory);
