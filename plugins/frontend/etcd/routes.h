// SPDX-License-Identifier: Apache-2.0
//
// The methods that the frontend serves, by their paths for gRPC and for JSON, and the advice for
// those that it lacks.
#pragma once

#include "core/api/note.h"
#include "plugins/frontend/etcd/http.h"
#include "plugins/frontend/etcd/schema.h"
#include "plugins/object/mvcc/wire/method.h"

namespace parley::etcd {

enum class Handling : std::uint8_t {
  Store,  ///< The object answers it.
  KeepAlive,
  Watch,
  Status,
  MemberList,
  Alarm,
  Defragment,
  Version,
  Health,
  Liveness,  ///< It needs no quorum.
};

struct Route {
  Text grpc_path;  ///< After /etcdserverpb.
  Text json_path;  ///< After /v3/, unless it begins with a slash.
  Handling handling;
  Type request = Type::Empty;
  Type response = Type::HeaderResponse;
  mvcc::Op op = mvcc::Op::Range;
  const NoteDeclaration* note = nullptr;

  bool is_stream() const { return handling == Handling::KeepAlive || handling == Handling::Watch; }
  /// Such a page takes GET, and has no protocol buffer.
  bool is_page() const { return json_path.starts_with('/'); }
};

/// Null: the frontend lacks that method.
const Route* find_route(const RequestHead& head);
/// Why, and what to do instead. It does not repeat the path, which may hold anything.
Text advice_for(const RequestHead& head);

}  // namespace parley::etcd
