// SPDX-License-Identifier: Apache-2.0
//
// The programs of [resp] serve, as a session sees them. A program's inputs and outputs belong to
// one node and pass through no object, so the driver of that node implements this interface.
// Each `done` gets an encoded CallResult, whose value after a success is a CommandReply.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "apps/kv/ask.h"
#include "apps/service/data_commands.h"

namespace parley::resp {

/// The arguments of PARLEY.READ.
struct OutputsQuery {
  std::string program{};
  std::optional<std::uint64_t> cursor{};  ///< nullopt: the outputs from now on.
  std::uint64_t count = std::numeric_limits<std::uint64_t>::max();
  std::optional<Duration> block{};  ///< 0: without a timeout.
};

class ServedPrograms {
 public:
  /// A reply takes no further output once it has this size.
  static constexpr std::size_t page_bytes = std::size_t{256} << 10;

  virtual ~ServedPrograms() = default;

  /// `input` has the name of an input, and then its arguments.
  virtual void submit(const std::string& program, const Words& input, const Ask::Done& done) = 0;
  /// Replies with the next cursor and an array of outputs, without waiting.
  virtual void read(const OutputsQuery& query, const Ask::Done& done) = 0;
  /// Replies with OK once `read` has something to tell, or at the timeout.
  /// Precondition: the query has a cursor, and blocks.
  virtual void wait(std::uint64_t client, const OutputsQuery& query, const Ask::Done& done) = 0;
  /// Ends the client's wait with that error, or as a timeout if it is empty. Returns false if the
  /// client does not wait.
  virtual bool unblock(std::uint64_t client, const std::string& error) = 0;
  /// The number of clients that wait.
  virtual std::size_t waiting_count() const = 0;
};

}  // namespace parley::resp
