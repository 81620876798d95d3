// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/core_schema.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/limits.h"

namespace parley::core_schema {
namespace {

constexpr std::int64_t millisecond = 1'000'000;
constexpr std::int64_t hour = 3'600'000 * millisecond;

constexpr parley_field deployment_fields[] = {
    {"name", type_name, 1, nullptr, 0, 0,
     "Name of the deployment; every signature and MAC covers it, so it can never change."},
    {"data_dir", type_path, 1, nullptr, 0, 0,
     "Directory for the nodes' data and keys, with one subdirectory per node."},
    {"founding", type_choice, 0, "majority", 0, 0,
     "Which hosts of a store must answer, all without data, before they found it. With `never`, "
     "only `parley apply --found` founds it. A starting node obeys the stricter of its own file "
     "and the applied one, unless it gets `--force-founding`. Schema 2 defaults to `never`."},
    {"allow_founding", PARLEY_FIELD_BOOL, 0, "true", 0, 0,
     "With false, nodes never found a cluster, whatever `founding` says, and they refuse "
     "`--found` and `--force-founding`."},
    {"spread_leaders", PARLEY_FIELD_BOOL, 0, "true", 0, 0,
     "Whether the leaders of objects with the same members are spread evenly over them."},
};

constexpr parley_field plugins_fields[] = {
    {"directories", type_paths, 0, "[]", 0, 0,
     "Directories of additional plugins, which take precedence over the built-in ones."},
    {"call_limit", PARLEY_FIELD_DURATION, 0, "0s", 0, 24 * hour,
     "A call of an object plugin that takes this long counts as a crash; 0s disables the limit. "
     "Schema 2 defaults to 20s."},
};

constexpr parley_field principal_fields[] = {
    {"address", type_address, 1, nullptr, 0, 0, "host:port at which other nodes reach this node."},
    {"listen", type_listen, 0, "", 0, 0,
     "host:port on which the node listens for other nodes; the default is `address`. As a table, "
     "it has that address under `link`, and a host:port or unix:PATH for each [[frontend]]."},
    {"metrics", type_address, 0, "", 0, 0,
     "host:port of the node's HTTP listener; omit it to disable the listener."},
    {"resp", type_address, 0, "", 0, 0,
     "host:port of the node's Redis port; omit it to disable the port."},
    {"announce", type_addresses, 0, "", 0, 0,
     "For `resp` or a [[frontend]], the host:port that clients are told to use, as behind NAT."},
};

constexpr parley_field link_fields[] = {
    {"between", type_pair, 0, "", 0, 0, "Both directions: \"a <-> b\"."},
    {"from", type_groups, 0, "*", 0, 0, "Principals or groups that send."},
    {"to", type_groups, 0, "*", 0, 0, "Principals or groups that receive."},
    {"kind", type_choice, 0, "tcp", 0, 0, "Transport that carries the frames."},
    {"private", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "No third party can read or write on this link (same host, cable or tunnel)."},
    {"clock_drift_max", type_drift, 0, "200000ppm", 0, 1'000'000,
     "How much faster one end's clock may run than the other's. Read leases rely on this bound."},
};

constexpr parley_field authentication_fields[] = {
    {"between", type_pair, 0, "", 0, 0, "Both directions: \"a <-> b\"."},
    {"from", type_groups, 0, "*", 0, 0, "Principals or groups that issue the statements."},
    {"to", type_groups, 0, "*", 0, 0, "Principals or groups that verify the statements."},
    {"types", type_instances, 0, "[]", 0, 0,
     "Objects, programs or their records (\"kv.Request\") that the rule covers; empty means all."},
    {"mechanisms", type_plugins, 1, nullptr, 0, 0,
     "The first mechanism signs or MACs outgoing statements; all listed ones are accepted."},
};

constexpr parley_field non_repudiation_fields[] = {
    {"between", type_pair, 0, "", 0, 0, "Both directions: \"a <-> b\"."},
    {"from", type_groups, 0, "*", 0, 0, "Principals or groups that issue the statements."},
    {"to", type_groups, 0, "*", 0, 0, "Principals or groups that verify the statements."},
    {"types", type_instances, 0, "[]", 0, 0,
     "Objects, programs or their records (\"kv.Request\") that the rule covers; empty means all."},
    {"mechanism", type_plugin, 0, "", 0, 0, "A single mechanism; an alternative to `mechanisms`."},
    {"mechanisms", type_plugins, 0, "[]", 0, 0,
     "The first mechanism signs or MACs outgoing statements; all listed ones are accepted."},
};

constexpr parley_field dissemination_fields[] = {
    {"between", type_pair, 0, "", 0, 0, "Both directions: \"a <-> b\"."},
    {"from", type_groups, 0, "*", 0, 0, "Principals or groups that publish the statements."},
    {"to", type_groups, 0, "*", 0, 0, "Principals or groups that verify the statements."},
    {"types", type_instances, 0, "[]", 0, 0,
     "Objects, programs or their records (\"kv.Request\") that the rule covers; empty means all."},
    {"stages", type_stages, 0, "[]", 0, 0,
     "Stages to try in order; the last resort is always to send to all verifiers."},
    {"batch", type_batch, 0, "", 0, 0,
     "Send the statements for one node together, with one MAC or signature."},
    {"references", type_references, 0, "nested", 0, 0,
     "How to send the records that a statement refers to: inline or by digest."},
    {"compress", PARLEY_FIELD_BOOL, 0, "false", 0, 0, "Compress statements with Zstandard."},
    {"collect", type_collect, 0, "direct", 0, 0,
     "Topology plugin over which the issuers gather their equal statements."},
};

constexpr parley_field stage_fields_table[] = {
    {"use", type_name, 1, nullptr, 0, 0, "Name of a disseminator plugin."},
    {"escalate_after", PARLEY_FIELD_DURATION, 0, "50ms", millisecond, hour,
     "Start the next stage after this long without progress."},
    {"target", PARLEY_FIELD_STRING, 0, "leader", 0, 0,
     "First destination of a stage that takes one: a principal, \"leader\" or a program's DEFINE."},
};

constexpr parley_field batch_fields_table[] = {
    {"count", PARLEY_FIELD_INT, 0, "64", 1, 1'024,
     "Send a batch once it has this many statements."},
    {"bytes", PARLEY_FIELD_SIZE, 0, "64KiB", 1, std::int64_t{1} << 20,
     "Send a batch once it is this large."},
    {"delay", PARLEY_FIELD_DURATION, 0, "1ms", 0, 1'000 * millisecond,
     "Send a batch once its first statement has waited this long."},
};

constexpr parley_field collect_fields_table[] = {
    {"use", type_name, 1, nullptr, 0, 0, "Name of a topology plugin."},
    {"target", PARLEY_FIELD_STRING, 0, "", 0, 0,
     "The root: a principal, \"leader\" or a program's DEFINE. The default is the first issuer."},
    {"quorum", PARLEY_FIELD_INT, 0, "0", 0, 65'536,
     "Stop waiting at this many equal statements; 0 waits for all issuers below."},
    {"wait", PARLEY_FIELD_DURATION, 0, "2ms", 0, hour,
     "How long a node waits for equal statements."},
    {"escalate_after", PARLEY_FIELD_DURATION, 0, "50ms", millisecond, hour,
     "Start the first stage after this long without progress."},
};

constexpr parley_field references_fields_table[] = {
    {"nested_below", PARLEY_FIELD_SIZE, 1, nullptr, 0,
     static_cast<std::int64_t>(limits::frame_size_max),
     "Send records smaller than this inline, and others by digest."},
};

constexpr parley_field use_fields_table[] = {
    {"use", type_name, 1, nullptr, 0, 0, "Name of a plugin."},
};

constexpr parley_field instance_field{
    "instance",
    PARLEY_FIELD_INT,
    0,
    "0",
    0,
    limits::instances_count_max,
    "The number that identifies it in stored data and in messages, which can never change. 0 "
    "takes the number from the data directory, or else from the position in the file."};

constexpr parley_field object_fields[] = {
    {"name", type_name, 1, nullptr, 0, 0, "Name of the object, unique in the deployment."},
    {"type", type_plugin, 1, nullptr, 0, 0,
     "Object plugin or { source, ado }, which defines the methods and the state."},
    {"members", type_groups, 1, nullptr, 0, 0,
     "The voting replicas, in the order that the protocol uses."},
    {"learners", type_groups, 0, "[]", 0, 0,
     "Nodes that replicate the object but do not count towards any quorum."},
    {"standby", type_groups, 0, "[]", 0, 0, "Nodes that host the object and can replace a member."},
    {"clients", type_groups, 0, "[]", 0, 0,
     "With a Byzantine backend: the trusted nodes that call the object and keep no replica."},
    {"backend", type_plugin, 1, nullptr, 0, 0,
     "Consensus backend plugin, or { source = \"FILE.mommie\" } to interpret a program."},
    {"configuration", PARLEY_FIELD_STRING, 0, "", 0, 0,
     "Object of type oracle that decides this object's members. With multi_paxos, it is the "
     "Oracle of a hierarchy, which then replaces failed members."},
    {"store", type_plugin, 1, nullptr, 0, 0, "Storage plugin of each replica."},
    {"memory_quota", PARLEY_FIELD_SIZE, 0, "0B", 0, std::int64_t{1} << 50,
     "Maximum size of the object's data. With 0B, the quota of [resp] applies if that table names "
     "the object, and otherwise the members derive one from their memory limits."},
    instance_field,
};

constexpr parley_field program_fields[] = {
    {"name", type_name, 1, nullptr, 0, 0, "Name of the program, unique in the deployment."},
    {"source", type_path, 0, "", 0, 0,
     "A .mommie or .pf file to interpret; an alternative to `use`."},
    {"use", type_name, 0, "", 0, 0,
     "A compiled program plugin; an alternative to `source`. Nodes that interpret a program can "
     "run together with nodes that have compiled it."},
    {"constants", type_constants, 0, "{}", 0, 0,
     "The program's constants; give a set of principals as the name of a group."},
    {"requires", type_path, 0, "", 0, 0,
     "The .pf protocol that the application was written for; the program may extend it."},
    {"component", type_plugin, 0, "", 0, 0,
     "Component plugin that implements the application side."},
    {"store", type_plugin, 0, nullptr, 0, 0,
     "Storage plugin of each node, for state that must survive a crash. A .pf program needs one "
     "only for [durable] properties."},
    {"topology", type_name, 0, "", 0, 0, "Name of the [[topology]] that a .pf program runs on."},
    {"feeds", type_constants, 0, "{}", 0, 0,
     "Outputs that are inputs of other programs: OUTPUT = \"PROGRAM.INPUT\"."},
    instance_field,
};

constexpr parley_field dapp_fields[] = {
    {"name", type_name, 1, nullptr, 0, 0, "Name of the DApp, unique in the deployment."},
    {"source", type_path, 1, nullptr, 0, 0, "The .ado file that declares the DApp."},
    {"use", type_name, 0, "", 0, 0, "The DApp's name in that file; omit it if there is only one."},
    {"parts", type_constants, 1, nullptr, 0, 0,
     "The object of each part: PART = \"OBJECT\", or an array of objects for a list."},
    {"constants", type_constants, 0, "{}", 0, 0, "The constants of the source."},
    {"calls_max", PARLEY_FIELD_INT, 0, "1024", 1, 4'096,
     "Maximum number of procedures that run on one node at a time."},
    {"shared_parts", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Accept that other DApps or clients can change the parts, which no proof covers."},
    instance_field,
};

constexpr parley_field topology_fields[] = {
    {"name", type_name, 1, nullptr, 0, 0,
     "Name by which programs refer to this topology, unique in the deployment."},
    {"use", type_name, 1, nullptr, 0, 0, "Topology plugin that carries the programs' values."},
    {"fanout", PARLEY_FIELD_INT, 0, "8", 2, 64,
     "Maximum number of members of an entity (a group in the hierarchy)."},
    {"period", PARLEY_FIELD_DURATION, 0, "100ms", millisecond / 10, hour,
     "Interval between the rounds that a leader starts."},
    {"token_size_max", PARLEY_FIELD_SIZE, 0, "3KiB", 256, 60 << 10,
     "Maximum size of a token, the message of a round; a larger one is sent in pieces."},
};

constexpr parley_field oracle_fields[] = {
    {"static", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Run without an Oracle: all components are members from the start and never change."},
    {"members", type_groups, 0, "[]", 0, 0,
     "The Oracle's replicas. Without this key, they are the members of the objects that need the "
     "Oracle. If there are none, a new cluster takes the first principal, and a running one keeps "
     "its size. Under schema 1, a new cluster always takes the first principal."},
    {"backend", type_plugin, 0, "multi_paxos", 0, 0, "Consensus backend plugin."},
    {"store", type_plugin, 0, "journal", 0, 0, "Storage plugin of each replica."},
    {"configuration", PARLEY_FIELD_STRING, 0, "", 0, 0,
     "As in [[object]]: set it to \"oracle\" to replace the Oracle's own failed replicas."},
    {"domain", PARLEY_FIELD_INT, 0, "0", 0, 65'536,
     "Give each block of this many consecutive principals its own Oracle below this one; 0 uses a "
     "single Oracle."},
    {"detector", type_constants, 0, "{}", 0, 0,
     "Failure detector settings: lease, heartbeat, silence_min and replace_after, as for object "
     "type oracle."},
};

constexpr parley_field limits_fields[] = {
    // Less than a backend's message would keep it from ever going on.
    {"frame_size_max", PARLEY_FIELD_SIZE, 0, "16MiB", std::int64_t{4} << 20,
     static_cast<std::int64_t>(limits::frame_size_max),
     "Largest frame (message between nodes) that a node sends or accepts."},
    {"link_queue_size_max", PARLEY_FIELD_SIZE, 0, "64MiB", 65'536,
     static_cast<std::int64_t>(limits::link_queue_bytes_max),
     "Maximum number of bytes queued for one peer."},
    {"publications_count_max", PARLEY_FIELD_INT, 0, "65536", 16,
     static_cast<std::int64_t>(limits::publications_count_max),
     "Maximum number of a node's statements that may await delivery. They wait for as long as a "
     "recipient is down."},
};

constexpr parley_field log_fields[] = {
    {"level", type_choice, 0, "info", 0, 0, "Lowest severity that is logged."},
    {"format", type_choice, 0, "text", 0, 0, "Log lines as plain text or as JSON objects."},
};

constexpr parley_field trace_fields[] = {
    {"file", type_path, 0, "", 0, 0,
     "File for a binary trace of every input and effect; omit it to disable tracing."},
};

constexpr parley_field check_fields[] = {
    {"refinement", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Check every step of the objects against the ADO model; a violation ends the process."},
    {"programs", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Check each running program against its source; the first difference is logged and counted."},
    {"compare_every", PARLEY_FIELD_DURATION, 0, "20s", 0, 24 * hour,
     "The shortest time between periodic comparisons of the replicas' states; 0s turns them off."},
    {"scrub_rate", PARLEY_FIELD_SIZE, 0, "4MiB", 0, std::int64_t{1} << 32,
     "Bytes per second that a node reads to find damage in its stores; 0 turns the scrub off."},
};

constexpr parley_field backup_fields[] = {
    {"directory", type_path, 1, nullptr, 0, 0,
     "Each replica writes its backup to OBJECT/NODE in this directory or s3://BUCKET/PREFIX."},
    {"endpoint", PARLEY_FIELD_STRING, 0, "", 0, 0,
     "URL of the bucket's S3-compatible service; omit it for AWS_ENDPOINT_URL or Amazon S3."},
    {"region", PARLEY_FIELD_STRING, 0, "", 0, 0,
     "Region of the bucket; omit it for AWS_REGION or us-east-1."},
    {"instance_role", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Whether a node without other credentials asks its machine's metadata service for a role."},
    {"interval", PARLEY_FIELD_DURATION, 0, "10s", 100 * millisecond, hour,
     "Longest time that committed writes wait before they are written to the backup."},
    {"base_every", PARLEY_FIELD_DURATION, 0, "24h", 1'000 * millisecond, 8'760 * hour,
     "Longest time between two copies of the whole state."},
    {"retention", PARLEY_FIELD_DURATION, 0, "72h", 1'000 * millisecond, 87'600 * hour,
     "How far back a restore can go; files that only earlier times need are deleted."},
    {"objects", type_instances, 0, "[]", 0, 0, "Objects to back up; omit it for all."},
    {"nodes", type_groups, 0, "[]", 0, 0, "Nodes that write backups; omit it for all."},
};

constexpr parley_field keys_fields[] = {
    {"epoch", PARLEY_FIELD_INT, 0, "1", 1, 1'000'000,
     "The key epoch, which numbers the set of keys in use. `parley keys rotate` raises it."},
    {"directory", type_path, 0, "", 0, 0,
     "Directory for keys and certificates; the default is `keys` in the data directory."},
};

constexpr parley_field tls_fields[] = {
    {"ca_file", type_path, 0, "", 0, 0,
     "Your own CAs for tls links (PEM); omit it to use those of `parley keys gen`."},
    {"certificate_file", type_path, 0, "", 0, 0,
     "The node's certificate chain (PEM); {node} stands for the node's name."},
    {"key_file", type_path, 0, "", 0, 0,
     "The node's private key (PEM); {node} stands for the node's name."},
    {"accept_both", PARLEY_FIELD_BOOL, 0, "false", 0, 0,
     "Accept connections with and without TLS, while a running cluster moves to tls links."},
};

constexpr parley_field resp_fields[] = {
    {"object", type_name, 0, "", 0, 0, "Object that takes the data commands, such as GET and SET."},
    {"serve", type_instances, 0, "[]", 0, 0,
     "Further objects, DApps and programs that clients can reach with PARLEY.CALL, PARLEY.USE and "
     "PARLEY.READ."},
    {"request_timeout", PARLEY_FIELD_DURATION, 0, "5s", millisecond, hour,
     "Every command gets a reply within this time, even if its outcome is unknown. Time in a queue "
     "that advances does not count."},
    {"on_outage", type_choice, 0, "error", 0, 0,
     "Whether a command that the cluster cannot answer gets an error or closes its connection. "
     "Schema 2 defaults to close."},
    {"compatibility", type_choice, 0, "redis-7", 0, 0,
     "The server whose replies and identity clients get, where Redis 7.0 and Valkey 9 differ. "
     "valkey-9-cluster also announces every member as a primary. Schema 2 defaults to valkey-9."},
    {"mode", type_choice, 0, "cluster", 0, 0,
     "Whether a port presents itself as a node of a Redis Cluster or as a standalone server. "
     "Choose standalone unless clients need the Cluster protocol. Sentinel works in both modes. "
     "Schema 2 defaults to standalone."},
    {"clients_max", PARLEY_FIELD_INT, 0, "10000", 1, 1'000'000,
     "Maximum number of client connections per node."},
    {"bulk_max", PARLEY_FIELD_SIZE, 0, "64MiB", 1024, std::int64_t{64} << 20,
     "Maximum size of a key, value or other command argument."},
    {"idle_timeout", PARLEY_FIELD_DURATION, 0, "0s", 0, 24 * hour,
     "Close a client connection after it has been idle this long; 0s disables the timeout."},
    {"auth_file", PARLEY_FIELD_STRING, 0, "", 0, 0,
     "File with the password that clients must send; omit it to require no password."},
    {"ordered_pipelines", PARLEY_FIELD_BOOL, 0, "true", 0, 0,
     "If false, a backend that is partitioned by key runs the keys of a pipeline concurrently."},
    {"login_timeout", PARLEY_FIELD_DURATION, 0, "10s", millisecond, hour,
     "Close a client connection that has not authenticated within this time."},
    {"tls_certificate_file", type_path, 0, "", 0, 0,
     "Certificate chain (PEM); if set, clients must use TLS."},
    {"tls_key_file", PARLEY_FIELD_STRING, 0, "", 0, 0, "Private key of the certificate (PEM)."},
    {"memory_quota", PARLEY_FIELD_SIZE, 0, "0B", 0, std::int64_t{1} << 50,
     "Maximum size of the object's data; 0B derives it from the members' memory limits."},
    {"clock_skew_max", PARLEY_FIELD_DURATION, 0, "1s", 10 * millisecond, hour,
     "Largest difference between wall clocks that still counts as agreement."},
    {"pipeline_max", PARLEY_FIELD_SIZE, 0, "0B", 0, std::int64_t{1} << 40,
     "Maximum size of the requests that a client may send before it reads replies; 0B derives it "
     "from the memory limit."},
    {"replies_max", PARLEY_FIELD_SIZE, 0, "0B", 0, std::int64_t{1} << 40,
     "Maximum size of the unread replies of all clients of a node; 0B derives it from the memory "
     "limit."},
    {"io_threads", PARLEY_FIELD_INT, 0, "0", 0, 64,
     "Threads that read and write the sockets of new clients, counting the node's own as Redis "
     "does; 0 derives it from the cores."},
};

constexpr parley_field frontend_fields[] = {
    {"type", type_name, 1, nullptr, 0, 0,
     "`redis` for a further port of [resp], `sentinel`, or the name of a frontend plugin."},
    {"name", type_name, 0, "", 0, 0,
     "The port's key in `listen` and `announce` of each principal; the default is the type."},
    {"object", type_name, 0, "", 0, 0, "For a plugin: the object that it calls."},
    {"redis_port", type_name, 0, "resp", 0, 0,
     "For `sentinel`: the Redis port whose addresses it gives to clients."},
    {"auth_file", PARLEY_FIELD_STRING, 0, "", 0, 0,
     "For `sentinel`: file with a password of its own; omit it to leave the port open."},
    {"tls_certificate_file", type_path, 0, "", 0, 0,
     "Certificate chain (PEM); if set, clients must use TLS."},
    {"tls_key_file", PARLEY_FIELD_STRING, 0, "", 0, 0, "Private key of the certificate (PEM)."},
    {"tls_client_ca_file", type_path, 0, "", 0, 0,
     "CAs (PEM); if set, each client needs a certificate that one of them has issued."},
    {"clients_max", PARLEY_FIELD_INT, 0, "10000", 1, 1'000'000,
     "For `sentinel` or a plugin: maximum number of connections per node."},
    {"request_timeout", PARLEY_FIELD_DURATION, 0, "5s", millisecond, hour,
     "For a plugin: every call ends within this time, even if its outcome is unknown."},
};

constexpr CoreTable all_tables[] = {
    {"deployment", TableForm::Table, true, deployment_fields,
     "The name of the cluster, and where its nodes keep their data."},
    {"plugins", TableForm::Table, false, plugins_fields,
     "Where nodes find your own plugins, and how long a call of one may take."},
    {"principals", TableForm::NamedTables, true, principal_fields,
     "The nodes, each with a name of your choice and its addresses."},
    {"groups",
     TableForm::NamedLists,
     false,
     {},
     "Names for sets of nodes. Each is a list of principals and other groups."},
    {"link", TableForm::Array, false, link_fields,
     "The transport between pairs of nodes. The first rule that matches a pair applies."},
    {"authentication", TableForm::Array, false, authentication_fields,
     "How a node authenticates the statements (messages) of another. Every pair that "
     "communicates needs a rule, and the first rule that matches applies."},
    {"non_repudiation", TableForm::Array, false, non_repudiation_fields,
     "How statements are signed if a third party (an auditor) must be able to verify them. The "
     "first rule that matches applies."},
    {"dissemination", TableForm::Array, false, dissemination_fields,
     "How statements travel, and which recipients get them first. The first rule that matches "
     "applies."},
    {"object", TableForm::Array, false, object_fields,
     "A replicated object, such as the key-value store."},
    {"program", TableForm::Array, false, program_fields,
     "A protocol that is written as a .mommie or .pf program."},
    {"dapp", TableForm::Array, false, dapp_fields,
     "A DApp, which is a set of procedures that call several objects."},
    {"limits", TableForm::Table, false, limits_fields, "Limits on the messages between nodes."},
    {"log", TableForm::Table, false, log_fields, "The log that a node writes to standard error."},
    {"trace", TableForm::Table, false, trace_fields, "The recording that `parley replay` reads."},
    {"keys", TableForm::Table, false, keys_fields,
     "The keys with which nodes authenticate each other."},
    {"tls", TableForm::Table, false, tls_fields, "Certificates of the links between nodes."},
    {"check", TableForm::Table, false, check_fields,
     "The checks that a node performs while it runs."},
    {"backup", TableForm::Table, false, backup_fields, "Continuous backup."},
    {"resp", TableForm::Table, false, resp_fields,
     "The Redis port, which needs `object` or `serve`. RESP is the protocol of Redis."},
    {"frontend", TableForm::Array, false, frontend_fields,
     "A further client port. A node has it if its `listen` gives it an address."},
    {"topology", TableForm::Array, false, topology_fields, "How values travel in a hierarchy."},
    {"oracle", TableForm::Table, false, oracle_fields,
     "The Oracle, which is the service that tracks the members of hierarchies."},
};

constexpr std::string_view references_forms[] = {"digest", "nested"};
constexpr std::string_view link_kinds[] = {"tcp", "tls", "udp", "multicast"};
constexpr std::string_view log_levels[] = {"trace", "debug", "info", "warn", "error"};
constexpr std::string_view log_formats[] = {"text", "json"};
constexpr std::string_view founding_rules[] = {"all", "majority", "never"};
constexpr std::string_view outage_responses[] = {"error", "close"};
constexpr std::string_view port_modes[] = {"cluster", "standalone"};
constexpr std::string_view compatible_servers[] = {"redis-7", "valkey-9", "valkey-9-cluster"};

}  // namespace

std::span<const CoreTable> tables() {
  return all_tables;
}

const CoreTable& table(std::string_view name) {
  const auto found = std::find_if(std::begin(all_tables), std::end(all_tables),
                                  [&](const CoreTable& entry) { return entry.name == name; });
  PARLEY_ASSERT(found != std::end(all_tables));
  return *found;
}

std::span<const parley_field> stage_fields() {
  return stage_fields_table;
}

std::span<const parley_field> references_fields() {
  return references_fields_table;
}

std::span<const parley_field> batch_fields() {
  return batch_fields_table;
}

std::span<const parley_field> collect_fields() {
  return collect_fields_table;
}

std::span<const parley_field> use_fields() {
  return use_fields_table;
}

std::span<const std::string_view> choices_of(std::string_view key) {
  if (key == "kind") return link_kinds;
  if (key == "references") return references_forms;
  if (key == "founding") return founding_rules;
  if (key == "format") return log_formats;
  if (key == "on_outage") return outage_responses;
  if (key == "mode") return port_modes;
  if (key == "compatibility") return compatible_servers;
  PARLEY_ASSERT(key == "level");
  return log_levels;
}

Deployment::FoundingRule founding_rule_named(std::string_view word) {
  if (word == "all") return Deployment::FoundingRule::All;
  return word == "never" ? Deployment::FoundingRule::Never : Deployment::FoundingRule::Majority;
}

parley_kind plugin_kind_of(std::string_view key) {
  if (key == "type") return PARLEY_KIND_OBJECT;
  if (key == "backend") return PARLEY_KIND_BACKEND;
  if (key == "store") return PARLEY_KIND_STORE;
  if (key == "component") return PARLEY_KIND_COMPONENT;
  if (key == "stages") return PARLEY_KIND_DISSEMINATOR;
  PARLEY_ASSERT(key == "mechanism" || key == "mechanisms");
  return PARLEY_KIND_AUTHENTICATOR;
}

}  // namespace parley::core_schema
