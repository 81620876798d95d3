// SPDX-License-Identifier: Apache-2.0
#include "apps/control/code/code_record.h"

#include "apps/control/records/record.h"
#include "core/base/digest.h"

namespace parley {
namespace {

constexpr std::string_view code_file_magic = "parley code 1";

}  // namespace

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

Result<CodeRecord> read_code_record(const FilePath& directory) {
  const records::Record stored{directory, records::Kind::ObjectCodes};
  const records::Read<std::string> found = stored.read();
  if (const auto* const damage = std::get_if<records::Damaged>(&found))
    return stored.refusal(*damage);
  if (std::holds_alternative<records::Missing>(found)) return CodeRecord{};
  return decode_code_record(view_of(std::get<std::string>(found))).value();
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
  const records::Record stored{directory, records::Kind::ObjectCodes};
  return record.empty() && !stored.exists() ? Status{} : stored.update(file);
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
