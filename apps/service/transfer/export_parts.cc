// SPDX-License-Identifier: Apache-2.0
#include "apps/service/transfer/export_parts.h"

#include <algorithm>
#include <utility>

#include "core/api/valkey_compatibility.h"

namespace parley {
namespace {

/// One pass over a snapshot. The last pass that holds the state frees what it has written.
class SnapshotPass final : public ForeignFileWriter {
 public:
  explicit SnapshotPass(std::shared_ptr<Object> state) : state_(std::move(state)) {}

  bool write_part(std::size_t size, Bytes& out) override {
    const bool has_more = state_->snapshot_part(cursor_, size, out);
    if (has_more && state_.use_count() == 1) state_->discard_before(cursor_);
    return has_more;
  }

 private:
  std::shared_ptr<Object> state_;
  Bytes cursor_;
};

}  // namespace

bool has_foreign_format(const Object& object, std::string_view format) {
  const auto* const convertible = dynamic_cast<const ConvertibleObject*>(&object);
  return convertible != nullptr && convertible->foreign_format() == format;
}

ExportParts::ExportParts(const SessionObject& state, bool is_foreign, bool like_valkey)
    : watch_(state.watch()) {
  const WatchedCall call{watch_, PluginEvent::Copy};
  if (is_foreign) {
    const auto& convertible = dynamic_cast<const ConvertibleObject&>(state.inner());
    const auto* const newer =
        like_valkey ? dynamic_cast<const valkey::Replica*>(&state.inner()) : nullptr;
    for (auto* const pass : {&measured_, &produced_})
      *pass = newer != nullptr ? newer->narrow_file_writer() : convertible.foreign_file_writer();
    return;
  }
  const ManagedObject* const managed = state.managed();
  const std::shared_ptr<Object> copy =
      managed == nullptr ? state.inner().clone() : managed->clone_for_export();
  if (managed != nullptr && copy == nullptr) {
    managed->export_snapshot(buffer_);
    size_ = buffer_.size();
    return;
  }
  measured_ = std::make_unique<SnapshotPass>(copy);
  produced_ = std::make_unique<SnapshotPass>(copy);
}

bool ExportParts::write_part(std::unique_ptr<ForeignFileWriter>& writer) {
  const WatchedCall call{watch_, PluginEvent::Copy};
  if (!writer->write_part(part_size, buffer_)) writer.reset();
  return writer != nullptr;
}

bool ExportParts::measure_part() {
  if (measured_ == nullptr) return false;
  const bool has_more = write_part(measured_);
  size_ += buffer_.size();
  if (!has_more && size_ == buffer_.size()) {
    produced_.reset();
  } else {
    buffer_.clear();
  }
  return has_more;
}

ByteView ExportParts::next() {
  if (taken_ == buffer_.size()) {
    buffer_.clear();
    taken_ = 0;
    // The last bytes wait until the pass has ended, so that a longer one cannot look complete.
    while (produced_ != nullptr && (buffer_.empty() || sent_ + buffer_.size() == size_)) {
      write_part(produced_);
    }
  }
  const ByteView rest = ByteView{buffer_}.subspan(taken_);
  if (rest.size() > size_ - sent_) return {};
  const ByteView part = rest.first(std::min(rest.size(), part_size));
  taken_ += part.size();
  sent_ += part.size();
  return part;
}

}  // namespace parley
