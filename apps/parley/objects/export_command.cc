// SPDX-License-Identifier: Apache-2.0
//
// `parley objects export`: copies the stream that a node sends into a file or a pipe.
#include "apps/parley/objects/rdb_tail.h"
#include "apps/parley/objects/served_object.h"
#include "apps/parley/objects/state_file.h"
#include "apps/parley/progress_line.h"
#include "apps/text/quantity.h"

namespace parley {
namespace {

constexpr int export_attempts_max = 3;

/// A node writes the RDB encoding of its own compatibility setting, and this process all others.
bool names_encoding(ExportFormat format) {
  return format == ExportFormat::ValkeyRdb || format == ExportFormat::NarrowRdb ||
         format == ExportFormat::WideRdb;
}

/// The key that makes a private copy of the object write this format; null if it needs none.
const char* converter_setting(ExportFormat format) {
  if (format == ExportFormat::ValkeyRdb) return "writes_for_valkey";
  return format == ExportFormat::NarrowRdb ? "writes_narrow_listpacks" : nullptr;
}

/// Returns the size to report. `converter` is null for Parley's own format.
Result<std::uint64_t> receive_export(const Served& served, HttpBodyStream& stream,
                                     const RdbConverter* converter, ExportOutput& out) {
  ProgressLine progress{"exporting the state"};
  std::string start;
  while (start.size() < rdb_magic.size()) {
    const std::string_view part = stream.next_part();
    if (part.empty()) break;
    start += part;
  }
  std::uint64_t received = 0;
  bool is_cut = false;
  RdbTail tail;
  const NextPart next = [&] {
    const ByteView part = received == 0 ? view_of(start) : view_of(stream.next_part());
    received += part.size();
    tail.add(part);
    is_cut = part.empty() && received < stream.size();
    progress.update(fmt::format("exported {} of {} MiB", received >> 20, stream.size() >> 20));
    return part;
  };
  // A node of release 0.2.0 ignores the format, and sends its state, as all do if asked for it.
  if (converter != nullptr && !rdb_magic.starts_with(start.substr(0, rdb_magic.size()))) {
    Result<std::uint64_t> written = converter->write(next, out);
    if (!written && is_cut) return Error{ErrorCode::Unavailable, "the connection was lost"};
    return written;
  }
  const StateFileHead head{served.object().object.name, served.object().name,
                           served.deployment().name, stream.size()};
  const Status copied = converter != nullptr ? copy_export(next, stream.size(), out)
                                             : write_state_file(head, next, out);
  if (!copied) return copied.error();
  if (converter != nullptr) tail.warn_if_unportable();
  return stream.size();
}

int export_to(Served& served, const std::string& file, const RdbConverter* converter,
              ExportFormat format) {
  const bool node_converts = converter != nullptr && !names_encoding(format);
  for (int attempt = 1;; ++attempt) {
    ExportOutput out{file};
    if (!out.status()) return fail(out.status().error());
    const HttpAnswer answer = with_progress("reading the state", [&] {
      return served.client().download(node_converts ? "state?format=rdb" : "state");
    });
    if (answer.status != 200) return served.fail_with(answer, "cannot read its state");
    const Result<std::uint64_t> size = receive_export(served, *answer.stream, converter, out);
    if (!size && size.error().code == ErrorCode::Unavailable) {
      if (attempt < export_attempts_max && !is_stream_path(file)) continue;
      return fail(exit_code::unavailable,
                  "object " + served.object().name + ": " + size.error().message +
                      ". A node ends an export when it stops, when the export is not read for a "
                      "minute, or when the data that has changed meanwhile takes too much memory");
    }
    if (!size) return fail(size.error());
    if (const Status committed = out.commit(); !committed) return fail(committed.error());
    fmt::print(report_stream_for(file), "{}: object {} of deployment '{}'{}, {}\n", file,
               served.object().name, served.deployment().name,
               converter != nullptr ? " in the RDB format" : "", quantity(*size, "byte"));
    return exit_code::ok;
  }
}

}  // namespace

int export_object(const ObjectRequest& request, const std::string& file, ExportFormat format) {
  const auto opening = Served::open(request);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  Served& served = *std::get<std::unique_ptr<Served>>(opening);
  Result<RdbConverter> converter = served.rdb_converter();
  if (format != ExportFormat::Parley && format != ExportFormat::RdbIfSupported && !converter)
    return fail(converter.error());
  if (const char* const key = converter_setting(format)) {
    auto settings = served.object().object.config.values();
    settings.emplace(key, true);
    converter = RdbConverter::of(served.factory().create(Config{std::move(settings)})).value();
  }
  if (const Status started = served.start_to_read(); !started) return fail(started.error());
  return export_to(served, file,
                   format != ExportFormat::Parley && converter ? &*converter : nullptr, format);
}

}  // namespace parley
