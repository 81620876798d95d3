// SPDX-License-Identifier: Apache-2.0
#include "core/loader/c_manifest.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <set>

#include "core/api/log_backend.h"
#include "core/api/parley_c_plugin.h"
#include "core/kernel/catalogue.h"
#include "core/text/text.h"

namespace parley {
namespace {

constexpr std::size_t manifest_size_max = std::size_t{64} << 10;
constexpr std::size_t c_notes_count_max = 64;

std::uint64_t c_guarantees_of(std::uint32_t kind) {
  constexpr std::uint64_t of_objects = PARLEY_GUARANTEE_NEEDS_LOG | PARLEY_GUARANTEE_CANONICAL;
  switch (kind) {
    case PARLEY_KIND_AUTHENTICATOR:  // Those of disseminators have always loaded, with no effect.
      return ~(of_objects | PARLEY_GUARANTEE_FOLDS_ONCE | PARLEY_GUARANTEE_RECONFIGURES);
    case PARLEY_KIND_DISSEMINATOR:
      return PARLEY_GUARANTEE_RELAYS | PARLEY_GUARANTEE_TAKES_TARGET;
    case PARLEY_KIND_TOPOLOGY:
      return PARLEY_GUARANTEE_RELAYS | PARLEY_GUARANTEE_FOLDS_ONCE;
    case PARLEY_KIND_BACKEND:
      return PARLEY_GUARANTEE_RECONFIGURES;
    default:
      return of_objects;
  }
}

std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (std::size_t start = 0; start <= text.size();) {
    const std::size_t end = std::min(text.find(separator, start), text.size());
    const std::string_view part = text.substr(start, end - start);
    const std::size_t first = part.find_first_not_of(" \t\r");
    const std::size_t last = part.find_last_not_of(" \t\r");
    parts.push_back(first == std::string_view::npos ? "" : part.substr(first, last - first + 1));
    start = end + 1;
  }
  return parts;
}

/// Collects the facts line by line, and keeps the first error.
class ManifestReader {
 public:
  std::variant<PluginFacts, RefusalGrounds> read(std::string_view text) {
    for (const std::string_view line : split_at(text, '\n')) {
      ++line_number_;
      if (!line.empty()) read_line(line);
      if (refusal_) return *refusal_;
    }
    line_number_ = 0;
    for (const char* key : {"abi", "kind", "name", "version", "summary"}) {
      if (!keys_.contains(key)) fail("a line '" + std::string{key} + "=...'", {});
    }
    for (const std::string& word :
         guarantee_words(facts_.guarantees & ~c_guarantees_of(facts_.kind))) {
      fail("only guarantees of the kind " + kind_words(facts_.kind), word);
    }
    if (facts_.kind == PARLEY_KIND_BACKEND) {
      facts_.guarantees |= log_backend_guarantees;
      if (facts_.fault_model != PARLEY_FAULT_MODEL_CRASH)
        fail("the fault_model crash for a backend", fault_model_word(facts_.fault_model));
    }
    if (refusal_) return *refusal_;
    for (PluginNote& note : facts_.notes) note.name.insert(0, facts_.name + '_');
    return facts_;
  }

 private:
  void fail(const std::string& expected, std::string_view found) {
    if (refusal_) return;
    const std::string place =
        line_number_ == 0 ? "" : "line " + std::to_string(line_number_) + " of ";
    refusal_ = {RefusalReason::ManifestMalformed, expected + " in " + place + "parley_c_manifest",
                found.empty() ? "nothing" : "'" + printable(found.substr(0, 60)) + "'",
                "define it as an array of characters, as parley_c_plugin.h describes"};
  }

  /// The position of `word` among `words`, from 1.
  std::uint32_t choose(std::string_view word, std::initializer_list<std::string_view> words) {
    const auto* found = std::find(words.begin(), words.end(), word);
    if (found != words.end()) return static_cast<std::uint32_t>(found - words.begin() + 1);
    std::string list;
    for (const std::string_view one : words) list += (list.empty() ? "" : ", ") + std::string{one};
    fail("one of " + list, word);
    return 1;
  }

  std::int64_t integer(std::string_view text) {
    std::int64_t number = 0;
    const auto [end, status] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (status != std::errc{} || end != text.data() + text.size()) fail("an integer", text);
    return number;
  }

  std::string name(std::string_view text) {
    if (!is_snake_case(text)) fail("a name in snake_case", text);
    return std::string{text};
  }

  void read_abi(std::string_view value) {
    const std::int64_t abi = integer(value);
    if (abi < 1) return fail("an abi of at least 1", value);
    if (abi > PARLEY_C_ABI && !refusal_) {
      refusal_ = {RefusalReason::CAbiNewer, "C ABI " + std::to_string(PARLEY_C_ABI) + " or older",
                  "C ABI " + std::to_string(abi), "use a newer Parley"};
    }
    facts_.c_abi = facts_.abi_major = static_cast<std::uint16_t>(abi);
  }

  /// With the right `abi`, an older Parley asks for an upgrade instead of reporting a typo.
  void require_abi_3(std::string_view feature) {
    if (facts_.c_abi < 3) fail("abi=3 as the first line, for the feature", feature);
  }

