// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/byzantine/gateway_lies.h"

#include "apps/assembly/runners/event_feed.h"
#include "apps/assembly/runners/held_results.h"
#include "apps/service/version_census.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

/// Hides the events, hides later ones too, claims to have lost them, or repeats them.
feed::Batch false_batch(feed::Batch batch, Prng& prng) {
  const std::uint64_t later = batch.through + (prng.below(8) * feed::parts_max);
  switch (prng.below(4)) {
    case 0:
      return {batch.after, later};
    case 1:
      return {later, later};
    default:
      for (feed::Part& part : batch.parts) part.bytes = {part.bytes, part.bytes};
      return batch;
  }
}

/// Keeps the quota and the reports of the comparison and the disk, and replaces the release.
SharedBytes false_host_report(ByteView report, Prng& prng) {
  Reader in{report};
  const VersionCensus::Release release{prng.below(9), prng.below(9), prng.below(2) == 0};
  return written([&](Writer& out) {
    out.varint(in.varint());
    out.flag(in.flag());
    out.bytes(in.bytes());
    out.bytes(in.bytes());
    out.bytes(VersionCensus{{}, {}, {}}.report(release, 1ms * prng.between(0, 1'000'000)));
  });
}

}  // namespace

bool falsify_for_gateway(Send& send, Prng& prng) {
  if (send.type == feed::type_batch) {
    send = feed::message_to(send.to, false_batch(feed::decode_batch(send.record).value(), prng));
  } else if (send.type == HeldResults::type_chunk) {
    send.record = {send.record, view_of("x")};
  } else if (send.type == type_host_report) {
    send.record = false_host_report(send.record, prng);
  } else {
    return false;
  }
  return true;
}

}  // namespace parley
