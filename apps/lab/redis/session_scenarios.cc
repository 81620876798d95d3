// SPDX-License-Identifier: Apache-2.0
//
// Scenarios about what a node keeps for a connection: its user, and the keys that it tracks.
#include "apps/lab/redis/scenarios.h"

namespace parley::resp {
namespace {

bool all_succeeded(const Exchange& exchange) {
  return std::ranges::all_of(exchange.replies, &FlatReply::succeeded);
}

void expect_of_user(RedisWorkload& workload, const std::string& user, bool holds,
                    const char* fault) {
  workload.expect(RedisCheck::UserRules, holds, [&] { return "the user " + user + ' ' + fault; });
}

void delete_user(RedisWorkload& workload, const std::string& user) {
  workload.send({{"ACL", "DELUSER", user}}, [&workload, user](const Exchange& deleted) {
    if (!all_succeeded(deleted)) return;
    workload.send({{"AUTH", user, "secret"}}, [&workload, user](const Exchange& login) {
      expect_of_user(workload, user, !all_succeeded(login), "logs in after its deletion");
    });
  });
}

void kill_user(RedisWorkload& workload, const std::string& user, SimulatedClient& client) {
  workload.send({{"CLIENT", "KILL", "USER", user}}, [&, user](const Exchange& killed) {
    client.send({{"GET", user}}, workload.draw_timeout(),
                [&, user, is_killed = all_succeeded(killed)](const Exchange& read) {
                  expect_of_user(workload, user, !is_killed || !all_succeeded(read),
                                 "keeps a connection after CLIENT KILL");
                  client.close();
                  delete_user(workload, user);
                });
  });
}

void act_as_user(RedisWorkload& workload, const std::string& user) {
  SimulatedClient& client = workload.connect();
  client.send({{"AUTH", user, "secret"}, {"GET", user}, {"GET", "forbidden"}},
              workload.draw_timeout(), [&, user](const Exchange& used) {
                const std::vector<FlatReply>& replies = used.replies;
                expect_of_user(workload, user, !replies[0].is_error("WRONGPASS"),
                               "is unknown after its creation");
                if (!replies[0].succeeded()) {
                  client.close();
                  return delete_user(workload, user);
                }
                expect_of_user(workload, user, !replies[1].is_error("NOPERM"),
                               "cannot read its own key");
                expect_of_user(workload, user, !replies[2].succeeded(), "reads a forbidden key");
                kill_user(workload, user, client);
              });
}

bool has_received(const SimulatedClient& listener, std::string_view payload) {
  return std::ranges::contains(listener.messages(), payload);
}

void expect_invalidation(RedisWorkload& workload, const std::string& key,
                         const SimulatedClient& listener, const char* when) {
  // An invalidation of all keys has no payload.
  workload.expect(RedisCheck::Invalidation,
                  has_received(listener, key) || has_received(listener, invalidation_channel),
                  [&] { return "the client that tracks " + key + " got no invalidation " + when; });
}

/// The reply to PING follows all that the node had sent to the listener when it answered the write.
void change_own_key(RedisWorkload& workload, const std::string& key, SimulatedClient& reader,
                    SimulatedClient& listener) {
  reader.send({{"SET", key, "1"}}, workload.draw_timeout(), [&, key](const Exchange& written) {
    const bool is_due = all_succeeded(written);
    listener.send({{"PING"}}, workload.draw_timeout(), [&, key, is_due](const Exchange& pinged) {
      if (is_due && all_succeeded(pinged))
        expect_invalidation(workload, key, listener, "with the reply to its own write");
      reader.close();
      listener.close();
    });
  });
}

}  // namespace

void run_user(RedisWorkload& workload) {
  const std::string user = workload.unique("user");
  workload.send({{"ACL", "SETUSER", user, "on", ">secret", '~' + user, "+@string"}},
                [&workload, user](const Exchange& created) {
                  if (all_succeeded(created)) act_as_user(workload, user);
                });
}

void expect_invalidation_after(RedisWorkload& workload, const std::string& key,
                               TrackingClients clients, std::vector<Words> commands,
                               const std::function<bool(const FlatReply&)>& shows_change) {
  // The message that follows the change shows that the listener's node has seen the change.
  commands.push_back({"PUBLISH", key, "written"});
  workload.send(commands, [&workload, key, clients, shows_change](const Exchange& written) {
    const bool is_changed =
        all_succeeded(written) && shows_change(written.replies[written.replies.size() - 2]);
    workload.after(300ms, [&workload, key, clients, is_changed] {
      SimulatedClient& listener = clients.listener;
      if (is_changed && clients.reader.is_open() && listener.is_open() &&
          has_received(listener, "written"))
        expect_invalidation(workload, key, listener, "after the write of another client");
      clients.reader.close();
      listener.close();
    });
  });
}

void track_key(RedisWorkload& workload, const std::string& key, const std::string& database,
               const OnTracked& next) {
  const std::uint64_t lot = workload.below(UINT32_MAX);
  SimulatedClient& listener = workload.connect(lot);
  SimulatedClient& reader = workload.connect(lot);
  const auto give_up = [&] {
    reader.close();
    listener.close();
  };
  listener.send(
      {{"CLIENT", "ID"}, {"SUBSCRIBE", std::string{invalidation_channel}}, {"SUBSCRIBE", key}},
      workload.draw_timeout(), [&, key, database, give_up, next](const Exchange& subscribed) {
        if (!all_succeeded(subscribed)) return give_up();
        std::vector<Words> commands{
            {"CLIENT", "TRACKING", "on", "REDIRECT", std::string{subscribed.replies[0].text()}},
            {"GET", key}};
        if (!database.empty()) commands.insert(commands.begin(), Words{"SELECT", database});
        reader.send(commands, workload.draw_timeout(), [&, give_up, next](const Exchange& read) {
          all_succeeded(read) ? next({reader, listener}, read.replies.back()) : give_up();
        });
      });
}

void run_tracking(RedisWorkload& workload) {
  const std::string key = workload.unique("tracked");
  track_key(workload, key, "", [&workload, key](TrackingClients clients, const FlatReply&) {
    if (workload.below(2) == 0)
      return change_own_key(workload, key, clients.reader, clients.listener);
    expect_invalidation_after(workload, key, clients, {{"SET", key, "1"}},
                              [](const FlatReply&) { return true; });
  });
}

}  // namespace parley::resp
