# SPDX-License-Identifier: Apache-2.0

parley_add_plugin(authenticator plain
  authenticator/plain/plugin.cc authenticator/plain/plain.cc)
parley_add_plugin(authenticator ideal
  authenticator/ideal/plugin.cc authenticator/ideal/ideal.cc)
# What the authenticators on Botan share. Each of them links the parts that it uses.
add_library(parley_authenticator_crypto STATIC
  authenticator/crypto/batch_machine.cc authenticator/crypto/ed25519_signature.cc
  authenticator/crypto/hash_parts.cc authenticator/crypto/merkle_tree.cc
  authenticator/crypto/pair_macs.cc authenticator/crypto/signature_scheme.cc
  authenticator/crypto/signed_root.cc)
set_target_properties(parley_authenticator_crypto PROPERTIES
  CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)
target_link_libraries(parley_authenticator_crypto PUBLIC parley::api PkgConfig::botan)
target_compile_options(parley_authenticator_crypto PRIVATE
  $<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique>)
foreach(name ghash_aes hmac_sha256 hmac_sha1 mac_vector ed25519 ecdsa_p256 rsa_pss batch_signature
    ttp)
  parley_add_plugin(authenticator ${name}
    authenticator/${name}/plugin.cc authenticator/${name}/${name}.cc
    LIBRARIES parley_authenticator_crypto)
endforeach()
parley_add_plugin(authenticator matrix
  authenticator/matrix/plugin.cc authenticator/matrix/matrix.cc authenticator/matrix/mac_matrix.cc
  authenticator/matrix/witness_exchange.cc LIBRARIES parley_authenticator_crypto)

parley_add_plugin(disseminator unicast
  disseminator/unicast/plugin.cc)
parley_add_plugin(disseminator optimistic_quorum
  disseminator/optimistic_quorum/plugin.cc disseminator/optimistic_quorum/optimistic_quorum.cc)
foreach(relay optimistic_primary via tree gossip)
  parley_add_plugin(disseminator ${relay} disseminator/${relay}/plugin.cc)
endforeach()

parley_add_plugin(topology token_ring
  topology/token_ring/plugin.cc topology/token_ring/token_ring.cc)
parley_add_plugin(topology tree
  topology/tree/plugin.cc topology/tree/tree.cc)
parley_add_plugin(topology star
  topology/tree/star_plugin.cc LIBRARIES topology_tree_objects)
parley_add_plugin(topology sst
  topology/sst/plugin.cc topology/sst/sst.cc)
parley_add_plugin(topology gossip
  topology/gossip/plugin.cc topology/gossip/gossip.cc)

parley_add_plugin(backend single_paxos
  backend/single_paxos/plugin.cc backend/single_paxos/single_paxos.cc
  backend/single_paxos/proposer.cc)

parley_add_plugin(backend multi_paxos
  backend/multi_paxos/plugin.cc backend/multi_paxos/multi_paxos.cc backend/multi_paxos/delays.cc
  backend/multi_paxos/read_index.cc
  backend/multi_paxos/applied.cc backend/multi_paxos/calls.cc backend/multi_paxos/election.cc
  backend/multi_paxos/follower.cc backend/multi_paxos/leader.cc backend/multi_paxos/reconfiguration.cc
  backend/multi_paxos/succession.cc
  backend/multi_paxos/recovery.cc backend/multi_paxos/state.cc backend/multi_paxos/transfer.cc
  backend/multi_paxos/durability.cc backend/multi_paxos/damaged_log.cc backend/multi_paxos/repair.cc)

parley_add_plugin(backend raft backend/raft/plugin.cc backend/raft/raft.cc)

parley_add_plugin(backend caspaxos
  backend/caspaxos/plugin.cc backend/caspaxos/caspaxos.cc backend/caspaxos/acceptor.cc
  backend/caspaxos/member.cc backend/caspaxos/pull.cc backend/caspaxos/push.cc
  backend/caspaxos/review_queue.cc
  backend/caspaxos/records.cc backend/caspaxos/durability.cc backend/caspaxos/encode_state.cc
  backend/caspaxos/batcher.cc backend/caspaxos/chores.cc backend/caspaxos/sweeps.cc
  backend/caspaxos/eras.cc backend/caspaxos/recovery.cc backend/caspaxos/removal.cc)

# One machine in two shapes.
parley_add_plugin(backend chain
  backend/chain/plugin.cc
  backend/chain/chain.cc backend/chain/roles.cc backend/chain/epochs.cc backend/chain/head.cc
  backend/chain/feeds.cc backend/chain/durability.cc backend/chain/follower.cc backend/chain/transfer.cc
  backend/chain/holders.cc backend/chain/detours.cc backend/chain/state.cc backend/chain/facts.cc
  backend/chain/suspicion.cc)
