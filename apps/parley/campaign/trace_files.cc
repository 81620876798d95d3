// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/campaign/trace_files.h"

#include "apps/checkers/trace/settings.h"
#include "apps/checkers/trace/trace.h"
#include "apps/host/os/durable_file.h"

namespace parley {

TraceFiles::TraceFiles(const Tables& tables)
    : tables_(tables),
      latest_(tables.deployment.principals.size()),
      boots_(tables.deployment.principals.size()) {}

void TraceFiles::on_step(PrincipalId node, Duration at, const NodeInput& input,
                         const std::vector<std::uint64_t>& chosen, const NodeOutput& output) {
  if (std::holds_alternative<Boot>(input)) {
    latest_[node.value] = lives_.size();
    lives_.push_back({node, ++boots_[node.value], at, {}});
    TraceHeader header = trace_header(tables_, node);
    header.life = static_cast<std::uint64_t>(at.count()) + 1;
    if (settings_.contains(node)) header.settings = to_bytes(settings_.at(node).view());
    append_header(lives_.back().trace, header);
  }
  Life& life = lives_[latest_[node.value]];
  const Bytes taken = encode_input(input);
  append_event(life.trace, trace_event(at - life.began, taken, chosen, output));
}

void TraceFiles::on_deployed(PrincipalId node, const Deployment& deployment) {
  settings_[node] = encode_settings(deployment);
}

Result<std::vector<std::filesystem::path>> TraceFiles::write(
    const std::filesystem::path& path, const std::map<std::string, std::string>& histories) const {
  std::vector<std::filesystem::path> files;
  const auto write_file = [&](const std::string& name, std::string_view bytes) {
    files.push_back(path.string() + '.' + name);
    return write_output_file(files.back(), bytes).ok();
  };
  for (const Life& life : lives_) {
    const std::string& node = tables_.deployment.principals[life.node.value].name;
    if (!write_file(node + '.' + std::to_string(life.number), text_of(life.trace))) {
      return Error{ErrorCode::Io, files.back().string() + ": cannot be written"};
    }
  }
  for (const auto& [object, lines] : histories) {
    if (!write_file(object + ".jsonl", lines)) {
      return Error{ErrorCode::Io, files.back().string() + ": cannot be written"};
    }
  }
  return files;
}

}  // namespace parley
