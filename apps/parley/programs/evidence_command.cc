// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/programs/evidence_command.h"

#include <fmt/format.h>

#include <deque>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <sstream>

#include "apps/host/keys/key_epochs.h"
#include "apps/host/keys/key_plan.h"
#include "apps/host/keys/load_keys.h"
#include "apps/host/startup/failure.h"
#include "apps/host/startup/opened_deployment.h"
#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/encode.h"
#include "apps/lang/mommie/words.h"
#include "apps/text/json_writer.h"
#include "core/kernel/evidence.h"

namespace parley {
namespace {

/// One mechanism's public keys, each read when it is asked for.
class PublicRing final : public KeyRing {
 public:
  PublicRing(const Deployment& deployment, std::string mechanism, std::uint64_t epoch,
             std::filesystem::path folder)
      : deployment_(deployment),
        mechanism_(std::move(mechanism)),
        epoch_(epoch),
        folder_(std::move(folder)) {}

  ByteView pair_secret(PrincipalId /*peer*/) const override { return {}; }
  ByteView private_key() const override { return {}; }
  ByteView public_key(PrincipalId owner) const override {
    const auto [place, is_new] = keys_.try_emplace(owner);
    if (is_new) place->second = read(owner);
    return place->second.view();
  }

 private:
  SecretBytes read(PrincipalId owner) const {
    const std::string name = public_key_file(deployment_, owner);
    const auto found = [](Result<std::optional<SecretBytes>> key) {
      if (!key) fmt::print(stderr, "parley: {}\n", key.error().message);
      return key && key->has_value() ? std::move(**key) : SecretBytes{};
    };
    if (!folder_.empty()) return found(read_public_key(folder_ / name));
    // Whoever verifies has it; which of the nodes are on this machine is not known.
    for (std::uint32_t node = 0; node < deployment_.principals.size(); ++node) {
      KeyFolder folder = key_folder(deployment_, mechanism_, PrincipalId{node});
      folder.data_dir = deployment_.data_dir;
      folder.epoch = epoch_;
      SecretBytes key = found(read_key(folder, name, KeyPrivacy::Public));
      if (!key.view().empty()) return key;
    }
    return {};
  }

  const Deployment& deployment_;
  std::string mechanism_;
  std::uint64_t epoch_;
  std::filesystem::path folder_;
  mutable std::map<PrincipalId, SecretBytes> keys_;
};

class PublicKeys final : public Keys {
 public:
  /// `epochs_of` lists the other epochs to try beside a folder of the deployment's epoch.
  PublicKeys(const Tables& tables, const std::filesystem::path& folder,
             std::vector<std::uint64_t> (*epochs_of)(const KeyFolder&)) {
    const Deployment& deployment = tables.deployment;
    for (const Mechanism& mechanism : tables.mechanisms) {
      rings_.emplace_back(deployment, mechanism.name, deployment.key_epoch, folder);
    }
    for (std::size_t i = 0; i < tables.mechanisms.size() && folder.empty(); ++i) {
      const std::string& name = tables.mechanisms[i].name;
      std::set<std::uint64_t> epochs;
      for (std::uint32_t node = 0; node < deployment.principals.size(); ++node) {
        const auto found = epochs_of(key_folder(deployment, name, PrincipalId{node}));
        epochs.insert(found.begin(), found.end());
      }
      for (const std::uint64_t epoch : epochs) {
        others_.push_back({epoch, static_cast<std::uint8_t>(i),
                           &rings_.emplace_back(deployment, name, epoch, folder)});
      }
    }
  }
  const KeyRing& ring(std::uint8_t mechanism) const override { return rings_[mechanism]; }
  std::vector<OtherEpoch> other_epochs() const override { return others_; }

