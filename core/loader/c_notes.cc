// SPDX-License-Identifier: Apache-2.0
#include "core/loader/c_notes.h"

#include <map>
#include <memory>
#include <mutex>

namespace parley {
namespace {

constinit std::atomic<CNoteLog> c_note_log = nullptr;

struct CNoteTable {
  std::mutex mutex;
  std::map<std::pair<std::string, std::uint32_t>, CNote> notes;
};

CNoteTable& c_note_table() {
  // It is never destroyed, because an embedded node may outlive `main`.
  static CNoteTable* const table = std::make_unique<CNoteTable>().release();
  return *table;
}

}  // namespace

CNote::CNote(std::uint32_t plugin_kind, PluginNote declared)
    : parley_c_note{sizeof(parley_c_note)}, kind(plugin_kind), declaration(std::move(declared)) {
  count = [](const parley_c_note* note, std::uint64_t amount) {
    static_cast<const CNote*>(note)->total.fetch_add(amount, std::memory_order_relaxed);
  };
  log = [](const parley_c_note* note, const char* text) {
    note->count(note, 1);
    const CNoteLog write = c_note_log;
    if (write != nullptr) write(*static_cast<const CNote*>(note), text == nullptr ? "" : text);
  };
}

const CNote& declare_c_note(std::uint32_t kind, const PluginNote& declaration) {
  const std::lock_guard lock{c_note_table().mutex};
  return c_note_table()
      .notes.try_emplace({declaration.name, kind}, kind, declaration)
      .first->second;
}

std::vector<const CNote*> declared_c_notes() {
  const std::lock_guard lock{c_note_table().mutex};
  std::vector<const CNote*> notes;
  for (const auto& [key, note] : c_note_table().notes) notes.push_back(&note);
  return notes;
}

void set_c_note_log(CNoteLog log) {
  c_note_log = log;
}

}  // namespace parley
