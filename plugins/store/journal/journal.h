// SPDX-License-Identifier: Apache-2.0
//
// Logs and snapshots of all instances in one journal: files that are only appended
// to, one after the other, and removed when nothing in them is needed. An append is
// one frame, a sync one fdatasync. Assumes that the file system keeps what fdatasync
// promised and that no other process writes to the directory.
#pragma once

#include "core/api/store.h"

namespace parley::journal {

class Factory final : public StoreFactory {
 public:
  bool durable() const override { return true; }
  Result<std::unique_ptr<Store>> open(const std::filesystem::path& directory,
                                      const Config& config) const override;
  Result<StoreReport> inspect(const std::filesystem::path& directory,
                              const Config& config) const override;
  Result<std::unique_ptr<Store>> open_damaged(const std::filesystem::path& directory,
                                              const Config& config) const override;
  std::vector<LogRemains> read_remains(const std::filesystem::path& directory,
                                       const Config& config) const override;
};

}  // namespace parley::journal
