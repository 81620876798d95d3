// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/matrix/process_cluster.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <iterator>
#include <sstream>

#include "apps/host/http/http_client.h"
#include "apps/host/os/steady_clock.h"
#include "apps/host/startup/exit_codes.h"
#include "apps/parley/matrix/loopback.h"

namespace parley::matrix {

/// This executable with other arguments. It ends with this object, or with this process.
class BackgroundCommand {
 public:
  BackgroundCommand(Words arguments, fs::path log)
      : log_(std::move(log)), log_begin_(file_content(log_).size()) {
    arguments.insert(arguments.begin(), "parley");
    std::vector<char*> pointers(arguments.size() + 1);
    std::ranges::transform(arguments, pointers.begin(),
                           [](std::string& word) { return word.data(); });
    id_ = ::fork();
    if (id_ < 0) status_ = status_not_started;
    if (id_ != 0) return;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    const int fd = ::open(log_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    ::dup2(fd, STDOUT_FILENO);
    ::dup2(fd, STDERR_FILENO);
    ::execv("/proc/self/exe", pointers.data());
    ::_exit(status_not_started);
  }
  ~BackgroundCommand() {
    send(SIGKILL);
    if (!status_) ::waitpid(id_, nullptr, 0);
  }
  BackgroundCommand(const BackgroundCommand&) = delete;
  BackgroundCommand& operator=(const BackgroundCommand&) = delete;

  void send(int signal) const {
    if (!status_) ::kill(id_, signal);
  }
  bool has_ended() {
    if (int how = 0; !status_ && ::waitpid(id_, &how, WNOHANG) == id_) {
      status_ = WIFEXITED(how) ? WEXITSTATUS(how) : status_of_signals + WTERMSIG(how);
    }
    return status_.has_value();
  }
  bool has_succeeded() const { return status_ == exit_code::ok; }
  std::string output() const { return file_content(log_).erase(0, log_begin_); }
  Error failure() const {
    ErrorCode code = ErrorCode::Unavailable;
    if (status_ == exit_code::io) code = ErrorCode::Io;
    if (status_ == exit_code::configuration) code = ErrorCode::Configuration;
    return {code, (status_ ? "exit status " + std::to_string(*status_) : "no result in time") +
                      '\n' + last_lines(output())};
  }

 private:
  // As in a shell.
  static constexpr int status_not_started = 127;
  static constexpr int status_of_signals = 128;

  fs::path log_;
  std::size_t log_begin_;
  pid_t id_ = 0;
  std::optional<int> status_;
};

class ProcessCluster final : public Cluster {
 public:
  explicit ProcessCluster(StoreDeployment store) : store_(std::move(store)) {}

  Status prepare() {
    for (const NodeIndex node : store_.layout.nodes()) {
      NodeAddresses& own = store_.addresses[node];
      for (std::string* address : {&own.link, &own.http, &own.resp}) {
        const Result<std::string> reserved = loopback_.reserve();
        if (!reserved) return reserved.error();
        *address = *reserved;
      }
    }
    file_ = store_.write();
    if (store_.layout.extra == Extra::CuttableLink) {
      const auto [one, other] = Layout::cuttable_link;
      if (Status made = relay(one, other); !made) return made;
      if (Status made = relay(other, one); !made) return made;
    }
    return run({"keys", "gen", file_});
  }

  Duration now() const override { return SteadyClock::now().time_since_epoch(); }

  void start(NodeIndex node) override {
    const std::string& file = own_files_.contains(node) ? own_files_.at(node) : file_;
    nodes_.try_emplace(node, Words{"run", file, "--node", node_name(node)},
                       store_.directory / (node_name(node) + ".log"));
  }

  Status stop(NodeIndex node, Stop how) override {
    if (how == Stop::Terminate) {
      nodes_.at(node).send(SIGTERM);
      // A node that ignores the signal runs into the scenario's time limit.
      while (!nodes_.at(node).has_ended()) sleep(20ms);
      if (!nodes_.at(node).has_succeeded()) return nodes_.at(node).failure();
    }
    nodes_.erase(node);
    return {};
  }

  std::optional<Error> exit_of(NodeIndex node) override {
    const auto found = nodes_.find(node);
    if (found == nodes_.end() || !found->second.has_ended()) return std::nullopt;
    return found->second.failure();
  }

  std::string unready_reason(NodeIndex node) override {
    const Result<HttpAnswer> answer = get(node, "/readyz");
    if (!answer) return answer.error().message;
    return answer->status == 200 ? ""
                                 : std::to_string(answer->status) + ' ' + last_lines(answer->body);
  }

