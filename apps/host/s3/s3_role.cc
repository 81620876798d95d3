// SPDX-License-Identifier: Apache-2.0
#include "apps/host/s3/s3_role.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>

#include "apps/host/s3/s3_address.h"
#include "apps/host/s3/s3_reply_check.h"

namespace parley {
namespace {

/// For credentials that state no expiry in UTC.
constexpr std::int64_t role_lifetime_seconds = 900;
constexpr std::int64_t role_pause_seconds_min = 1;
/// A bucket may refuse requests for good, and each must not cause one to the source.
constexpr std::int64_t role_refusal_pause_seconds = 10;

struct RoleGrant {
  S3Credentials credentials;
  std::string expiration;
};

Error role_error(std::string message) {
  return {ErrorCode::Configuration, std::move(message)};
}

bool fits_in_header(std::string_view text) {
  return std::ranges::all_of(text, [](char each) { return each >= ' ' && each <= '~'; });
}

/// The services state the time in UTC.
std::optional<std::int64_t> role_expiry_in(const std::string& text) {
  std::tm time{};
  if (!text.ends_with('Z') && !text.ends_with("+00:00")) return std::nullopt;
  if (::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &time) == nullptr) return std::nullopt;
  return ::timegm(&time);
}

Result<std::string> read_role_token(const std::string& file) {
  const Result<std::string> text = read_credentials_file(file);
  return text ? Result<std::string>{without_outer_spaces(*text)} : role_error(text.error().message);
}

/// Only an XML error is quoted, because any other body may be the credentials.
Result<std::string> ask_role_source(const S3Role::Send& send, const S3Call& call,
                                    const std::string& secret) {
  S3Reply reply = send(call);
  if (reply.ok() && reply.status == 200) return std::move(reply.body);
  std::string why = reply.ok() ? fmt::format("HTTP {}", reply.status) : reply.failure;
  if (const std::string code = xml_text_of(reply.body, "Code"); !code.empty())
    why += fmt::format(" {}: {}", code, xml_text_of(reply.body, "Message"));
  const bool may_pass = reply.status >= 500 || reply.status == 429;
  return Error{may_pass ? ErrorCode::Unavailable : ErrorCode::Configuration,
               printable_without_secrets(std::move(why), {.session_token = secret})};
}

Result<RoleGrant> role_grant_in(const Result<std::string>& json) {
  if (!json) return json.error();
  const nlohmann::json fields = nlohmann::json::parse(*json, nullptr, false);
  const auto text = [&](const char* name) {
    const auto found = fields.find(name);
    return found != fields.end() && found->is_string() ? found->get<std::string>() : "";
  };
  return RoleGrant{{text("AccessKeyId"), text("SecretAccessKey"), text("Token")},
                   text("Expiration")};
}

Result<RoleGrant> ask_for_web_identity(const S3RoleSource& source, const S3Role::Send& send,
                                       const std::string& region) {
  if (source.role.empty()) return role_error("expected the role in AWS_ROLE_ARN, found none");
  const std::string url =
      source.sts_url.empty() ? "https://sts." + amazon_domain_of(region) : source.sts_url;
  if (const Status valid = check_s3_endpoint(url); !valid)
    return role_error("AWS_ENDPOINT_URL_STS: " + valid.error().message);
  // The platform replaces the token from time to time.
  const Result<std::string> token = read_role_token(source.identity_file);
  if (!token) return token.error();
  const std::string form = s3_query_of({{"Action", "AssumeRoleWithWebIdentity"},
                                        {"RoleArn", source.role},
                                        {"RoleSessionName", source.session_name},
                                        {"Version", "2011-06-15"},
                                        {"WebIdentityToken", *token}});
  const Result<std::string> xml = ask_role_source(
      send, {"POST", url, {{"content-type", "application/x-www-form-urlencoded"}}, view_of(form)},
      *token);
  if (!xml) return xml.error();
  const auto text = [&](const char* name) { return xml_text_of(*xml, name); };
  return RoleGrant{{text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken")},
                   text("Expiration")};
}

/// Without TLS, the token and the credentials must not leave the machine.
bool is_url_of_local_agent(std::string_view url) {
  constexpr std::string_view scheme = "http://";
  if (!url.starts_with(scheme)) return false;
  url.remove_prefix(scheme.size());
  std::string_view host = url.substr(0, url.find('/'));
  if (const std::size_t colon = host.find_last_not_of("0123456789");
      colon < host.size() && host[colon] == ':')
    host = host.substr(0, colon);
  // The last three are the agents of ECS and EKS.
  constexpr std::string_view agents[] = {"localhost", "[::1]", "169.254.170.2", "169.254.170.23",
                                         "[fd00:ec2::23]"};
  return std::ranges::contains(agents, host) ||
         (host.starts_with("127.") &&
          host.find_first_not_of("0123456789.") == std::string_view::npos);
}

Result<RoleGrant> ask_container(const S3RoleSource& source, const S3Role::Send& send) {
  S3Call call{.url = source.container_url, .is_local = is_url_of_local_agent(source.container_url)};
  if (!call.is_local && !call.url.starts_with("https://"))
    return role_error(
        "expected a URL with https, or with the loopback address or that of the agent of ECS or "
        "EKS");
  const Result<std::string> token = source.container_token_file.empty()
                                        ? Result<std::string>{source.container_token}
                                        : read_role_token(source.container_token_file);
  if (!token) return token.error();
  if (!fits_in_header(*token)) return role_error("its token contains a special character");
  if (!token->empty()) call.headers["authorization"] = *token;
  return role_grant_in(ask_role_source(send, call, *token));
}

/// Version 2 of the metadata service, which every instance has.
Result<RoleGrant> ask_instance(const S3RoleSource& source, const S3Role::Send& send) {
  if (const Status valid = check_s3_endpoint(source.instance_url); !valid)
    return role_error("AWS_EC2_METADATA_SERVICE_ENDPOINT: " + valid.error().message);
  const std::string root =
      source.instance_url.substr(0, source.instance_url.find_last_not_of('/') + 1) + "/latest/";
  const Result<std::string> token =
      ask_role_source(send,
                      {.method = "PUT",
                       .url = root + "api/token",
                       .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}},
                       .is_local = true},
                      {});
  if (!token) return token.error();
  if (!fits_in_header(*token)) return role_error("its token contains a special character");
  S3Call call{.url = root + "meta-data/iam/security-credentials/",
              .headers = {{"x-aws-ec2-metadata-token", *token}},
              .is_local = true};
  const Result<std::string> roles = ask_role_source(send, call, *token);
  if (!roles) return Error{roles.error().code, "it names no role: " + roles.error().message};
  call.url += without_outer_spaces(roles->substr(0, roles->find('\n')));
  return role_grant_in(ask_role_source(send, call, *token));
}

