// SPDX-License-Identifier: Apache-2.0
//
// The reader of RDB files. Whatever it accepts must be a valid state, which survives a snapshot
// and a round trip through the writer.
#include <fstream>
#include <iterator>

#include "plugins/object/kv/kv.h"
#include "plugins/object/kv/rdb/format.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/support/directories.h"

namespace parley::fuzz {
namespace {

kv::KeyValues store_for_rdb() {
  kv::KeyValues store;
  store.set_cluster_version(kv::version_with_field_expiry);
  store.set_memory_quota(std::uint64_t{4} << 20);
  return store;
}

Bytes rdb_file_of(const kv::KeyValues& store, std::size_t part_size) {
  Bytes file;
  for (const auto writer = store.foreign_file_writer(); writer->write_part(part_size, file);) {
  }
  return file;
}

}  // namespace

int fuzz_rdb(ByteView bytes) {
  kv::KeyValues store = store_for_rdb();
  if (!store.read_foreign_file(bytes, 1)) return store.memory_used() == 0 ? refused : 1;
  Bytes snapshot;
  store.snapshot(snapshot);
  kv::KeyValues restored = store_for_rdb();
  if (!restored.restore(snapshot) || restored.memory_used() != store.memory_used()) return 2;
  const Bytes file = rdb_file_of(store, 1);
  if (rdb_file_of(restored, SIZE_MAX) != file) return 3;
  kv::KeyValues again = store_for_rdb();
  if (!again.read_foreign_file(file, 1)) return 4;
  return rdb_file_of(again, 100) == file ? accepted : 5;
}

/// Their checksums are zero, which stands for none, so that the reader gets to the content.
std::vector<Bytes> rdb_seeds() {
  std::vector<Bytes> seeds;
  for (const char* version : {"redis_6_2", "redis_7_0", "redis_7_2", "redis_7_4", "redis_8_8_newer",
                              "valkey_9_1_newer"}) {
    std::ifstream in{source_root() + "/tests/fixtures/rdb/" + version + ".rdb", std::ios::binary};
    seeds.emplace_back(std::istreambuf_iterator<char>{in}, std::istreambuf_iterator<char>{});
  }
  kv::KeyValues store = store_for_rdb();
  PARLEY_ASSERT(store.read_foreign_file(seeds.front(), 1).ok());
  seeds.push_back(rdb_file_of(store, SIZE_MAX));
  for (Bytes& seed : seeds) std::fill_n(seed.rbegin(), kv::rdb::checksum_size, 0);
  return seeds;
}

}  // namespace parley::fuzz
