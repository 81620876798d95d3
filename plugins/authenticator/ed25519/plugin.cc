// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/authenticator/ed25519/ed25519.h"

namespace {

constexpr parley::PluginDescription description{
    .kind = PARLEY_KIND_AUTHENTICATOR,
    .name = "ed25519",
    .version = PARLEY_VERSION,
    .maturity = PARLEY_MATURITY_BETA,
    .fault_model = PARLEY_FAULT_MODEL_BYZANTINE,
    .guarantees = PARLEY_GUARANTEE_AUTHENTICATES | PARLEY_GUARANTEE_CONVINCES_AUDITORS,
    .summary = "Ed25519 signatures, verifiable by recipients and third parties",
};

}  // namespace

PARLEY_EXPORT_PLUGIN(description, parley::AuthenticatorFactory, parley::ed25519::Factory);