 private:
  std::deque<PublicRing> rings_;
  std::vector<OtherEpoch> others_;
};

/// Retired keys may have leaked, so signatures made with them neither convict nor count as forged.
Judgement judge_in_any_epoch(const Evidence& evidence, const Tables& tables,
                             const std::filesystem::path& folder) {
  Judgement judgement = judge(evidence, tables, PublicKeys{tables, folder, &other_key_epochs});
  if (judgement.verdict != Judgement::Verdict::Refuted) return judgement;
  const Judgement earlier = judge(evidence, tables, PublicKeys{tables, folder, &epochs_beside});
  if (earlier.verdict != Judgement::Verdict::Convicts) return judgement;
  return {.verdict = Judgement::Verdict::Undecided,
          .reason =
              "it was signed with retired keys; if you still trust them, verify it with a "
              "copy of the deployment file that has their [keys] epoch"};
}

/// A matrix of MACs has no public keys. A node could forge the MACs that are meant for itself, so
/// the evidence must convince every node whose keys for such a mechanism are on this machine.
std::optional<Judgement> judge_as_nodes(const Evidence& evidence, const Tables& tables) {
  std::optional<Judgement> judgement;
  for (std::uint32_t id = 0; id < tables.deployment.principals.size(); ++id) {
    const PrincipalId node{id};
    const bool has_secrets = std::ranges::any_of(tables.mechanisms, [&](const Mechanism& one) {
      return one.convinces_auditors() && one.factory->key_material() == KeyMaterial::PairSecret &&
             !key_peers(tables.deployment, one.name, node).empty();
    });
    if (!has_secrets) continue;
    const auto keys = load_keys(tables, node, tables.deployment.data_dir);
    if (!keys) continue;
    judgement = judge(evidence, tables, **keys, node);
    if (judgement->verdict != Judgement::Verdict::Convicts) break;
  }
  return judgement;
}

/// The record in the words of its program, if that is known.
std::string words_of(const Tables& tables, const std::string& instance,
                     const Judgement::Said& said) {
  const auto& programs = tables.deployment.programs;
  const auto entry = std::find_if(programs.begin(), programs.end(),
                                  [&](const ProgramEntry& each) { return each.name == instance; });
  const std::string hex = "HEX(\"" + to_hex(said.record) + "\")";
  if (entry == programs.end()) return hex;
  const std::string& name = entry->program.name;
  Diagnostics ignored;  // It was compiled before.
  const mommie::CompiledSource compiled =
      mommie::compile({name, std::string{tables.catalogue->program(name)->source()}}, ignored);
  if (!compiled.ok) return hex;
  const mommie::Program& program = compiled.analysis.program;
  const mommie::Type type{.kind = mommie::TypeKind::Record, .index = said.type.value};
  Reader in{said.record};
  const mommie::Value record = mommie::decode(program, type, in);
  if (!in.finished()) return hex;
  std::vector<std::string> principals;
  for (const PrincipalEntry& each : tables.deployment.principals) principals.push_back(each.name);
  return mommie::words_of({program, principals}, type, record);
}

std::optional<Bytes> read_evidence_file(const std::filesystem::path& file) {
  std::ifstream in{file, std::ios::binary};
  std::ostringstream content;
  content << in.rdbuf();
  if (!in) return std::nullopt;
  return to_bytes(content.str());
}

const char* word_of(Judgement::Verdict verdict) {
  switch (verdict) {
    case Judgement::Verdict::Convicts:
      return "convicts";
    case Judgement::Verdict::Refuted:
      return "refuted";
    case Judgement::Verdict::Undecided:
      return "undecided";
  }
  return "";
}

void print(const EvidenceRequest& request, const Evidence& evidence, const Judgement& judgement,
           const Tables& tables) {
  const bool convicts = judgement.verdict == Judgement::Verdict::Convicts;
  const auto issuer = [&](const Judgement::Said& said) -> const std::string& {
    return tables.deployment.principals[said.issuer.value].name;
  };
  if (request.json) {
    JsonWriter json;
    json.begin_object().key("verdict").text(word_of(judgement.verdict));
    json.key("program").text(evidence.instance).key("audit").text(evidence.audit);
    if (!convicts) json.key("reason").text(judgement.reason);
    json.key("said").begin_array();
    for (const Judgement::Said& said : judgement.said) {
      if (!convicts) break;
      json.begin_object().key("issuer").text(issuer(said));
      json.key("record").text(words_of(tables, evidence.instance, said)).end_object();
    }
    json.end_array().end_object();
    fmt::print("{}", json.take());
    return;
  }
  if (!convicts) {
    fmt::print("{}: {}\n", word_of(judgement.verdict), judgement.reason);
    return;
  }
  fmt::print("AUDIT {} of '{}' allows only one of these statements, but both were issued:\n",
             evidence.audit, evidence.instance);
  for (const Judgement::Said& said : judgement.said) {
    fmt::print("  {}: {}\n", issuer(said), words_of(tables, evidence.instance, said));
  }
}

}  // namespace

int verify_evidence(const EvidenceRequest& request) {
  const std::optional<Bytes> content = read_evidence_file(request.file);
  if (!content) return fail(exit_code::io, request.file.string() + ": cannot be read");
  const std::optional<Evidence> evidence = decode_evidence(*content);
  if (!evidence) {
    return fail(exit_code::bad_source,
                request.file.string() + ": not an evidence file written by a node");
  }
  const std::variant<OpenedDeployment, int> opened =
      open_applied(request.deployment, {.directories = request.directories, .json = request.json});
  if (const int* exit = std::get_if<int>(&opened)) return *exit;
  const auto tables = std::get<OpenedDeployment>(opened).tables_to_inspect();
  if (!tables)
    return fail(exit_code::configuration,
                request.deployment.string() + ": " + tables.error().message);
  Judgement judgement = judge_in_any_epoch(*evidence, **tables, request.keys);
  if (judgement.verdict == Judgement::Verdict::Undecided && request.keys.empty()) {
    judgement = judge_as_nodes(*evidence, **tables).value_or(judgement);
  }
  print(request, *evidence, judgement, **tables);
  switch (judgement.verdict) {
    case Judgement::Verdict::Convicts:
      return exit_code::ok;
    case Judgement::Verdict::Refuted:
      return exit_code::check_failed;
    case Judgement::Verdict::Undecided:
      break;
  }
  return exit_code::undecided;
}

}  // namespace parley
