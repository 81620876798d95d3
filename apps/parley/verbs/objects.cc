// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <memory>

#include "apps/parley/migration/follow_command.h"
#include "apps/parley/objects/object_commands.h"
#include "apps/parley/objects/tree_command.h"
#include "apps/parley/stores/salvage_object.h"
#include "apps/parley/verbs/verb.h"

namespace parley::verbs {
namespace {

struct ObjectsOptions {
  ObjectRequest request;
  std::vector<std::string> directories;
  std::string file;
  std::string format;
  std::string verb;
  std::string principal;
  bool replace = false;
  bool follows = false;
  migration::FollowOptions follow;
};

std::shared_ptr<ObjectsOptions> add_object(CLI::App& verb) {
  auto options = std::make_shared<ObjectsOptions>();
  verb.add_option("deployment", options->request.deployment, "Deployment file (TOML)")->required();
  verb.add_option("object", options->request.object, "Name of the object")->required();
  add_directories(verb, options->directories);
  return options;
}

ObjectRequest request_of(const ObjectsOptions& options) {
  ObjectRequest request = options.request;
  request.directories = {options.directories.begin(), options.directories.end()};
  return request;
}

void add_export(CLI::App& objects, Action& action) {
  CLI::App* verb = objects.add_subcommand("export", "Write an object's whole state to a file");
  verb->footer(
      "Examples:\n  parley objects export configs/kv.toml kv kv.state\n"
      "  parley objects export configs/kv.toml kv dump.rdb\n"
      "  parley objects export configs/kv.toml kv - | gzip >kv.state.gz\n\n"
      "Uses the nodes that are running on this machine. If none is running, starts all of them\n"
      "for the duration of the command.");
  const auto options = add_object(*verb);
  verb->add_option("file", options->file, "File or pipe to write; - for the standard output")
      ->required();
  const std::map<std::string, ExportFormat> formats{{"parley", ExportFormat::Parley},
                                                    {"rdb", ExportFormat::Rdb},
                                                    {"rdb-narrow", ExportFormat::NarrowRdb},
                                                    {"rdb-valkey", ExportFormat::ValkeyRdb},
                                                    {"rdb-wide", ExportFormat::WideRdb}};
  verb->add_option("--format", options->format,
                   "parley, rdb for Redis (the default if the name ends in .rdb), or rdb-valkey "
                   "for Valkey 9.1. The export says when it needs one of the others")
      ->check(CLI::IsMember({"parley", "rdb", "rdb-narrow", "rdb-valkey", "rdb-wide"}));
  verb->callback([&action, options, formats] {
    ExportFormat format =
        options->format.empty() ? ExportFormat::Parley : formats.at(options->format);
    if (options->format.empty() && options->file.ends_with(".rdb")) {
      format = ExportFormat::RdbIfSupported;
    }
    action = [options, format] {
      return export_object(request_of(*options), options->file, format);
    };
  });
}

void add_import(CLI::App& objects, Action& action) {
  CLI::App* verb =
      objects.add_subcommand("import", "Load an object's state from a file or a Redis server");
  verb->footer(
      "Examples:\n  parley objects import configs/kv_chain.toml kv kv.state\n"
      "  parley objects import configs/kv.toml kv dump.rdb\n"
      "  parley objects import configs/kv.toml kv --follow redis://localhost:6379\n"
      "  zcat kv.state.gz | parley objects import configs/kv.toml kv -\n\n"
      "The file may come from another deployment, backend or store, or from Redis or Valkey.\n"
      "--follow exits with 0 if the data is equal, 1 if it differs, and 3 if it cannot tell.");
  const auto options = add_object(*verb);
  verb->add_option(
          "file", options->file,
          "An export, an RDB file, an append-only directory or file, - for the standard "
          "input, or the redis://, rediss://, valkey://, valkeys:// or unix:// URL to follow")
      ->required();
  verb->add_flag("--replace", options->replace,
                 "Overwrite the object's existing state, which is lost");
  CLI::Option* follow = verb->add_flag("--follow", options->follows,
                                       "Copy a live server until Ctrl-C, then compare both sides");
  verb->add_option("--until-idle", options->follow.until_idle,
                   "Finish once the server has had no write for this long")
      ->needs(follow);
  verb->add_option("--source-password-file", options->follow.password_file,
                   "File with the server's password")
      ->needs(follow);
  verb->add_option("--source-ca", options->follow.ca_file,
                   "Certificates to trust for rediss:// (PEM)")
      ->needs(follow);
  verb->add_option("--source-server-name", options->follow.server_name,
                   "Name to expect in the certificate of every server")
      ->needs(follow);
  CLI::Option* certificate = verb->add_option("--source-cert", options->follow.certificate_file,
                                              "Client certificate to present to the server (PEM)")
                                 ->needs(follow);
  certificate->needs(
      verb->add_option("--source-key", options->follow.key_file, "Key of that certificate (PEM)")
          ->needs(certificate));
  verb->callback([&action, options] {
    action = [options] {
      if (options->follows) {
        return migration::follow_server(request_of(*options), options->file, options->follow,
                                        options->replace);
      }
      return import_object(request_of(*options), options->file, options->replace);
    };
  });
}

void add_salvage(CLI::App& objects, Action& action) {
  CLI::App* verb =
      objects.add_subcommand("salvage", "Write an export from the files of one stopped node");
  verb->footer(
      "Example:\n  parley objects salvage configs/kv.toml kv var/kv/r1 kv.state\n\n"
      "For a cluster that has permanently lost its majority. The export may lack acknowledged\n"
      "writes; the command prints which. It reads a copy of the directory, which may be damaged.\n"
      "Exit codes: 0 written, 65 no state is left, 74 the node is running or a file cannot be\n"
      "read, 78 the directory does not belong to this object.");
  const auto options = add_object(*verb);
  auto request = std::make_shared<SalvageRequest>();
  verb->add_option("dir", request->directory, "DATA_DIR/NODE, or the directory of one store")
      ->required();
  verb->add_option("file", request->file, "File to write, for parley objects import")->required();
  verb->add_flag("--committed-only", request->committed_only,
                 "Leave out the last entries, which the node did not know to be committed");
  verb->callback([&action, options, request] {
    action = [options, request] {
      request->object = request_of(*options);
      return salvage_object(*request);
    };
  });
}

void add_members(CLI::App& objects, Action& action) {
  CLI::App* verb =
      objects.add_subcommand("members", "List, add or remove the members of a running object");
  verb->footer(
      "Examples:\n  parley objects members configs/kv.toml kv\n"
      "  parley objects members configs/kv.toml kv add r4\n\n"
      "Exit codes: 0 done, 69 the object is unavailable, 78 the change is invalid.");
  const auto options = add_object(*verb);
  CLI::Option* what = verb->add_option("change", options->verb, "add or remove");
  CLI::Option* whom = verb->add_option("principal", options->principal, "Whom");
  what->check(CLI::IsMember({"add", "remove"}))->needs(whom);
  verb->add_flag("--json", options->request.json, "Print JSON");
  verb->callback([&action, options] {
    action = [options] {
      const std::string change =
          options->verb.empty() ? "" : options->verb + ' ' + options->principal;
      return object_members(request_of(*options), change);
    };
  });
}

void add_leader(CLI::App& objects, Action& action) {
  CLI::App* verb = objects.add_subcommand("leader", "Move the leadership to another member");
  verb->footer(
      "Examples:\n  parley objects leader configs/kv.toml kv r2\n"
      "  parley objects leader configs/kv.toml kv\n\n"
      "Run it on the machine of any of the object's nodes. Exit codes: 0 the new leader leads,\n"
      "69 it does not after 10 s, 78 the node is no member or the backend cannot move its leader.");
  const auto options = add_object(*verb);
  verb->add_option("node", options->principal,
                   "The new leader (default: any other member that keeps up)");
  verb->add_flag("--json", options->request.json, "Print JSON");
  verb->callback([&action, options] {
    action = [options] { return move_leader(request_of(*options), options->principal); };
  });
}

void add_replica_verify(CLI::App& objects, Action& action) {
  CLI::App* verb = objects.add_subcommand("verify", "Compare the replicas of a running object");
  verb->footer(
      "Example:\n  parley objects verify configs/kv.toml kv\n\n"
      "Exit codes: 0 all replicas are equal, 1 they differ, 3 some could not be compared,\n"
      "69 the object is unavailable, 78 its backend keeps no single log.");
  const auto options = add_object(*verb);
  verb->add_flag("--json", options->request.json, "Print JSON");
  verb->callback(
      [&action, options] { action = [options] { return verify_object(request_of(*options)); }; });
}

void add_rebuild(CLI::App& objects, Action& action) {
  CLI::App* verb = objects.add_subcommand(
      "rebuild", "Rebuild a replica that a comparison has left out of service");
  verb->footer(
      "Example:\n  parley objects rebuild configs/kv.toml kv r3\n\n"
      "Run it on the node's machine. The node keeps its files in DATA_DIR/NODE/damaged.\n"
      "Exit codes: 0 accepted, 69 the node does not answer, 78 refused.");
  const auto options = add_object(*verb);
  verb->add_option("node", options->principal, "Node of the replica")->required();
  verb->callback([&action, options] {
    action = [options] { return rebuild_replica(request_of(*options), options->principal); };
  });
}

void add_freeze(CLI::App& objects, Action& action, bool frozen) {
  CLI::App* verb =
      frozen
          ? objects.add_subcommand("freeze", "Stop an object's writes, so that its code can change")
          : objects.add_subcommand("unfreeze", "Let a frozen object take writes again");
  verb->footer(
      "Example:\n  parley objects " + verb->get_name() +
      " counter.toml counter\n\n"
      "Exit codes: 0 done, 69 a member or the object is unavailable, 78 the request is refused.");
  const auto options = add_object(*verb);
  verb->callback([&action, options, frozen] {
    action = [options, frozen] { return freeze_object(request_of(*options), frozen); };
  });
}

void add_freeze_and_unfreeze(CLI::App& objects, Action& action) {
  for (const bool frozen : {true, false}) add_freeze(objects, action, frozen);
}

void add_tree(CLI::App& objects, Action& action) {
  CLI::App* verb = objects.add_subcommand("tree", "Draw an object's cache tree from traces");
  verb->footer(
      "Examples:\n  parley objects tree configs/register.toml register --html tree.html\n"
      "  parley objects tree configs/kv.toml kv --simulated run.trace.*\n\n"
      "Exit codes: 0 drawn, 1 the traces violate the model, 65 they are from another deployment.");
  const auto options = add_object(*verb);
  auto request = std::make_shared<TreeRequest>();
  verb->add_option("traces", request->traces,
                   "Trace files of the nodes, in any order (default: all that [trace] file names)");
  verb->add_flag("--simulated", request->simulated,
                 "The traces were written by `parley simulate --trace`");
  verb->add_option("--html", request->html, "Write an HTML page that shows the tree step by step");
  verb->callback([&action, options, request] {
    action = [options, request] {
      request->object = request_of(*options);
      return draw_tree(*request);
    };
  });
}

}  // namespace

void add_objects(CLI::App& app, Action& action) {
  CLI::App* verb = app.add_subcommand("objects", "Export, import and manage replicated objects");
  verb->footer("Example:\n  parley objects export configs/kv.toml kv kv.state");
  verb->require_subcommand(1);
  add_group(*verb, action, "Copying data", {add_export, add_import});
  add_group(*verb, action, "Maintenance", {add_leader});
  add_group(*verb, action, "Repairs", {add_replica_verify, add_rebuild, add_salvage});
  add_group(*verb, action, "Advanced", {add_members, add_freeze_and_unfreeze, add_tree});
}

}  // namespace parley::verbs
