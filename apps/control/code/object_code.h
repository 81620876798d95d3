// SPDX-License-Identifier: Apache-2.0
//
// The code of an object: its plugin, the plugin's version and its settings. Together they give the
// entries of the object's log their meaning, so nodes record them and compare them.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/kernel/tables.h"

namespace parley {

struct ObjectCode {
  std::string plugin{};
  std::string version{};
  std::string compatible_version{};  ///< As LogCompatibility::version, but never empty.
  /// The values as text. A string may be a secret, and appears as a digest. The value is empty if
  /// the plugin declares that the setting affects no state and no result.
  std::map<std::string, std::string> settings{};
  /// As Plugin::build. It is empty unless `built_code_of` has made the code.
  std::string build{};

  /// Whether the code follows the cluster version, as Parley's own objects do.
  bool is_built_in() const { return compatible_version == every_parley_release; }
  friend bool operator==(const ObjectCode&, const ObjectCode&) = default;
};

ObjectCode code_of(const Tables& tables, const ObjectEntry& object);
/// The same with the plugin's build, for the records of what wrote a log or a backup.
ObjectCode built_code_of(const Tables& tables, const ObjectEntry& object);

/// Whether both give every log entry the same meaning. A declaration of either one counts, but
/// never for two known builds of one version: it may be left over from an earlier edit.
bool are_compatible(const ObjectCode& left, const ObjectCode& right);

/// For example "tally 1.0.0 (limit = 1000)".
std::string describe_code(const ObjectCode& code);
/// The same, with the digest if `other` is another build of the same version.
std::string describe_beside(const ObjectCode& code, const ObjectCode& other);

std::vector<Bytes> example_methods(const Object& object);
/// Applies each example of the object once, and returns the results.
std::vector<Bytes> results_of_examples(Object& object);
/// "EXAMPLES RESULTS": a digest of each, from the initial state. Peers compare it, so it must stay
/// the same in every release.
std::string digest_of_examples(Object& initial);
/// Whether two such digests show that the same examples have different results.
bool behave_differently(std::string_view left, std::string_view right);

/// The steps that change the code of the object, for messages.
std::string how_to_change_code(const Tables& tables, const ObjectEntry& object);

void write_code(Writer& out, const ObjectCode& code);
/// Malformed bytes fail the reader.
ObjectCode read_code(Reader& in);

}  // namespace parley
