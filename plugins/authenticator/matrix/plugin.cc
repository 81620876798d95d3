// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/authenticator/crypto/batch_fields.h"
#include "plugins/authenticator/matrix/matrix.h"

namespace {

constexpr parley_field config_fields[] = {
    {"witnesses", PARLEY_FIELD_GROUP, 1, nullptr, 4, 31,
     "At least 3f+1 principals, of which at most f are Byzantine."},
    {"verifiers", PARLEY_FIELD_GROUP, 0, "*", 1, 128,
     "The principals that can verify a matrix, in addition to the witnesses."},
    parley::crypto::size_field,
    parley::crypto::delay_field,
    parley::crypto::retry_after_field,
};

constexpr parley::PluginDescription description = parley::with_notes(
    parley::with_fields(
        {
            .kind = PARLEY_KIND_AUTHENTICATOR,
            .name = "matrix",
            .version = PARLEY_VERSION,
            .maturity = PARLEY_MATURITY_EXPERIMENTAL,
            .fault_model = PARLEY_FAULT_MODEL_BYZANTINE,
            .guarantees = PARLEY_GUARANTEE_AUTHENTICATES | PARLEY_GUARANTEE_CONVINCES_AUDITORS |
                          PARLEY_GUARANTEE_INTERACTIVE,
            .summary = "Signatures made of MACs by 3f+1 witnesses, without public keys",
        },
        config_fields),
    parley::matrix::notes);

}  // namespace

PARLEY_EXPORT_PLUGIN(description, parley::AuthenticatorFactory, parley::matrix::Factory);
