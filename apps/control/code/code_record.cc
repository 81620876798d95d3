// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/code_record.h"

#include "core/base/digest.h"

namespace parley {
namespace {

constexpr const char* code_files[] = {"objects.code", "objects.code.spare"};
constexpr std::string_view code_file_magic = "parley code 1";

std::string code_file_content(const FilePath& path) {
  Result<std::string> content = path.read();
  return content ? std::move(*content) : "";
}

std::optional<CodeRecord> decode_code_record(ByteView bytes) {
  Reader file{bytes};
  if (file.text() != code_file_magic) return std::nullopt;
  const ByteView body = file.bytes();
  if (file.u64() != fingerprint(body) || !file.finished()) return std::nullopt;
  CodeRecord record;
  Reader in{body};
  while (in.ok() && in.remaining() > 0) {
    const std::string name{in.text()};
    record[name] = read_code(in);
  }
  return in.finished(std::move(record));
}

}  // namespace

Result<CodeRecord> read_code_record(const FilePath& directory) {
  bool is_damaged = false;
  for (const char* name : code_files) {
    if ((directory / name).is_missing()) continue;
    std::optional<CodeRecord> record =
        decode_code_record(view_of(code_file_content(directory / name)));
    if (record) return *std::move(record);
    is_damaged = true;
  }
  if (!is_damaged) return CodeRecord{};
  return Error{ErrorCode::Configuration,
               (directory / code_files[0]).string() +
                   " and its spare copy are damaged or unreadable. If the object plugins and their "
                   "settings are those of the last start, remove both files"};
}

Status write_code_record(const FilePath& directory, const CodeRecord& record) {
  const SharedBytes body = written([&](Writer& out) {
    for (const auto& [name, code] : record) {
      out.text(name);
      write_code(out, code);
    }
  });
  const SharedBytes file = written([&](Writer& out) {
    out.text(code_file_magic);
    out.bytes(body);
    out.u64(fingerprint(body));
  });
  for (const char* name : code_files) {
    const std::string present = code_file_content(directory / name);
    if (present == text_of(file) || (present.empty() && record.empty())) continue;
    if (Status replaced = (directory / name).replace(file); !replaced) return replaced;
  }
  return {};
}

Status check_recorded_code(const FilePath& directory, const Tables& tables,
                           const ObjectEntry& object) {
  const Result<CodeRecord> record = read_code_record(directory);
  if (!record || !record->contains(object.storage_name()) ||
      (tables.backend_guarantees(object) & PARLEY_GUARANTEE_PARTITIONS) != 0) {
    return {};
  }
  const ObjectCode& written = record->at(object.storage_name());
  return are_compatible(written, built_code_of(tables, object))
             ? Status{}
             : other_code_error(tables, object, written);
}

Error other_code_error(const Tables& tables, const ObjectEntry& object, const ObjectCode& written) {
  const ObjectCode own = built_code_of(tables, object);
  return {
      ErrorCode::Configuration,
      "object " + object.name + ": its log was written by " + describe_beside(written, own) +
          ", and this node has " + describe_beside(own, written) +
          ", which could give the entries another meaning. Restore the plugin and its "
          "settings; the data is unchanged.\n" +
          how_to_change_code(tables, object) +
          ". If the other members have already upgraded and serve the object, rename this node's "
          "directory and keep it, so that the node recovers from them.\n"
          "A plugin that keeps the meaning of the log can declare a compatible version or "
          "setting instead"};
}

}  // namespace parley
