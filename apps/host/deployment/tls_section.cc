// SPDX-License-Identifier: Apache-2.0
//
// [tls]: the user's own certificates for links. The files are not opened here, because a machine
// has only those of its own node.
#include <algorithm>

#include "apps/host/deployment/reading.h"

namespace parley {
namespace {

void check_tls_files(Reading& reading, TableReader& table) {
  const TomlEntry* given = nullptr;
  std::string missing;
  for (const char* key : {"ca_file", "certificate_file", "key_file"}) {
    if (const TomlEntry* entry = table.entry(key)) {
      given = entry;
    } else {
      missing += (missing.empty() ? "" : " and ") + std::string{key};
    }
  }
  if (given == nullptr) return;
  if (!missing.empty()) {
    reading.diagnostics
        .error(codes::missing_key, given->key_span,
               "[tls] needs ca_file, certificate_file and key_file together; missing: " + missing)
        .suggest("name all three, or none to use the certificates of `parley keys gen`");
    return;
  }
  const std::vector<LinkRule>& links = reading.deployment.links;
  const auto is_tls = [](const LinkRule& rule) { return rule.kind == LinkKind::Tls; };
  if (reading.deployment.tls.accept_both || std::any_of(links.begin(), links.end(), is_tls)) return;
  reading.diagnostics
      .warning(codes::missing_key, table.place(),
               "[tls] has no effect, because no [[link]] has kind = \"tls\"")
      .suggest("[[link]]\nbetween = \"* <-> *\"\nkind = \"tls\"");
}

}  // namespace

void read_tls(Reading& reading, TableReader& root) {
  read_table(reading, root, "tls", [&](TableReader& table) {
    reading.deployment.tls = {.ca_file = table.text("ca_file"),
                              .certificate_file = table.text("certificate_file"),
                              .key_file = table.text("key_file"),
                              .accept_both = table.boolean("accept_both")};
    check_tls_files(reading, table);
  });
}

}  // namespace parley