  void read_kind(std::string_view value) {
    const std::uint32_t position =
        choose(value, {"authenticator", "disseminator", "object", "topology", "backend"});
    if (position > 3) require_abi_3(value);
    facts_.kind = kind_named(value);
  }

  void read_note(std::string_view value) {
    require_abi_3(value);
    const std::vector<std::string_view> cells = split_at(value, '|');
    if (cells.size() != 2 || cells[1].empty()) return fail("NAME|HELP", value);
    facts_.notes.push_back({.name = name(cells[0]), .help = std::string{cells[1]}});
    if (!keys_.insert("note " + facts_.notes.back().name).second) fail("a new note name", cells[0]);
    if (facts_.notes.size() > c_notes_count_max) fail("at most 64 notes", value);
  }

  void read_field(std::string_view value, bool required) {
    std::vector<std::string_view> cells = split_at(value, '|');
    if (cells.size() != (required ? 5 : 6)) {
      return fail(required ? "NAME|TYPE|MIN|MAX|HELP" : "NAME|TYPE|DEFAULT|MIN|MAX|HELP", value);
    }
    if (required) cells.insert(cells.begin() + 2, "");
    const bool bounded = !cells[3].empty() || !cells[4].empty();
    const PluginField field{.name = name(cells[0]),
                            .type = static_cast<parley_field_type>(choose(
                                cells[1], {"bool", "int", "size", "duration", "string", "group"})),
                            .required = required,
                            .default_value = std::string{cells[2]},
                            .min = bounded ? integer(cells[3]) : 0,
                            .max = bounded ? integer(cells[4]) : 0,
                            .help = std::string{cells[5]}};
    // Equal bounds mean "unbounded" to the rest of Parley, which is not what the author asked for.
    if (bounded && field.min >= field.max) fail("MIN below MAX", value);
    if (!keys_.insert("field " + field.name).second) fail("a new field name", field.name);
    facts_.fields.push_back(field);
  }

  void read_guarantee(std::string_view value) {
    constexpr std::uint64_t bits[] = {
        PARLEY_GUARANTEE_AUTHENTICATES,      PARLEY_GUARANTEE_CONVINCES_AUDITORS,
        PARLEY_GUARANTEE_NEEDS_PRIVATE_LINK, PARLEY_GUARANTEE_EXPLORATION_ONLY,
        PARLEY_GUARANTEE_NEEDS_LOG,          PARLEY_GUARANTEE_RELAYS,
        PARLEY_GUARANTEE_TAKES_TARGET,       PARLEY_GUARANTEE_CANONICAL,
        PARLEY_GUARANTEE_FOLDS_ONCE,         PARLEY_GUARANTEE_RECONFIGURES};
    const std::uint32_t position = choose(
        value, {"authenticates", "convinces_auditors", "needs_private_link", "exploration_only",
                "needs_log", "relays", "takes_target", "canonical", "folds_once", "reconfigures"});
    facts_.guarantees |= bits[position - 1];
  }

  void read_line(std::string_view line) {
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos || !is_printable(line)) return fail("KEY=VALUE", line);
    const std::string_view key = split_at(line, '=').front();
    const std::string_view value = split_at(line.substr(equals + 1), '\n').front();
    // A later ABI may have other keys, so its number must be known first.
    if (keys_.empty() && key != "abi") return fail("'abi=1' before the other keys", line);
    if (value.empty()) return fail("a value", line);
    if (key == "field" || key == "required_field") return read_field(value, key != "field");
    if (key == "guarantee") return read_guarantee(value);
    if (key == "note") return read_note(value);
    if (!keys_.emplace(key).second) return fail("each key once", line);
    if (key == "abi") {
      read_abi(value);
    } else if (key == "kind") {
      read_kind(value);
    } else if (key == "name") {
      facts_.name = name(value);
    } else if (key == "version") {
      facts_.version = value;
    } else if (key == "summary") {
      facts_.summary = value;
    } else if (key == "maturity") {
      facts_.maturity = parley_maturity{choose(value, {"experimental", "beta", "stable"})};
    } else if (key == "fault_model") {
      facts_.fault_model = parley_fault_model{choose(value, {"crash", "byzantine", "any"})};
    } else {
      fail("a known key", key);
    }
  }

  PluginFacts facts_{.maturity = PARLEY_MATURITY_EXPERIMENTAL,
                     .fault_model = PARLEY_FAULT_MODEL_CRASH};
  std::set<std::string> keys_;
  std::size_t line_number_ = 0;
  std::optional<RefusalGrounds> refusal_;
};

}  // namespace

std::variant<PluginFacts, RefusalGrounds> parse_c_manifest(std::string_view text) {
  if (text.size() > manifest_size_max) {
    return RefusalGrounds{RefusalReason::ManifestMalformed, "a manifest of at most 65536 bytes",
                          std::to_string(text.size()) + " bytes", "shorten parley_c_manifest"};
  }
  return ManifestReader{}.read(text);
}

}  // namespace parley
