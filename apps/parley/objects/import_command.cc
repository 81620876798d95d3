// SPDX-License-Identifier: Apache-2.0
//
// `parley objects import`: checks that the input suits the object, and uploads it.
#include "apps/parley/objects/import_command.h"

#include <chrono>
#include <thread>

#include <cstdio>
#include "apps/lang/ado/object.h"
#include "apps/parley/migration/append_only.h"
#include "apps/parley/migration/redis_connection.h"
#include "apps/parley/objects/interruption.h"
#include "apps/parley/objects/state_file.h"
#include "apps/parley/objects/state_uploader.h"
#include "apps/parley/progress_line.h"
#include "apps/service/resp_settings.h"
#include "apps/text/quantity.h"
#include "core/objects/cluster_settings.h"

namespace parley {
namespace {

constexpr std::chrono::seconds version_patience{10};
constexpr std::chrono::milliseconds version_pause{50};
/// An object at this cluster version can hold every data type.
constexpr std::uint32_t version_of_exports = cluster_version_large_values;

/// The cluster version that the object gets to, as far as it matters for exports.
std::uint32_t reachable_version(const Served& served) {
  const bool advances = is_callable(served.deployment(), served.object().name);
  return advances ? version_of_exports : cluster_version_baseline;
}

/// Nodes that have just started need a moment to agree on their cluster version. Until then they
/// would refuse a state that only the newest version can hold.
std::uint32_t await_cluster_version(Served& served) {
  const std::uint32_t wanted = reachable_version(served);
  const auto end = std::chrono::steady_clock::now() + version_patience;
  for (;; std::this_thread::sleep_for(version_pause)) {
    const std::uint32_t found = served.client().cluster_version().value_or(wanted);
    // The first write takes an object to the baseline.
    if (std::max(found, cluster_version_baseline) >= wanted ||
        std::chrono::steady_clock::now() >= end)
      return found;
  }
}

/// Reads all of the state, into `whole` unless that is null.
Status read_to_end(ImportedState& state, Bytes* whole) {
  std::uint64_t left = state.size();
  do {
    const Result<ByteView> bytes = state.read(import_piece_size);
    if (!bytes) return bytes.error();
    if (whole != nullptr) Writer{*whole}.raw(*bytes);
    left -= bytes->size();
  } while (left > 0);
  return {};
}

/// Finds damage before a node is involved, if the input can be read twice.
Status check_intact(ImportedState& state) {
  if (!state.rewind()) return {};
  Status intact = with_progress("checking the file", [&] { return read_to_end(state, nullptr); });
  if (intact && !state.rewind()) return Error{ErrorCode::Io, "the file cannot be read again"};
  return intact;
}

Result<Imported> open_rdb_file(Served& served, ImportInput& input) {
  const Result<RdbConverter> converter = served.rdb_converter();
  if (!converter) return converter.error();
  // The conversion depends on the cluster version, which only running nodes know.
  if (const Status started = served.start_unless_running(); !started) return started.error();
  auto parts = std::make_unique<SortedParts>(input.path());
  const Result<std::string> summary = converter->read(input, await_cluster_version(served), *parts);
  if (!summary) return summary.error();
  if (const Status intact = check_intact(*parts); !intact) return intact.error();
  return Imported{std::move(parts), "data of " + input.path() + ": " + *summary};
}

Result<Imported> open_state_file(const Served& served, ImportInput& input) {
  auto file = std::make_unique<StateFileReader>(input);
  if (const Status begun = file->read_head(); !begun) return begun.error();
  if (const Status intact = check_intact(*file); !intact) return intact.error();
  const StateFileHead head = file->head();
  std::string description = fmt::format("state of object {} of '{}', {}", head.object,
                                        head.deployment, quantity(head.size, "byte"));
  const std::string& type = served.object().object.name;
  if (type == head.type) return Imported{std::move(file), std::move(description), true};
  const std::string mismatch = "object " + served.object().name + ": expected the state of a " +
                               type + ", found that of a " + head.type;
  if (!ado::is_identity(type) || !ado::is_identity(head.type))
    return Error{ErrorCode::Configuration, mismatch};
  // An ADO also takes the state of another version of itself, which is checked as a whole.
  Bytes state;
  if (const Status read = read_to_end(*file, &state); !read) return read.error();
  const Result<Bytes> converted =
      static_cast<const ado::AdoFactory&>(served.factory()).definition().convert(state);
  if (!converted)
    return Error{ErrorCode::Configuration, mismatch + ": " + converted.error().message};
  auto parts = std::make_unique<SortedParts>(input.path());
  parts->add({}, std::move(state));
  parts->rewind();
  return Imported{std::move(parts), std::move(description)};
}

/// Returns the exit code, after printing why the object is not known to be empty.
int require_empty(Served& served) {
  const std::string object = "object " + served.object().name;
  if (served.is_of_application()) {
    return fail(
        exit_code::configuration,
        object + ": only its application knows whether it is empty; use --replace to overwrite it");
  }
  const HttpAnswer now = with_progress("checking that the object is empty",
                                       [&] { return served.client().download("state"); });
  if (now.status != 200) return served.fail_with(now, "cannot read its state");
  Bytes initial;
  const std::unique_ptr<Object> empty = served.create();
  // The node sends an export, which may differ from a snapshot even for an empty object.
  if (const auto* const managed = dynamic_cast<const ManagedObject*>(empty.get())) {
    managed->export_snapshot(initial);
  } else {
    empty->snapshot(initial);
  }
  const NextPart next = [&] { return view_of(now.stream->next_part()); };
  PartReader in{next};
  if (now.stream->size() == initial.size() && equal(in.raw(initial.size()), initial))
    return exit_code::ok;
  if (!in.ok())
    return served.fail_with({.body = "the connection was lost"}, "cannot read its state");
  return fail(
      exit_code::configuration,
      object + ": expected an empty object, found existing state; use --replace to overwrite it");
}

/// An old export must not bring back a revoked password, so a store keeps the users that it has.
void print_note_on_users(const Served& served, bool replace) {
  if (!served.rdb_converter()) return;
  if (served.has_partitions()) {
    fmt::print(stderr,
               "note: this backend has no users or CONFIG SET settings, so none were imported\n");
  } else if (replace) {
    fmt::print(stderr,
               "note: users were imported only if the store had none, and CONFIG SET settings only "
               "if it had the defaults, but never those of caches; check them with `ACL LIST` and "
               "`CONFIG GET`\n");
  }
}

}  // namespace

std::unique_ptr<ImportedState> spool_export(const SessionObject& state) {
  const ProgressLine progress{"writing the state"};
  ExportParts parts{state};
  while (parts.measure_part()) {
  }
  auto spooled = std::make_unique<SortedParts>("the state");
  for (ByteView part = parts.next(); !part.empty(); part = parts.next())
    spooled->add(fmt::format("{:016x}", spooled->size()), to_bytes(part));
  spooled->rewind();
  return spooled;
}

int import_object(const ObjectRequest& request, const std::string& file, bool replace) {
  const auto opening = Served::open(request);
  if (const int* exit = std::get_if<int>(&opening)) return *exit;
  Served& served = *std::get<std::unique_ptr<Served>>(opening);
  if (migration::parse_redis_url(file))
    return fail(exit_code::usage, "importing from a server needs --follow");
  constexpr std::string_view export_prefix = "PARLEY";
  ImportInput input{file};
  const bool is_export = text_of(input.peek(export_prefix.size())) == export_prefix;
  const Result<Imported> from = !is_export && migration::is_append_only_path(file)
                                    ? migration::open_append_only(served, file)
                                : begins_rdb_file(input) ? open_rdb_file(served, input)
                                                         : open_state_file(served, input);
  return from ? import_state(served, *from, replace) : fail(from.error());
}

int import_state(Served& served, const Imported& from, bool replace) {
  if (const Status started = served.start_unless_running(); !started) return fail(started.error());
  if (const int exit = replace ? exit_code::ok : require_empty(served); exit != exit_code::ok)
    return exit;
  const bool has_versions = !served.is_of_application() &&
                            dynamic_cast<const ManagedObject*>(served.create().get()) != nullptr;
  const std::uint32_t reached = has_versions ? await_cluster_version(served) : version_of_exports;
  // A signal ends the command only after it has said whether the data was replaced.
  const Interruption interruption;
  Result<HttpAnswer> done = upload_state(served.client(), *from.state, from.is_backup);
  const bool omits_caches = done && done->status == 413 && from.without_caches != nullptr;
  if (omits_caches) done = upload_state(served.client(), *from.without_caches, from.is_backup);
  if (!done) return fail(done.error());
  if (done->status == 400 && has_versions && reached < cluster_version_supported) {
    done->body += fmt::format(
        ", or the data needs cluster version {}, and the object is at version {}; nothing was "
        "changed. An object that clients use reaches that version once every member has run with "
        "this release",
        reached < version_of_exports ? version_of_exports : cluster_version_supported, reached);
  }
  const std::string reason = reason_of(*done);
  const bool is_in_doubt =
      done->status == 0 || done->status == 409 || (done->status >= 500 && done->status != 501);
  if (is_in_doubt && served.has_partitions() && !reason.ends_with("nothing was changed"))
    done->body = reason + ". Some keys may have been replaced; repeat the import with --replace";
  if (done->status == 413 && !from.is_backup && from.may_have_users && served.rdb_converter()) {
    done->body = reason +
                 ". If the file is from a backup with caches, `parley backup restore` without "
                 "`--output` leaves them out";
  }
  if (done->status != 200) return served.fail_with(*done, "the import failed");
  fmt::print("object {} of deployment '{}' now has the {}\n", served.object().name,
             served.deployment().name, from.description);
  static_cast<void>(std::fflush(stdout));
  if (omits_caches)
    fmt::print(stderr,
               "note: the state did not fit, so the caches' evictable keys were left out\n");
  if (from.may_have_users) print_note_on_users(served, replace);
  return exit_code::ok;
}

}  // namespace parley
