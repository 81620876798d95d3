// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/objects/call_command.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "apps/host/deployment/address.h"
#include "apps/host/deployment/secret_file.h"
#include "apps/host/startup/failure.h"
#include "apps/libraries/parley/client.h"
#include "apps/service/resp_settings.h"
#include "apps/text/json_writer.h"
#include "apps/text/units.h"
#include "core/api/call.h"

namespace parley {
namespace {

Error wrong_call_option(std::string message) {
  return {ErrorCode::BadSource, std::move(message)};
}

/// The port of [resp], or else a further one that needs no client certificate. All nodes must be
/// reached through ports of one name, because the client has one setting for TLS.
NodePort port_for_calls(const Deployment& deployment) {
  std::optional<NodePort> further;
  for (PrincipalId node{0}; node.value < deployment.principals.size(); ++node.value) {
    for (const NodePort& port : ports_of_node(deployment, node)) {
      if (port.entry == nullptr) return port;
      if (!further && port.type == PortType::Redis && !is_unix_address(port.address) &&
          port.tls.client_ca.empty())
        further = port;
    }
  }
  return further.value_or(NodePort{
      resp_port_name, PortType::Redis, "", {resp_of(deployment).tls_certificate_file}, nullptr});
}

/// The nodes decide what they serve, because their file may be newer than this one.
Result<std::vector<std::string>> call_addresses(const Deployment& deployment,
                                                const CallRequest& request) {
  if (!request.addresses.empty()) return request.addresses;
  const std::string port = port_for_calls(deployment).name;
  std::vector<std::string> addresses;
  const auto add = [&](const PrincipalEntry& node) {
    const PrincipalId id{static_cast<std::uint32_t>(&node - deployment.principals.data())};
    const std::string address = listen_address(deployment, id, port);
    if (address.empty() || is_unix_address(address)) return false;
    addresses.push_back(reachable_address(node, address));
    return true;
  };
  for (const std::string& name : request.nodes) {
    const auto node = std::ranges::find(deployment.principals, name, &PrincipalEntry::name);
    if (node == deployment.principals.end() || !add(*node))
      return wrong_call_option("--node: expected a node with a Redis port, found '" + name + "'");
  }
  if (request.nodes.empty()) std::ranges::for_each(deployment.principals, add);
  if (!addresses.empty()) return addresses;
  const std::vector<FrontendEntry>& entries = frontends_of(deployment).entries;
  if (std::ranges::contains(entries, PortType::Redis, &FrontendEntry::type)) {
    return Error{ErrorCode::Configuration,
                 "this command can use neither a Unix socket nor a client certificate, and no node "
                 "has another Redis port; send PARLEY.CALL with redis-cli instead"};
  }
  return Error{
      ErrorCode::Configuration,
      "no node has a Redis port; give the nodes a `resp` address in [principals], and list '" +
          request.name + "' in [resp] serve"};
}

Result<std::string> call_password(const Deployment& deployment, const CallRequest& request) {
  if (!request.password_file.empty()) {
    return read_password_file(request.password_file, "--password-file");
  }
  if (resp_of(deployment).auth_file.empty()) return std::string{};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs yet.
  if (const char* const given = std::getenv("REDISCLI_AUTH")) return std::string{given};
  const Result<std::string> password = read_password_file(resp_of(deployment).auth_file);
  if (password) return *password;
  return Error{ErrorCode::Configuration,
               password.error().message +
                   "; give the password with --password-file or in the variable REDISCLI_AUTH"};
}

std::optional<client::Tls> call_tls(const Deployment& deployment, const CallRequest& request) {
  const std::string certificate = port_for_calls(deployment).tls.certificate;
  client::Tls tls{.ca_file = request.ca_file, .server_name = request.server_name};
  if (certificate.empty() && tls.ca_file.empty() && tls.server_name.empty()) return std::nullopt;
  std::error_code error;
  if (tls.ca_file.empty() && std::filesystem::exists(certificate, error)) tls.ca_file = certificate;
  return tls;
}

client::Request client_request(const CallRequest& request) {
  client::Request call{.target = request.name,
                       .method = request.words.front(),
                       .arguments = {request.words.begin() + 1, request.words.end()},
                       .without_id = request.without_id};
  if (!request.client) return call;
  const std::int64_t now = std::chrono::system_clock::now().time_since_epoch() / 1us;
  call.id = client::RequestId{*request.client,
                              static_cast<std::uint64_t>(request.sequence.value_or(now))};
  return call;
}

bool is_array_reply(const CallReply& reply) {
  return reply.resp.starts_with('*') && !reply.resp.starts_with("*-");
}

std::string call_result_text(const CallReply& reply) {
  if (reply.has_value) return reply.value + '\n';
  if (!is_array_reply(reply)) return reply.resp.starts_with('+') ? "OK\n" : "(nil)\n";
  std::string text;
  for (const std::optional<std::string>& element : reply.elements) {
    text.append(element.value_or("(nil)")).append("\n");
  }
  return text;
}

std::string call_result_json(const CallReply& reply) {
  JsonWriter json{JsonLayout::OneLine};
  std::string status{to_string(reply.status)};
  std::ranges::replace(status, ' ', '_');
  json.begin_object().key("status").text(status);
  if (!reply.ok()) {
    json.key("error").text(reply.error);
  } else if (is_array_reply(reply)) {
    json.key("value").begin_array();
    for (const std::optional<std::string>& element : reply.elements) {
      element ? json.text(*element) : json.null();
    }
    json.end_array();
  } else {
    json.key("value");
    reply.has_value ? json.text(reply.value) : json.null();
  }
  return json.end_object().take();
}

int call_exit_code(CallStatus status) {
  switch (status) {
    case CallStatus::Ok:
      return exit_code::ok;
    case CallStatus::Refused:
      return exit_code::check_failed;
    case CallStatus::NotApplied:
      return exit_code::unavailable;
    case CallStatus::BadRequest:
      return exit_code::bad_source;
    case CallStatus::Unknown:
      break;
  }
  return exit_code::undecided;
}

std::string call_failure_text(const CallReply& reply, const client::Request& call) {
  std::string text = std::string{to_string(reply.status)} + ": " + reply.error;
  if (reply.status != CallStatus::Unknown) return text;
  text += "\nThe call may have been applied, may be applied later, or never.";
  if (!call.id) return text;
  return text + " It is applied at most once if you repeat it with the same --client and " +
         "--sequence " + std::to_string(call.id->sequence) + '.';
}

}  // namespace

Result<client::Options> call_options(const Deployment& deployment, const CallRequest& request) {
  // A node without a quorum says so only after its own timeout.
  const std::optional<Duration> timeout =
      request.timeout.empty() ? std::max<Duration>(2 * resp_of(deployment).request_timeout, 10s)
                              : parse_duration(request.timeout);
  if (!timeout || *timeout < 1ms || *timeout > 2 * call_timeout_max) {
    return wrong_call_option("--timeout: expected a duration from 1ms to 2h, found '" +
                             request.timeout + "'");
  }
  const Result<std::vector<std::string>> addresses = call_addresses(deployment, request);
  if (!addresses) return addresses.error();
  const Result<std::string> password = call_password(deployment, request);
  if (!password) return password.error();
  return client::Options{.nodes = *addresses,
                         .password = *password,
                         .tls = call_tls(deployment, request),
                         .timeout = std::chrono::duration_cast<std::chrono::milliseconds>(*timeout),
                         .connections_max = 1};
}

int call_command(const Deployment& deployment, const CallRequest& request) {
  const Result<client::Options> options = call_options(deployment, request);
  if (!options) {
    const bool is_usage = options.error().code == ErrorCode::BadSource;
    return fail(is_usage ? exit_code::usage : exit_code::configuration, options.error().message,
                request.json);
  }
  const client::Request call = client_request(request);
  if (call.id && !is_valid_call_id(view_of(call.id->client), call.id->sequence)) {
    return fail(exit_code::usage, "--client: expected a name of 1 to 64 bytes", request.json);
  }
  const CallReply reply = client::Client{*options}.call(call);
  if (!reply.ok() && !request.json) {
    return fail(call_exit_code(reply.status), call_failure_text(reply, call));
  }
  const std::string text = request.json ? call_result_json(reply) : call_result_text(reply);
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0) {
    return call_exit_code(reply.status);
  }
  return fail(exit_code::io, "cannot write the result; the status of the call is '" +
                                 std::string{to_string(reply.status)} + "'");
}

}  // namespace parley