Result<RoleGrant> ask_for_role(const S3RoleSource& source, const S3Role::Send& send,
                               const std::string& region) {
  const auto checked = [](const char* name, Result<RoleGrant> grant) -> Result<RoleGrant> {
    if (!grant)
      return Error{grant.error().code,
                   fmt::format("no credentials from {}: {}", name, grant.error().message)};
    const auto valid =
        checked_credentials(grant->credentials, fmt::format("the reply of {}", name));
    return valid ? std::move(grant) : valid.error();
  };
  if (!source.identity_file.empty())
    return checked("the service for web identities", ask_for_web_identity(source, send, region));
  if (!source.container_url.empty())
    return checked("the container's endpoint", ask_container(source, send));
  return checked("the instance's metadata service", ask_instance(source, send));
}

}  // namespace

S3RoleSource S3RoleSource::from_environment(bool instance_role) {
  S3RoleSource source{
      .identity_file = first_variable({"AWS_WEB_IDENTITY_TOKEN_FILE"}),
      .role = first_variable({"AWS_ROLE_ARN"}),
      .session_name = first_variable({"AWS_ROLE_SESSION_NAME"}),
      .sts_url = first_variable({"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"}),
      .container_url = first_variable({"AWS_CONTAINER_CREDENTIALS_FULL_URI"}),
      .container_token = first_variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN"}),
      .container_token_file = first_variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"})};
  if (source.session_name.empty()) source.session_name = "parley";
  if (const std::string path = first_variable({"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"});
      !path.empty())
    source.container_url = "http://169.254.170.2" + path;
  if (!instance_role) return source;
  source.instance_url = first_variable({"AWS_EC2_METADATA_SERVICE_ENDPOINT"});
  if (source.instance_url.empty()) source.instance_url = "http://169.254.169.254";
  return source;
}

Result<S3Credentials> S3Role::credentials(const Send& send, const std::string& region,
                                          std::int64_t now_seconds) {
  PARLEY_ASSERT(is_set());
  if (now_seconds >= asked_at_ && now_seconds < renews_at_) return credentials_;
  const Result<RoleGrant> grant = ask_for_role(source_, send, region);
  if (grant) {
    credentials_ = grant->credentials;
    expires_at_ = role_expiry_in(grant->expiration).value_or(now_seconds + role_lifetime_seconds);
  } else if (now_seconds >= expires_at_) {
    return grant.error();
  }
  asked_at_ = now_seconds;
  renews_at_ = now_seconds + std::max((expires_at_ - now_seconds) / 2, role_pause_seconds_min);
  return credentials_;
}

void S3Role::renew_soon() {
  renews_at_ = std::min(renews_at_, asked_at_ + role_refusal_pause_seconds);
}

Status check_s3_credentials(const BackupSettings& settings) {
  const Result<S3Credentials> found =
      S3CredentialSource::from_environment(settings.credentials_file).read();
  if (found || (are_credentials_unset(found) &&
                S3RoleSource::from_environment(settings.instance_role).is_set()))
    return {};
  return found.error();
}

}  // namespace parley
