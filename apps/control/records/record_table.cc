// SPDX-License-Identifier: Apache-2.0
#include "apps/control/records/record_table.h"

#include <algorithm>
#include <array>

#include "apps/control/records/record_codecs.h"
#include "core/base/assert.h"

namespace parley::records {
namespace {

/// The first row that matches a name applies. An object may be called `settings`, so the rows of
/// objects precede those of stores. Otherwise a start would remove `diverged.settings` as damaged.
constexpr auto record_rows = std::to_array<Row>({
    {.kind = Kind::Cluster,
     .name = "cluster.toml",
     .spare = Spare::Lately,
     .is_intact = is_cluster_record,
     .on_absence = OnAbsence::Refuse,
     .on_damage = OnDamage::Refuse,
     .holds = "The owner of the data: its deployment, nodes, key fingerprints and objects",
     .if_absent = "The node refuses a directory that holds data",
     .if_damaged =
         "The node refuses the directory. Rename it if the other nodes serve its objects"},
    {.kind = Kind::KnownCluster,
     .name = "cluster.known",
     .on_absence = OnAbsence::Overlook,
     .holds = "A marker that the cluster has been founded",
     .if_absent = "The node learns that again from its logs or its peers"},
    {.kind = Kind::GrownCluster,
     .name = "cluster.grown",
     .on_absence = OnAbsence::Overlook,
     .holds = "A marker that a node which the file does not list has called the empty node",
     .if_absent = "The node may found a cluster until the next call"},
    {.kind = Kind::FoundingOrder,
     .name = "cluster.founder",
     .on_absence = OnAbsence::Overlook,
     .holds = "A marker that an operator has told the empty node to found a cluster",
     .if_absent = "The node founds a cluster only if its file allows that"},
    {.kind = Kind::Contact,
     .name = "contact",
     .is_intact = is_contact_word,
     .holds = "Whether a peer has ever accepted the node",
     .if_absent = "The node assumes that it may have voted"},
    {.kind = Kind::Histories,
     .name = "histories",
     .is_intact = is_sealed,
     .holds = "The history ids that identify the cluster",
     .if_absent = "The node takes the ids from its logs and its revision"},
    {.kind = Kind::Founders,
     .name = "founders",
     .is_intact = is_sealed,
     .holds = "The founders that have never joined the store",
     .if_absent = "Until the first apply, the node takes them from its logs"},
    {.kind = Kind::Revision,
     .name = "revision",
     .spare = Spare::Always,
     .is_intact = is_registry_state,
     .on_absence = OnAbsence::Fetch,
     .on_damage = OnDamage::Fetch,
     .holds = "The latest revision, and the node's vote on the next",
     .if_absent = "A node that has had a revision waits until a peer supplies it",
     .if_damaged = "The node waits until a peer supplies the revision"},
    {.kind = Kind::SeenRevision,
     .name = "revision.seen",
     .is_intact = is_sealed,
     .holds = "The version of that revision, so that the node never takes an older one",
     .if_absent = "The node writes it again"},
    {.kind = Kind::LostRevision,
     .name = "revision.lost",
     .on_absence = OnAbsence::Overlook,
     .holds = "A marker that the node has lost its vote on the next revision, and abstains",
     .if_absent = "The node votes"},
    {.kind = Kind::NextGeneration,
     .name = "revision.recovered",
     .is_intact = is_sealed,
     .outlives_recovery = true,
     .holds = "The revision of a `parley recover`, until the node has restarted with it",
     .if_absent = "The node fetches that revision from a recovered peer"},
    {.kind = Kind::RecoveredCopies,
     .name = "recovered.copies",
     .is_intact = is_sealed,
     .outlives_recovery = true,
     .holds = "The last entries of the copies that `parley recover` has kept",
     .if_absent = "The node fetches them from a peer"},
    {.kind = Kind::EarlierLogs,
     .name = "logs.reached",
     .is_intact = is_sealed,
     .is_watched = false,
     .holds = "The last entries of the logs that the node is about to move to `before-recovery.N`",
     .if_absent = "The node reads them from those logs"},
    {.kind = Kind::KeptDocument,
     .name = "revision.0",
     .spare = Spare::Lately,
     .holds = "The deployment file that the node last ran before the first apply",
     .if_absent = "The node starts only if its own file fits its data"},
    {.kind = Kind::FetchedDocument,
     .name = "revision.0.fetched",
     .holds = "The deployment file that an empty node has fetched from its peers",
     .if_absent = "An empty node fetches it again"},
    {.kind = Kind::PastRevision,
     .name = "applied.files/<N>",
     .is_intact = is_sealed,
     .holds = "The file of one of the latest 50 revisions",
     .if_absent = "`parley config history` lacks that revision on this node"},
    {.kind = Kind::Settings,
     .name = "settings.own",
     .is_intact = is_sealed,
     .holds = "The settings that the node runs",
     .if_absent = "The node derives them from its file and its revision"},
    {.kind = Kind::ObjectCodes,
     .name = "objects.code",
     .spare = Spare::Always,
     .is_intact = is_code_record,
     .on_absence = OnAbsence::Overlook,
     .on_damage = OnDamage::Refuse,
     .holds = "The plugin and the settings that wrote each object's log",
     .if_absent = "The node takes its present plugins for those",
     .if_damaged = "The node refuses to start. If the object plugins and their settings are those "
                   "of the last start, remove both files"},
    {.kind = Kind::PeerBuilds,
     .name = "peers.builds",
     .is_intact = is_sealed,
     .holds = "The builds of plugins that the peers run",
     .if_absent = "The node learns them again from its peers"},
    {.kind = Kind::PluginVersions,
     .name = "plugins.kept/versions",
     .is_intact = is_sealed,
     .outlives_recovery = true,
     .on_absence = OnAbsence::Overlook,
     .on_damage = OnDamage::Refuse,
     .holds = "The versions of your plugins that the node runs",
     .if_absent = "The node takes the installed files, unless its revision names builds",
     .if_damaged = "The node refuses to start if it needs the record. To repair it, copy the "
                   "folder plugins.kept from the directory of a node that runs the same builds"},
    {.kind = Kind::PluginAlias,
     .name = "plugins.kept/<PLUGIN>.pin",
     .is_intact = is_sealed,
     .outlives_recovery = true,
     .on_absence = OnAbsence::Overlook,
     .on_damage = OnDamage::Refuse,
     .holds = "The build that the node has taken for a version",
     .if_absent = "The node takes the installed file of that version",
     .if_damaged = "The node refuses to start if it needs the record. To repair it, copy the "
                   "folder plugins.kept from the directory of a node that runs the same builds"},
    {.kind = Kind::PluginBuild,
     .name = "plugins.kept/<PLUGIN>.so",
     .is_watched = false,
     .outlives_recovery = true,
     .on_absence = OnAbsence::Refuse,
     .on_damage = OnDamage::Refuse,
     .holds = "A copy of a build",
     .if_absent = "The node refuses to start unless that build is installed"},
    {.kind = Kind::Frozen,
     .name = "<OBJECT>.frozen",
     .on_absence = OnAbsence::Overlook,
     .holds = "A marker that the object's snapshot is of a frozen state",
     .if_absent = "Only the code that wrote the log may start"},
    {.kind = Kind::UnconfirmedBuild,
     .name = "<OBJECT>.unconfirmed",
     .on_absence = OnAbsence::Overlook,
     .holds = "A marker that no peer has confirmed the build of a new replica",
     .if_absent = "The node trusts its build"},
    {.kind = Kind::InheritedLog,
     .name = "<OBJECT>.inherited",
     .on_absence = OnAbsence::Overlook,
     .holds = "A marker that the node's build has taken over the log of another",
     .if_absent = "The node compares its machine code with that of its peers"},
    {.kind = Kind::Faults,
     .name = "<OBJECT>.faults",
     .is_watched = false,
     .holds = "The crashes and hangs of the object's plugin",
     .if_absent = "The node tries the plugin again"},
    {.kind = Kind::LogWriters,
     .name = "<INSTANCE>.code",
     .is_intact = is_sealed,
     .on_absence = OnAbsence::Overlook,
     .on_damage = OnDamage::Refuse,
     .holds = "The source that wrote a program's log",
     .if_absent = "The node takes the source that it last ran for that one",
     .if_damaged =
         "The node refuses to start, because it cannot tell which code wrote the log. If "
         "the sources, constants and plugins are those that it last ran, remove the file"},
    {.kind = Kind::Divergence,
     .name = "diverged.<OBJECT>",
     .is_intact = is_divergence_word,
     .on_absence = OnAbsence::Overlook,
     .on_damage = OnDamage::Tolerate,
     .holds = "Whether a replica that differed from the majority has been rebuilt",
     .if_absent = "The replica serves until a comparison finds the difference again",
     .if_damaged = "The replica stays out of service until you rebuild it"},
    {.kind = Kind::EmptiedLog,
     .name = "emptied.<OBJECT>",
     .on_absence = OnAbsence::Overlook,
     .holds = "A marker that the node has lost a log that it cannot recover",
     .if_absent = "Only the peers can tell the node of that loss"},
    {.kind = Kind::KeptLog,
     .name = "<LOG>.kept",
     .is_watched = false,
     .on_absence = OnAbsence::Overlook,
     .holds = "A marker that only another cluster's revision has deleted the log",
     .if_absent = "The node may erase that log"},
    {.kind = Kind::Witness,
     .name = "logs.seen",
     .is_intact = is_sealed,
     .holds = "The lengths of the logs of programs and Byzantine replicas",
     .if_absent = "The node learns them again, and cannot report a peer's earlier loss"},
    {.kind = Kind::Loss,
     .name = "recovery",
     .is_intact = is_loss_word,
     .is_watched = false,
     .on_absence = OnAbsence::Overlook,
     .on_damage = OnDamage::Tolerate,
     .holds = "A loss of data that a start has found, until the log records it",
     .if_absent = "Only the peers can tell the node of that loss",
     .if_damaged = "The node assumes that it has lost data, and recovers from its peers"},
    {.kind = Kind::ProofKeys,
     .name = "proofs",
     .is_intact = is_proof_key_list,
     .is_watched = false,
     .on_absence = OnAbsence::Overlook,
     .on_damage = OnDamage::Tolerate,
     .holds = "The keys that have signed the stored proofs of Byzantine replicas",
     .if_absent = "The node does not check that it still accepts those keys",
     .if_damaged = "The node checks only the keys on the intact lines"},
    {.kind = Kind::BackupWriter,
     .name = "backup.id",
     .is_intact = is_backup_writer,
     .holds = "A random number that identifies the node's continuous backups",
     .if_absent = "The node draws a new one"},
    {.kind = Kind::SavedState,
     .name = "saved.<STATE>",
     .is_watched = false,
     .outlives_recovery = true,
     .on_absence = OnAbsence::Overlook,
     .holds = "The state that `parley recover` has chosen, until it is restored",
     .if_absent = "The node starts, but the recovery of that object cannot finish"},
    {.kind = Kind::StoreSettings,
     .name = "<STORE>.settings",
     .is_intact = is_sealed,
     .holds = "The options of a storage plugin",
     .if_absent = "The node takes them from its deployment, or else uses the defaults"},
    {.kind = Kind::Receipt,
     .name = "<STORE>.receipt",
     .is_intact = is_receipt,
     .is_watched = false,
     .on_absence = OnAbsence::Overlook,
     .on_damage = OnDamage::Tolerate,
     .holds = "The number of a program's synced writes",
     .if_absent = "The node trusts its storage, and writes a new receipt",
     .if_damaged = "The node compares its storage with the intact part, and writes a new receipt"},
    {.kind = Kind::Lock,
     .name = "lock",
     .is_watched = false,
     .outlives_recovery = true,
     .holds = "The lock that keeps a second process out",
     .if_absent = "The node creates it"},
    {.kind = Kind::Reserve,
     .name = "reserve",
     .is_watched = false,
     .outlives_recovery = true,
     .holds = "Disk space for snapshots",
     .if_absent = "The node creates it"},
    {.kind = Kind::Evidence,
     .name = "evidence/",
     .is_watched = false,
     .holds = "Proofs that a node sent conflicting messages",
     .if_absent = "The node does not need it"},
    {.kind = Kind::SetAside,
     .name = "damaged/",
     .is_watched = false,
     .holds = "Damaged storage in `STORE.N/`, and the bytes of torn appends in `STORE.torn.N`",
     .if_absent = "The node does not need it"},
    {.kind = Kind::EarlierGeneration,
     .name = "before-recovery.<N>/",
     .is_watched = false,
     .outlives_recovery = true,
     .holds = "The files that `parley recover` has replaced",
     .if_absent = "The node does not need it"},
    {.kind = Kind::Store,
     .name = "<STORE>/",
     .is_watched = false,
     .on_absence = OnAbsence::Fetch,
     .on_damage = OnDamage::Fetch,
     .holds = "The logs and snapshots of a storage plugin",
     .if_absent = "The node recovers from its peers"},
});

constexpr bool rows_follow_kinds() {
  std::size_t position = 0;
  for (const Row& row : record_rows) {
    if (static_cast<std::size_t>(row.kind) != position++) return false;
  }
  return record_rows.back().kind == Kind::Store;
}
static_assert(rows_follow_kinds());

std::optional<std::string> key_in(const Row& row, std::string_view name) {
  const std::string_view key_name = row.key_name();
  if (key_name.empty()) return name == row.name ? std::optional{std::string{}} : std::nullopt;
  const std::string_view prefix = row.name.substr(0, row.name.find('<'));
  const std::string_view suffix = row.name.substr(row.name.find('>') + 1);
  if (name.size() <= prefix.size() + suffix.size() || !name.starts_with(prefix) ||
      !name.ends_with(suffix))
    return std::nullopt;
  std::string key{name.substr(prefix.size(), name.size() - prefix.size() - suffix.size())};
  const bool is_number = key.find_first_not_of("0123456789") == std::string::npos;
  if (key.contains('/') || ((key_name == "N" || key_name == "INSTANCE") && !is_number))
    return std::nullopt;
  return key;
}

}  // namespace

std::string_view Row::key_name() const {
  const std::size_t open = name.find('<');
  return open == std::string_view::npos ? "" : name.substr(open + 1, name.find('>') - open - 1);
}

std::string Row::name_for(std::string_view key) const {
  PARLEY_ASSERT(key.empty() == key_name().empty());
  std::string text{name.substr(0, name.size() - (is_folder() ? 1 : 0))};
  return key.empty() ? text : text.replace(name.find('<'), key_name().size() + 2, key);
}

std::string Row::after_damage() const {
  return std::string{if_damaged.empty() ? if_absent : if_damaged};
}

std::span<const Row> table() {
  return record_rows;
}

const Row& row_of(Kind kind) {
  return record_rows.at(static_cast<std::size_t>(kind));
}

std::optional<Match> match(std::string_view name) {
  if (name.ends_with(".new") || name.ends_with(".tmp")) return std::nullopt;
  for (const Row& row : record_rows) {
    const bool is_spare = row.spare != Spare::None && name.ends_with(spare_suffix);
    if (auto key = key_in(row, name.substr(0, name.size() - (is_spare ? spare_suffix.size() : 0))))
      return Match{row.kind, *std::move(key)};
  }
  return std::nullopt;
}

bool outlives_recovery(std::string_view name) {
  const auto is_inside = [&](const Row& row) { return row.name.starts_with(name); };
  if (name.ends_with('/') && std::ranges::any_of(record_rows, is_inside))
    return std::ranges::find_if(record_rows, is_inside)->outlives_recovery;
  const std::optional<Match> found = match(name);
  return found && row_of(found->kind).outlives_recovery;
}

}  // namespace parley::records
