// SPDX-License-Identifier: Apache-2.0
#include "apps/host/s3/s3_address.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/host/s3/s3_credentials.h"

namespace parley {
namespace {

constexpr std::string_view bucket_placeholder = "{bucket}";
/// A key has at most 1,024 bytes, and the names of the object, node, series and file follow.
constexpr std::size_t s3_prefix_size_max = 700;

Error bad_s3_setting(std::string message) {
  return {ErrorCode::Configuration, std::move(message)};
}

bool has_only_alphanumerics_and(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [&](char each) {
    return (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') ||
           (each >= '0' && each <= '9') || others.contains(each);
  });
}

std::string percent_encoded(std::string_view text, std::string_view kept) {
  std::string encoded;
  for (const char each : text) {
    if (has_only_alphanumerics_and({&each, 1}, kept)) {
      encoded += each;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(each));
    }
  }
  return encoded;
}

std::string_view without_final_slashes(std::string_view text) {
  return text.substr(0, text.find_last_not_of('/') + 1);
}

std::string_view bucket_of_address(std::string_view address) {
  address.remove_prefix(s3_scheme.size());
  return address.substr(0, address.find('/'));
}

}  // namespace

Result<std::string> normalize_s3_address(std::string_view text) {
  PARLEY_ASSERT(text.starts_with(s3_scheme));
  const std::string_view bucket = bucket_of_address(text);
  if (bucket.size() < 3 || !has_only_alphanumerics_and(bucket, "-._")) {
    return bad_s3_setting(
        "expected s3://BUCKET/PREFIX, where BUCKET has at least three letters, digits, dots or "
        "hyphens. The server belongs in `endpoint`, and the credentials in the AWS_* variables");
  }
  const std::string address{without_final_slashes(text)};
  const std::string prefix = address.substr(s3_scheme.size() + bucket.size()) + '/';
  const bool has_control = std::ranges::any_of(
      prefix, [](char each) { return static_cast<unsigned char>(each) < ' ' || each == '\x7f'; });
  const auto has = [&](const char* part) { return prefix.contains(part); };
  if (has_control || has("//") || has("/./") || has("/../") || prefix.size() > s3_prefix_size_max) {
    return bad_s3_setting(fmt::format(
        "expected a prefix of at most {} bytes without control characters, '//', '.' or '..'",
        s3_prefix_size_max));
  }
  return address;
}

Status check_s3_endpoint(std::string_view text) {
  std::string server{without_final_slashes(text)};
  const bool has_scheme = server.starts_with("https://") || server.starts_with("http://");
  if (has_scheme) server.erase(0, server.find('/') + 2);
  if (server.starts_with(std::string{bucket_placeholder} + '.'))
    server.erase(0, bucket_placeholder.size() + 1);
  const std::size_t path = std::min(server.find('/'), server.size());
  if (has_scheme && path > 0 && has_only_alphanumerics_and(server.substr(0, path), "-._:[]") &&
      has_only_alphanumerics_and(server.substr(path), "-._/"))
    return {};
  return bad_s3_setting(
      "expected a URL such as https://s3.example.com:9000 or https://{bucket}.s3.example.com, "
      "without credentials or a query");
}

Status check_s3_region(std::string_view text) {
  if (!text.empty() && text.size() < 64 && has_only_alphanumerics_and(text, "-_")) return {};
  return bad_s3_setting("expected the name of a region, such as eu-west-1");
}

std::string amazon_domain_of(const std::string& region) {
  return region + (region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
}

std::string s3_query_of(const std::map<std::string, std::string>& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += (text.empty() ? "" : "&") + name + '=' + percent_encoded(value, "-._~");
  return text;
}

Result<S3Location> S3Location::find(std::string_view address, std::string endpoint,
                                    std::string region) {
  if (const Result<std::string> valid = normalize_s3_address(address); !valid) return valid.error();
  if (endpoint.empty()) endpoint = first_variable({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  if (region.empty()) region = first_variable({"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (region.empty()) region = "us-east-1";
  if (const Status valid = check_s3_endpoint(endpoint); !endpoint.empty() && !valid)
    return bad_s3_setting("the endpoint, or AWS_ENDPOINT_URL: " + valid.error().message);
  if (const Status valid = check_s3_region(region); !valid)
    return bad_s3_setting("the region, or AWS_REGION: " + valid.error().message);
  return S3Location{std::string{bucket_of_address(address)},
                    std::string{without_final_slashes(endpoint)}, std::move(region)};
}

std::string S3Location::bucket_url() const {
  std::string url = endpoint;
  if (url.empty()) {
    // Amazon's certificates cover one label, and old buckets have names that DNS does not allow.
    const bool is_label =
        bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
    url = fmt::format("https://{}s3.{}", is_label ? "{bucket}." : "", amazon_domain_of(region));
  }
  const std::size_t at = url.find(bucket_placeholder);
  if (at == std::string::npos) return url + '/' + bucket;
  return url.replace(at, bucket_placeholder.size(), bucket);
}

std::string S3Location::url_of(std::string_view key,
                               const std::map<std::string, std::string>& query) const {
  return bucket_url() + '/' + percent_encoded(key, "-._~/") + (query.empty() ? "" : "?") +
         s3_query_of(query);
}

}  // namespace parley
