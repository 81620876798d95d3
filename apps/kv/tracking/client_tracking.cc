// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/tracking/client_tracking.h"

#include "apps/kv/command_words.h"
#include "apps/kv/session.h"

namespace parley::resp {
namespace {

constexpr std::size_t tracked_prefix_size_max = 1'024;

/// Why a client with the mode `present`, which may be null, cannot have `wanted`.
std::string_view mode_conflict(const TrackingMode* present, const TrackingMode& wanted) {
  if (!wanted.broadcasts && !wanted.prefixes.empty())
    return "PREFIX option requires BCAST mode to be enabled";
  if (present != nullptr && present->broadcasts != wanted.broadcasts) {
    return "You can't switch BCAST mode on/off before disabling tracking for this client, and then "
           "re-enabling it with a different mode.";
  }
  if (wanted.broadcasts && (wanted.opts_in || wanted.opts_out))
    return "OPTIN and OPTOUT are not compatible with BCAST";
  if (wanted.opts_in && wanted.opts_out) return "You can't specify both OPTIN mode and OPTOUT mode";
  if (present != nullptr &&
      ((wanted.opts_in && present->opts_out) || (wanted.opts_out && present->opts_in))) {
    return "You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then "
           "re-enabling it with a different mode.";
  }
  return {};
}

/// One of `others` that begins with `prefix`, or with which it begins; null if there is none. Only
/// the empty prefix may overlap with others in the set, so its neighbours in the order decide.
const std::string* overlapping_prefix(const std::string& prefix,
                                      const std::set<std::string>& others) {
  if (others.empty()) return nullptr;
  if (others.begin()->empty()) return &*others.begin();
  const auto next = others.lower_bound(prefix);
  if (next != others.end() && next->starts_with(prefix)) return &*next;
  return next != others.begin() && prefix.starts_with(*std::prev(next)) ? &*std::prev(next)
                                                                        : nullptr;
}

/// `present` may be null.
std::optional<CommandReply> prefix_overlap(const Words& added, const TrackingMode* present) {
  const auto refusal = [](const std::string& one, const char* kind, const std::string& other) {
    return failure("ERR Prefix " + quoted_word(one) + " overlaps with " + kind + " prefix " +
                   quoted_word(other) + ". Prefixes for a single client must not overlap.");
  };
  std::set<std::string> earlier;
  for (const std::string& prefix : added) {
    if (const std::string* const other = overlapping_prefix(prefix, earlier))
      return refusal(*other, "another provided", prefix);
    const std::string* const existing =
        present == nullptr ? nullptr : overlapping_prefix(prefix, present->prefixes);
    if (existing != nullptr) return refusal(prefix, "an existing", *existing);
    earlier.insert(prefix);
  }
  return std::nullopt;
}

CommandReply array_of_texts(const std::set<std::string>& texts) {
  CommandReply::Array items(texts.size());
  std::ranges::transform(texts, items.begin(), bulk_reply);
  return {std::move(items)};
}

std::string encode_invalidations(const KeyTracker::Invalidations& owed, Protocol protocol) {
  std::string out;
  const auto append = [&](const CommandReply& keys) {
    const bool is_message = protocol == Protocol::Resp2;
    append_push_header(out, is_message ? 3 : 2, protocol);
    append_reply(out, bulk_reply(is_message ? "message" : "invalidate"), protocol);
    if (is_message) append_reply(out, bulk_reply(std::string{invalidation_channel}), protocol);
    append_reply(out, keys, protocol);
  };
  if (owed.of_all) append({});
  for (const std::string& key : owed.keys) append(array_of_texts({key}));
  for (const auto& [prefix, keys] : owed.by_prefix) append(array_of_texts(keys));
  return out;
}

}  // namespace

std::int64_t ClientTracking::redirect() const {
  return mode() == nullptr ? -1 : static_cast<std::int64_t>(mode()->redirect);
}

std::optional<CommandReply> ClientTracking::read_options(const Words& words, TrackingMode& wanted,
                                                         Words& prefixes) {
  std::size_t prefix_bytes = host_.tracker.prefix_bytes();
  for (std::size_t i = 3; i < words.size(); ++i) {
    const std::string option = lower_case(words[i]);
    const bool has_value = i + 1 < words.size();
    if (option == "redirect" && has_value) {
      if (wanted.redirect != 0)
        return failure("ERR A client can only redirect to a single other client");
      const std::optional<std::int64_t> id = integer_of(words[++i]);
      if (!id) return not_an_integer();
      wanted.redirect = static_cast<std::uint64_t>(*id);
      if (host_.find_session(wanted.redirect) == nullptr)
        return failure("ERR The client ID you want redirect to does not exist");
    } else if (option == "prefix" && has_value) {
      if (prefixes.emplace_back(words[++i]).size() > tracked_prefix_size_max)
        return failure("ERR a prefix has at most " + std::to_string(tracked_prefix_size_max) +
                       " bytes");
      prefix_bytes += KeyTracker::size_of_prefix(prefixes.back());
      if (prefix_bytes > KeyTracker::prefix_bytes_max) {
        return failure("ERR the tracked prefixes of a node take at most " +
                       std::to_string(KeyTracker::prefix_bytes_max) + " bytes");
      }
    } else if (option == "noloop") {
      wanted.skips_own = true;
    } else if (option == "bcast") {
      wanted.broadcasts = true;
    } else if (option == "optin" || option == "optout") {
      (option == "optin" ? wanted.opts_in : wanted.opts_out) = true;
    } else {
      return failure("ERR syntax error");
    }
  }
  wanted.prefixes.insert(prefixes.begin(), prefixes.end());
  return std::nullopt;
}

CommandReply ClientTracking::configure(const Consultation& asked) {
  TrackingMode wanted{.own_origin = std::to_string(facts_.life) + ':' + std::to_string(client_)};
  Words prefixes;
  if (auto refusal = read_options(asked.words, wanted, prefixes)) return *std::move(refusal);
  if (equal_words(asked.words[2], "OFF")) return host_.tracker.disable(client_), ok_reply();
  if (!equal_words(asked.words[2], "ON")) return failure("ERR syntax error");
  if (const std::string_view why = mode_conflict(mode(), wanted); !why.empty())
    return failure("ERR " + std::string{why});
  if (auto refusal = prefix_overlap(prefixes, mode())) return *std::move(refusal);
  if (!asked.stored) return failure("ERR CLIENT TRACKING needs " + std::string{shared_state_needs});
  if (!error_in(*asked.stored).empty()) return *asked.stored;
  if (!facts_.capabilities.has(Capability::Tracking))
    return failure("ERR " + facts_.capabilities.refusal(Capability::Tracking));
  if (!host_.follows_events())
    return failure(
        "ERR this node learns of no changes, because it has no replica that it can read");
  if (wanted.broadcasts && prefixes.empty()) wanted.prefixes.emplace();
  host_.watch_replica();
  if (host_.find_session(client_) != nullptr) {
    host_.tracker.enable(client_, std::move(wanted),
                         static_cast<std::uint64_t>(number_in(*asked.stored)));
  }
  return ok_reply();
}

CommandReply ClientTracking::choose_caching(std::string_view choice) const {
  TrackingMode* const own = mode();
  if (own == nullptr) {
    return failure(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or "
        "OPTOUT mode enabled");
  }
  const bool caches = equal_words(choice, "YES");
  if (!caches && !equal_words(choice, "NO")) return failure("ERR syntax error");
  if (caches && !own->opts_in)
    return failure("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
  if (!caches && !own->opts_out)
    return failure("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
  own->has_chosen = true;
  return ok_reply();
}

CommandReply ClientTracking::describe() const {
  const TrackingMode own = mode() == nullptr ? TrackingMode{} : *mode();
  const std::pair<const char*, bool> all[] = {
      {mode() == nullptr ? "off" : "on", true},
      {"bcast", own.broadcasts},
      {"optin", own.opts_in},
      {"optout", own.opts_out},
      {own.opts_in ? "caching-yes" : "caching-no", own.has_chosen},
      {"noloop", own.skips_own},
      {"broken_redirect", own.has_broken_redirect}};
  CommandReply::Array flags;
  for (const auto& [name, is_set] : all) {
    if (is_set) flags.push_back(bulk_reply(name));
  }
  return {CommandReply::Map{
      {bulk_reply("flags"), CommandReply{std::move(flags), CommandReply::Shape::Set}},
      {bulk_reply("redirect"), CommandReply{redirect()}},
      {bulk_reply("prefixes"), array_of_texts(own.prefixes)}}};
}

bool ClientTracking::begin_command() const {
  TrackingMode* const own = mode();
  if (own == nullptr) return false;
  const bool tracks = own->tracks_next_read();
  own->has_chosen = false;
  return tracks;
}

void ClientTracking::remember(std::span<const std::string> words) {
  const CommandInfo* const info = facts_.commands.find(words.front());
  if (info == nullptr || !info->reads || mode() == nullptr || mode()->broadcasts) return;
  Words question{"COMMAND", "GETKEYS"};
  question.insert(question.end(), words.begin(), words.end());
  const CommandReply keys = facts_.commands.ask_empty(question);
  for (const CommandReply& key : items_in(keys)) host_.tracker.remember(client_, text_in(key));
  // The keys are too many to list, so the reply must not stay cached.
  if (error_in(keys).contains("exceeds")) host_.tracker.on_all_changed(0);
}

void ClientTracking::send_invalidations() {
  if (mode() != nullptr) send(host_.tracker.take(client_));
}

void ClientTracking::send(const KeyTracker::Invalidations& owed) {
  if (!owed.of_all && owed.keys.empty() && owed.by_prefix.empty()) return;
  TrackingMode* const own = mode();
  if (Session* const target = host_.find_session(own->redirect == 0 ? client_ : own->redirect)) {
    // In RESP2, only a subscriber can tell a message from a reply.
    if (target->protocol() == Protocol::Resp3 || (own->redirect != 0 && target->only_listens())) {
      target->send_unasked(encode_invalidations(owed, target->protocol()));
    }
    return;
  }
  own->has_broken_redirect = true;
  Session* const self = host_.find_session(client_);
  if (self == nullptr || self->protocol() != Protocol::Resp3) return;
  std::string notice;
  append_push_header(notice, 2, Protocol::Resp3);
  append_reply(notice, bulk_reply("tracking-redir-broken"), Protocol::Resp3);
  append_reply(notice, number_reply(own->redirect), Protocol::Resp3);
  self->send_unasked(notice);
}

void send_owed_invalidations(SessionHost& host) {
  for (const KeyTracker::Client client : host.tracker.take_owed()) {
    if (Session* const session = host.find_session(client)) session->send_invalidations();
  }
}

}  // namespace parley::resp
