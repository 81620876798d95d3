// SPDX-License-Identifier: Apache-2.0
#include "apps/control/records/record.h"

#include <algorithm>

namespace parley::records {

std::vector<FilePath> Record::copies() const {
  if (row().spare == Spare::None) return {path()};
  return {path(), directory_ / row().name_for(key_).append(spare_suffix)};
}

bool Record::exists() const {
  return std::ranges::any_of(copies(), &FilePath::is_file);
}

Read<std::string> Record::read_copy(const FilePath& copy,
                                    const std::optional<std::string>& known) const {
  Result<std::string> content = copy.read();
  if (!content && copy.is_missing()) return Missing{};
  if (!content) {
    const Result<FileInput> opened = copy.system().open(copy.string());
    return Damaged{opened ? "" : opened.error().message};
  }
  if (*content != known && row().is_intact != nullptr && !row().is_intact(view_of(*content)))
    return Damaged{};
  return std::move(*content);
}

Read<std::string> Record::read() const {
  std::optional<Damaged> worst;
  for (const FilePath& copy : copies()) {
    Read<std::string> found = read_copy(copy);
    if (std::holds_alternative<std::string>(found)) return found;
    const Damaged* const damage = std::get_if<Damaged>(&found);
    if (damage != nullptr && (!worst || worst->obstacle.empty())) worst = *damage;
  }
  return worst ? Read<std::string>{*worst} : Missing{};
}

Error Record::refusal(const Damaged& damage) const {
  if (!damage.obstacle.empty())
    return {ErrorCode::Io, "cannot read " + path().string() + ": " + damage.obstacle};
  const char* const state =
      row().spare == Spare::None ? " is damaged. " : " and its spare copy are damaged or missing. ";
  return {ErrorCode::Configuration, path().string() + state + row().after_damage()};
}

Status Record::write(ByteView content) const {
  PARLEY_ASSERT(!row().is_folder());
  Status status;
  if (row().name.contains('/')) status = path().parent_path().make_directory();
  directory_.system().with_known_content(path().string(), [&](std::optional<std::string>& known) {
    // After a failure, only the files can tell which content they have.
    known.reset();
    for (const FilePath& copy : copies()) {
      if (status) status = copy.replace(content);
    }
    if (status) known = text_of(content);
  });
  return status;
}

Status Record::update(ByteView content) const {
  const bool is_current = std::ranges::all_of(copies(), [&](const FilePath& copy) {
    const Result<std::string> present = copy.read();
    return present && *present == text_of(content);
  });
  return is_current ? Status{} : write(content);
}

Status Record::remove() const {
  Status status;
  directory_.system().with_known_content(path().string(), [&](std::optional<std::string>& known) {
    known.reset();
    for (const FilePath& copy : copies()) {
      if (const Status removed = copy.system().remove(copy.string()); !removed)
        status = Error{ErrorCode::Io, copy.string() + ": " + removed.error().message};
    }
  });
  return status;
}

std::string entry_name(const FilePath& entry) {
  return entry.filename() + (entry.is_directory() ? "/" : "");
}

std::vector<Record> records_in(const FilePath& directory) {
  std::map<std::string, Record> by_name;
  const auto add = [&](const std::string& name) {
    const std::optional<Match> found = match(name);
    if (found && !row_of(found->kind).is_folder())
      by_name.try_emplace(row_of(found->kind).name_for(found->key), directory, found->kind,
                          found->key);
  };
  for (const FilePath& entry : directory.readable_entries()) {
    const std::string name = entry_name(entry);
    const auto is_inside = [&](const Row& row) {
      return !row.is_folder() && row.name.starts_with(name);
    };
    add(name);
    if (!name.ends_with('/') || std::ranges::none_of(table(), is_inside)) continue;
    for (const FilePath& inner : entry.readable_entries()) add(name + inner.filename());
  }
  std::vector<Record> all;
  all.reserve(by_name.size());
  for (const auto& [name, record] : by_name) all.push_back(record);
  return all;
}

std::vector<Record> records_in(const FilePath& directory, Kind kind) {
  std::vector<Record> all = records_in(directory);
  std::erase_if(all, [&](const Record& each) { return each.row().kind != kind; });
  return all;
}

}  // namespace parley::records
