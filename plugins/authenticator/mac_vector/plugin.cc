// SPDX-License-Identifier: Apache-2.0
#include "core/api/plugin_export.h"
#include "parley_version.h"
#include "plugins/authenticator/mac_vector/mac_vector.h"

namespace {

constexpr parley::PluginDescription description{
    .kind = PARLEY_KIND_AUTHENTICATOR,
    .name = "mac_vector",
    .version = PARLEY_VERSION,
    .maturity = PARLEY_MATURITY_BETA,
    .fault_model = PARLEY_FAULT_MODEL_BYZANTINE,
    .guarantees = PARLEY_GUARANTEE_AUTHENTICATES,
    .summary = "One MAC per recipient in each message, so that other nodes can relay it",
};

}  // namespace

PARLEY_EXPORT_PLUGIN(description, parley::AuthenticatorFactory, parley::mac_vector::Factory);