parley_add_plugin(backend primary_backup
  backend/chain/primary_backup_plugin.cc LIBRARIES backend_chain_objects)

parley_add_plugin(backend vertical_paxos
  backend/vertical_paxos/plugin.cc backend/vertical_paxos/vertical_paxos.cc
  backend/vertical_paxos/epochs.cc
  backend/vertical_paxos/follower.cc backend/vertical_paxos/gathering.cc
  backend/vertical_paxos/leader.cc backend/vertical_paxos/messages.cc
  backend/vertical_paxos/fetch.cc backend/vertical_paxos/durability.cc backend/vertical_paxos/state.cc
  backend/vertical_paxos/suspicion.cc backend/vertical_paxos/transfer.cc)

parley_add_plugin(object register
  object/register/plugin.cc object/register/register.cc)
parley_add_plugin(object kv
  object/kv/plugin.cc object/kv/kv.cc object/kv/words.cc object/kv/run_command.cc
  object/kv/command_table.cc object/kv/strings.cc object/kv/keyspace.cc object/kv/deadlines.cc
  object/kv/arguments.cc object/kv/keys.cc object/kv/tree.cc object/kv/snapshot.cc
  object/kv/entry.cc object/kv/collection.cc object/kv/describe_commands.cc object/kv/events.cc
  object/kv/numbers.cc object/kv/scan.cc object/kv/prefetch.cc
  object/kv/bits.cc object/kv/bitfield.cc object/kv/lcs.cc
  object/kv/elements.cc object/kv/hash/hash.cc object/kv/set/set.cc object/kv/list/list.cc
  object/kv/sorted_set/sorted_set.cc object/kv/element_commands.cc object/kv/hash/commands.cc
  object/kv/set/commands.cc object/kv/set/algebra.cc object/kv/list/commands.cc
  object/kv/sorted_set/commands.cc object/kv/sorted_set/ranges.cc
  object/kv/sorted_set/combinations.cc object/kv/sort/commands.cc
  object/kv/introspection.cc object/kv/deletions.cc object/kv/quota.cc object/kv/waits.cc
  object/kv/partitions.cc object/kv/parts.cc object/kv/savepoint.cc object/kv/pops.cc
  object/kv/returning.cc object/kv/garbage.cc object/kv/dry_run.cc
  object/kv/waiting.cc object/kv/string_value.cc object/kv/budget.cc object/kv/defragmentation.cc
  object/kv/packed_elements.cc object/kv/collection_view.cc
  object/kv/packing.cc object/kv/sequence.cc object/kv/weighted_tree.cc
  object/kv/eviction.cc object/kv/key_usage.cc object/kv/cache_inquiry.cc object/kv/read_counts.cc
  object/kv/actions.cc object/kv/action_trail.cc)
parley_add_plugin(object queue
  object/queue/plugin.cc object/queue/queue.cc)
parley_add_plugin(object lock
  object/lock/plugin.cc object/lock/lock.cc)
target_sources(object_kv_objects PRIVATE
  object/kv/script/base_library.cc object/kv/script/bit_library.cc object/kv/script/conversions.cc
  object/kv/script/callback_cache.cc
  object/kv/script/effects.cc object/kv/script/execution.cc object/kv/script/functions.cc
  object/kv/script/interpreter.cc object/kv/script/json_decoder.cc
  object/kv/script/json_library.cc object/kv/script/libraries.cc object/kv/script/meter.cc
  object/kv/script/msgpack_library.cc object/kv/script/patterns.cc object/kv/script/preparation.cc
  object/kv/script/redis_library.cc object/kv/script/scripts.cc
  object/kv/script/standard_libraries.cc object/kv/script/struct_library.cc)
target_sources(object_kv_objects PRIVATE
  object/kv/stream/commands.cc object/kv/stream/encoding.cc object/kv/stream/entries.cc
  object/kv/stream/groups.cc object/kv/stream/id.cc object/kv/stream/info.cc
  object/kv/stream/pending.cc object/kv/stream/reading.cc object/kv/stream/stream.cc
  object/kv/rdb/commands.cc object/kv/rdb/crc64.cc object/kv/rdb/input.cc object/kv/rdb/output.cc
  object/kv/rdb/read_file.cc object/kv/rdb/read_stream.cc object/kv/rdb/read_value.cc
  object/kv/rdb/wide_payloads.cc object/kv/server/database_rules.cc
  object/kv/rdb/write_file.cc object/kv/rdb/write_stream.cc object/kv/rdb/write_value.cc)
