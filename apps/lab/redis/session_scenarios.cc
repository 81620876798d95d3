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

/// The message that follows the write shows that the listener's node has seen the write.
void change_tracked_key(RedisWorkload& workload, const std::string& key, SimulatedClient& reader,
                        SimulatedClient& listener) {
  workload.send(
      {{"SET", key, "1"}, {"PUBLISH", key, "written"}}, [&, key](const Exchange& written) {
        workload.after(300ms, [&, key, is_written = all_succeeded(written)] {
          const auto got = [&](const std::string& text) {
            return std::ranges::count(listener.messages(), text) > 0;
          };
          if (is_written && reader.is_open() && listener.is_open() && got("written")) {
            // An invalidation of all keys has no payload.
            workload.expect(
                RedisCheck::Invalidation, got(key) || got(std::string{invalidation_channel}),
                [&] { return "the client that tracks " + key + " got no invalidation"; });
          }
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
                  if (!all_succeeded(created)) return;
                  workload.send({{"AUTH", user, "secret"}, {"GET", user}, {"GET", "forbidden"}},
                                [&workload, user](const Exchange& used) {
                                  const std::vector<FlatReply>& replies = used.replies;
                                  expect_of_user(workload, user, !replies[0].is_error("WRONGPASS"),
                                                 "is unknown after its creation");
                                  if (replies[0].succeeded()) {
                                    expect_of_user(workload, user, !replies[1].is_error("NOPERM"),
                                                   "cannot read its own key");
                                    expect_of_user(workload, user, !replies[2].succeeded(),
                                                   "reads a forbidden key");
                                  }
                                  delete_user(workload, user);
                                });
                });
}

void run_tracking(RedisWorkload& workload) {
  const std::string key = workload.unique("tracked");
  const std::uint64_t lot = workload.below(UINT32_MAX);
  SimulatedClient& listener = workload.connect(lot);
  SimulatedClient& reader = workload.connect(lot);
  const auto give_up = [&] {
    reader.close();
    listener.close();
  };
  listener.send(
      {{"CLIENT", "ID"}, {"SUBSCRIBE", std::string{invalidation_channel}}, {"SUBSCRIBE", key}},
      workload.draw_timeout(), [&, key, give_up](const Exchange& subscribed) {
        if (!all_succeeded(subscribed)) return give_up();
        reader.send(
            {{"CLIENT", "TRACKING", "on", "REDIRECT", std::string{subscribed.replies[0].text()}},
             {"GET", key}},
            workload.draw_timeout(), [&, key, give_up](const Exchange& read) {
              all_succeeded(read) ? change_tracked_key(workload, key, reader, listener) : give_up();
            });
      });
}

}  // namespace parley::resp
