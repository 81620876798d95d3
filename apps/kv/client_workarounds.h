// SPDX-License-Identifier: Apache-2.0
//
// Replies that are adapted to a client library which would otherwise corrupt its own data. Pure.
#pragma once

#include "apps/kv/request_parser.h"
#include "core/api/command.h"

namespace parley::resp {

/// The reply to a command that the cluster failed or refused to run.
///
/// django-redis takes any error of its increment script for an overflow, and continues with GET and
/// SET, which loses concurrent increments. The error of that script gets the prefix LOADING, which
/// redis-py raises as a connection error, so that the application sees it.
CommandReply adapt_cluster_error(const Words& command, CommandReply error);

}  // namespace parley::resp