target_sources(object_kv_objects PRIVATE
  object/kv/conditions.cc object/kv/expiry_options.cc object/kv/notifications.cc
  object/kv/settings.cc object/kv/hash/expiry.cc object/kv/stream/references.cc
  object/kv/script/string_list.cc object/kv/geo/commands.cc object/kv/geo/search.cc
  object/kv/geo/sphere.cc object/kv/hyperloglog/commands.cc object/kv/hyperloglog/sketch.cc)
# Replicas must compute equal distances and estimates, with or without fused multiply-add.
target_compile_options(object_kv_objects PRIVATE -ffp-contract=off)
target_sources(object_kv_objects PRIVATE
  object/kv/server/audience.cc object/kv/server/catalog.cc object/kv/server/compiled_rules.cc
  object/kv/server/permissions.cc
  object/kv/server/pubsub.cc object/kv/server/user.cc object/kv/server/user_commands.cc)
target_link_libraries(object_kv_objects PUBLIC PkgConfig::xxhash
  PkgConfig::lzf PkgConfig::lua PkgConfig::botan)

# The methods of mvcc, which its frontend shares. Each of the two links its own copy.
add_library(parley_mvcc_wire STATIC object/mvcc/wire/method.cc object/mvcc/wire/operation.cc)
set_target_properties(parley_mvcc_wire PROPERTIES
  CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)
target_link_libraries(parley_mvcc_wire PUBLIC parley::api)
target_include_directories(parley_mvcc_wire SYSTEM PUBLIC ${PARLEY_PROTOZERO_INCLUDE})
target_compile_options(parley_mvcc_wire PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique>)
parley_add_plugin(object mvcc
  object/mvcc/plugin.cc object/mvcc/mvcc.cc object/mvcc/history.cc object/mvcc/leases.cc
  object/mvcc/requests.cc object/mvcc/snapshot.cc object/mvcc/state.cc object/mvcc/transaction.cc
  object/mvcc/version.cc object/mvcc/words.cc LIBRARIES parley_mvcc_wire)

parley_add_plugin(frontend etcd
  frontend/etcd/plugin.cc frontend/etcd/etcd.cc frontend/etcd/connection.cc
  frontend/etcd/http1.cc frontend/etcd/http2.cc frontend/etcd/json.cc frontend/etcd/routes.cc
  frontend/etcd/rpc.cc frontend/etcd/schema.cc frontend/etcd/service.cc
  frontend/etcd/store_client.cc frontend/etcd/watch.cc frontend/etcd/watch_index.cc
  frontend/etcd/watches.cc
  LIBRARIES parley_mvcc_wire PkgConfig::nghttp2 nlohmann_json::nlohmann_json)

parley_add_plugin(store memory
  store/memory/plugin.cc store/memory/memory.cc)
# What the stores on disk share. Each of them links its own copy.
add_library(parley_store_disk STATIC
  store/disk/checksum.cc store/disk/file.cc store/disk/shortage.cc store/disk/sync_mark.cc)
set_target_properties(parley_store_disk PROPERTIES
  CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)
target_link_libraries(parley_store_disk PUBLIC parley::api PRIVATE PkgConfig::xxhash)
target_compile_options(parley_store_disk PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique>)
parley_add_plugin(store rocksdb
  store/rocksdb/plugin.cc store/rocksdb/rocksdb.cc store/rocksdb/layout.cc
  store/rocksdb/wal_scan.cc store/rocksdb/engine.cc store/rocksdb/rows.cc store/rocksdb/inspect.cc
  store/rocksdb/scrub.cc store/rocksdb/remains.cc store/rocksdb/retrying_files.cc
  LIBRARIES RocksDB::rocksdb-shared parley_store_disk)
parley_add_plugin(store journal
  store/journal/plugin.cc store/journal/journal.cc store/journal/change.cc
  store/journal/frame.cc store/journal/log_file.cc store/journal/file_reader.cc
  store/journal/log_reader.cc store/journal/scan.cc store/journal/scrub.cc store/journal/remains.cc
  store/journal/tail.cc store/journal/frame_builder.cc LIBRARIES parley_store_disk)
parley_add_plugin(store faulty
  store/faulty/plugin.cc store/faulty/faulty.cc store/faulty/faults.cc store/faulty/frame.cc
  store/faulty/log_state.cc
  LIBRARIES parley_store_disk)

parley_add_plugin(component counter
  component/counter/plugin.cc component/counter/counter.cc)
parley_add_plugin(component certifier
  component/certifier/plugin.cc component/certifier/certifier.cc)

parley_add_plugin(program carrier
  program/carrier/plugin.cc program/carrier/carrier.cc program/carrier/streams.cc
  program/carrier/outbox.cc program/carrier/relay.cc program/carrier/batch_log.cc
  program/carrier/state_transfer.cc)