  bool leads(NodeIndex node) override {
    const Result<HttpAnswer> metrics = get(node, "/metrics");
    const std::string line = std::string{"\nparley_is_leader{instance=\""} + store_object + "\"} 1";
    return metrics && metrics->body.contains(line);
  }

  std::shared_ptr<Stream> connect(NodeIndex node) override {
    return loopback_.connect(store_.addresses.at(node).resp);
  }
  void cut_link() override { loopback_.cut_relays(); }

  std::string stored_bytes(NodeIndex node) override {
    std::string bytes;
    for (const fs::path& file : journal_files(node)) bytes += file_content(file);
    return bytes;
  }

  void wipe_disk(NodeIndex node) override {
    std::error_code error;
    fs::remove_all(data_of(node), error);
    PARLEY_ASSERT(!error && "the suite owns the directory");
  }

  bool damage_record(NodeIndex node, std::string_view value) override {
    for (const fs::path& file : journal_files(node)) {
      const std::size_t at = file_content(file).find(value);
      if (at == std::string::npos) continue;
      std::fstream out{file, std::ios::in | std::ios::out | std::ios::binary};
      return out.seekp(static_cast<std::streamoff>(at))
          .put(static_cast<char>(value.front() ^ 1))
          .flush()
          .good();
    }
    return false;
  }

  Result<Words> members(const std::string& object, const Words& change) override {
    Words arguments{"objects", "members", file_, object};
    arguments.insert(arguments.end(), change.begin(), change.end());
    const Result<std::string> output = output_of(arguments);
    if (!output) return output.error();
    constexpr std::string_view label = "  members ";
    std::istringstream lines{*output};
    for (std::string line; std::getline(lines, line);) {
      if (!line.starts_with(label)) continue;
      std::istringstream names{line.substr(label.size())};
      return Words(std::istream_iterator<std::string>{names}, {});
    }
    return Error{ErrorCode::BadSource, "expected a list of members, found " + *output};
  }

  Status renew() override { return run({"apply", file_, "--renew", store_object}); }

  Status export_state() override {
    return run({"objects", "export", file_, store_object, store_.directory / "export"});
  }
  Status import_state() override {
    return run({"objects", "import", file_, store_object, store_.directory / "export"});
  }
  Status reload_mechanisms(const Words& mechanisms) override {
    store_.mechanisms = mechanisms;
    return run({"reload", store_.write()});
  }
  Status rotate_keys() override { return run({"keys", "rotate", file_}); }
  Status retire_keys() override { return run({"keys", "rotate", file_, "--step", "retire"}); }

 private:
  static constexpr Duration command_time_max = 30s;
  static constexpr Duration http_time_max = 3s;

  void advance(Duration most) override { loopback_.transfer(most); }

  /// Gives `from` a deployment file in which `to` has the address of a relay.
  Status relay(NodeIndex from, NodeIndex to) {
    const Result<std::string> address = loopback_.relay_to(store_.addresses.at(to).link);
    if (!address) return address.error();
    StoreDeployment own = store_;
    own.addresses.at(to).link = *address;
    own_files_[from] = own.write(node_name(from));
    return {};
  }

  Result<std::string> output_of(const Words& arguments) {
    BackgroundCommand command{arguments, store_.directory / "commands.log"};
    await(command_time_max, [&] { return command.has_ended(); });
    if (!command.has_succeeded()) return command.failure();
    return command.output();
  }

  Status run(const Words& arguments) {
    const Result<std::string> output = output_of(arguments);
    return output ? Status{} : output.error();
  }

  Result<HttpAnswer> get(NodeIndex node, std::string_view path) const {
    return ask_http(store_.addresses.at(node).http, "GET", path, {}, http_time_max);
  }

  fs::path data_of(NodeIndex node) const { return store_.directory / "data" / node_name(node); }

  std::vector<fs::path> journal_files(NodeIndex node) const {
    std::vector<fs::path> files;
    std::error_code error;
    for (fs::recursive_directory_iterator entry{data_of(node) / "journal", error}, end;
         entry != end; entry.increment(error)) {
      if (entry->is_regular_file(error)) files.push_back(entry->path());
    }
    return files;
  }

  StoreDeployment store_;
  std::string file_;
  std::map<NodeIndex, std::string> own_files_;
  Loopback loopback_;
  std::map<NodeIndex, BackgroundCommand> nodes_;
};

Result<std::unique_ptr<Cluster>> make_process_cluster(const StoreDeployment& store) {
  auto cluster = std::make_unique<ProcessCluster>(store);
  if (const Status prepared = cluster->prepare(); !prepared) return prepared.error();
  return std::unique_ptr<Cluster>{std::move(cluster)};
}

}  // namespace parley::matrix
