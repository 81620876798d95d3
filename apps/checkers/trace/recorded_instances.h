// SPDX-License-Identifier: Apache-2.0
//
// The part of a trace's settings (settings.h) that says which instances run.
//
// Objects are recorded in full, because the file no longer has one that was handed over. Programs
// and DApps are selected from the file by name, and all code comes from the file's plugins.
#pragma once

#include "core/base/codec.h"
#include "core/kernel/deployment.h"

namespace parley {

void write_instances(Writer& out, const Deployment& deployment);
/// Leaves the deployment with the recorded instances. Malformed bytes fail the reader.
void read_instances(Reader& in, Deployment& deployment);

}  // namespace parley
