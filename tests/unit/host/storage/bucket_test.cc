// SPDX-License-Identifier: Apache-2.0
//
// The parts of the S3 client that send nothing. tests/compatibility/buckets.py has a real server.
#include <gmock/gmock.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "apps/host/s3/s3_reply_check.h"
#include "apps/host/s3/s3_role.h"
#include "apps/host/s3/s3_signature.h"

namespace parley::bucket_test {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(S3AddressTest, AMalformedSettingIsRefusedWithoutRepeatingIt) {
  EXPECT_EQ(*normalize_s3_address("s3://logs/a b/é//"), "s3://logs/a b/é");
  EXPECT_EQ(*normalize_s3_address("s3://logs/"), "s3://logs");
  for (const char* text : {"s3://", "s3:///hush", "s3://me:hush@logs/a", "s3://hush:9000/a",
                           "s3://logs//hush", "s3://logs/hush/..", "s3://logs/hush\n"}) {
    const Result<std::string> address = normalize_s3_address(text);
    ASSERT_FALSE(address) << text;
    EXPECT_THAT(address.error().message, Not(HasSubstr("hush")));
  }
  for (const char* text : {"http://[::1]:9000/", "https://{bucket}.a.example", "https://a/storage"})
    EXPECT_TRUE(check_s3_endpoint(text)) << text;
  for (const char* text :
       {"", "a:9000", "https://", "file:///a", "https://me:hush@a", "http://a?b"})
    EXPECT_FALSE(check_s3_endpoint(text)) << text;
  for (const char* text : {"", "a.example/", "eu:west"})
    EXPECT_FALSE(check_s3_region(text)) << text;
}

TEST(S3AddressTest, TheBucketIsInTheHostOnlyWhereACertificateCanCoverIt) {
  const std::pair<S3Location, const char*> cases[] = {
      {{"logs", "", "eu-west-1"}, "https://logs.s3.eu-west-1.amazonaws.com"},
      {{"a.logs", "", "eu-west-1"}, "https://s3.eu-west-1.amazonaws.com/a.logs"},
      {{"logs", "", "cn-north-1"}, "https://logs.s3.cn-north-1.amazonaws.com.cn"},
      {{"logs", "http://a.example:9000", "r"}, "http://a.example:9000/logs"},
      {{"logs", "https://{bucket}.a.example", "r"}, "https://logs.a.example"}};
  for (const auto& [location, url] : cases) {
    EXPECT_EQ(location.url_of("a b/é+", {{"uploads", ""}, {"prefix", "a/="}}),
              std::string{url} + "/a%20b/%C3%A9%2B?prefix=a%2F%3D&uploads=");
  }
}

// The examples of "Signature Calculations for the Authorization Header" in Amazon's S3 reference.
TEST(S3SignatureTest, ThePublishedExamplesHaveTheirSignatures) {
  struct Case {
    S3Request request;
    std::map<std::string, std::string> headers;
    std::string signature;
  };
  const Case cases[] = {
      {{.key = "test.txt"},
       {{"range", "bytes=0-9"}},
       "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"},
      {{.method = "PUT", .key = "test$file.text", .body = view_of("Welcome to Amazon S3.")},
       {{"date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
       "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"},
      {{.query = {{"lifecycle", ""}}},
       {},
       "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"},
      {{.query = {{"prefix", "J"}, {"max-keys", "2"}}},
       {},
       "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"}};
  const S3Credentials keys{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  for (const char* endpoint :
       {"https://{bucket}.s3.amazonaws.com", "https://{bucket}.s3.amazonaws.com:443"}) {
    for (const Case& each : cases) {
      S3Call call = s3_call_of(each.request, {"examplebucket", endpoint});
      call.headers = each.headers;
      sign_s3_call(call, keys, "us-east-1", 1'369'353'600);
      EXPECT_THAT(call.headers["authorization"],
                  AllOf(HasSubstr(keys.access_key + "/20130524/us-east-1/s3/aws4_request, "),
                        EndsWith(", Signature=" + each.signature)));
    }
  }
}

TEST(S3CredentialsTest, VariablesPrecedeTheProfileAndAreNeverMixedWithIt) {
  const std::string file = ::testing::TempDir() + "bucket_test." + std::to_string(::getpid());
  std::ofstream{file} << "[default]\naws_access_key_id=first\n[ backup ] ; mine\r\n"
                         "# aws_session_token = old\nAWS_ACCESS_KEY_ID = second\r\n"
                         "aws_secret_access_key = hush=\n[last]\naws_session_token = other\n";
  const auto found = [&](const S3Credentials& variables, const char* profile) {
    const Result<S3Credentials> read = S3CredentialSource{variables, file, profile}.read();
    return read ? read->access_key + '|' + read->secret_key + '|' + read->session_token
                : read.error().message;
  };
  EXPECT_EQ(found({}, "backup"), "second|hush=|");
  EXPECT_EQ(found({"a", "b", "c"}, "backup"), "a|b|c");
  EXPECT_EQ((S3CredentialSource{{}, file + ".absent", "backup", file}.read()->access_key),
            "second");
  EXPECT_EQ((S3CredentialSource{{}, file, "backup", "/dev/null"}.read()->access_key), "second");
  EXPECT_THAT(found({"a"}, "backup"), HasSubstr("no secret key"));
  EXPECT_THAT(found({"a", "b", "c\r\nd"}, "backup"), HasSubstr("special character"));
  EXPECT_THAT(found({}, "default"), HasSubstr("no secret key"));
  EXPECT_THAT(found({}, "none"), HasSubstr("[none]"));
  std::filesystem::resize_file(file, std::size_t{1} << 21);
  EXPECT_THAT(found({}, "backup"), HasSubstr("at most 1 MiB"));
  std::filesystem::remove(file);
  ASSERT_EQ(::mkfifo(file.c_str(), 0600), 0);
  EXPECT_THAT(found({}, "backup"), HasSubstr("expected a regular file"));
  std::filesystem::remove(file);
  EXPECT_THAT(found({}, "backup"), HasSubstr("cannot be read"));
}

// Goal: these tests open no socket. `send` only records what would be sent.
TEST(S3RoleTest, AContainersTokenLeavesTheMachineOnlyWithTls) {
  const std::pair<const char*, const char*> cases[] = {{"http://127.0.0.1:81/a", "local"},
                                                       {"http://[::1]/a", "local"},
                                                       {"http://localhost:81", "local"},
                                                       {"https://a.example/a", "remote"},
                                                       {"http://a.example/a", "refused"},
                                                       {"http://127.0.0.1.a.example/", "refused"},
                                                       {"http://127.0.0.1:1@a.example/", "refused"},
                                                       {"file:///a", "refused"}};
  for (const auto& [url, expected] : cases) {
    std::string found = "refused";
    const auto send = [&](const S3Call& call) {
      found = call.is_local ? "local" : "remote";
      return S3Reply{403, {}, "<Error><Code>Denied</Code><Message>hush</Message></Error>"};
    };
    S3Role role{{.container_url = url, .container_token = "hush"}};
    EXPECT_THAT(role.credentials(send, "r", 1).error().message, Not(HasSubstr("hush")));
    EXPECT_EQ(found, expected) << url;
  }
}

TEST(S3RoleTest, CredentialsAreRenewedEarlyAndServeUntilTheyExpire) {
  const auto grant = [](const std::string& key, const std::string& minute) {
    return S3Reply{200,
                   {},
                   R"({"SecretAccessKey": "hush", "AccessKeyId": ")" + key +
                       R"(", "Expiration": "1970-01-01T00:)" + minute + R"(:00Z"})"};
  };
  const std::tuple<std::int64_t, S3Reply, const char*> steps[] = {
      {0, {200, {}, "[\"hush"}, "found no access key"},
      {0, grant("first", "10"), "first"},
      {299, grant("early", "20"), "first"},
      {300, {500}, "first"},
      {450, grant("second", "20"), "second"},
      {1'199, {500}, "second"},
      {1'200, {500, {}, "hush"}, "container's endpoint: HTTP 500"}};
  S3Role role{{.container_url = "http://127.0.0.1/"}};
  for (const auto& step : steps) {
    const auto send = [&](const S3Call& /*call*/) { return std::get<1>(step); };
    const Result<S3Credentials> found = role.credentials(send, "r", std::get<0>(step));
    EXPECT_THAT(found ? found->access_key : found.error().message, EndsWith(std::get<2>(step)));
  }
}

TEST(S3ReplyTest, OnlyTheExpectedResultIsAnAcknowledgement) {
  const S3Request put{.method = "PUT"};
  const S3Request post{.method = "POST", .result = "Done"};
  const S3Request get{.offset = 2, .size = 3};
  const auto failed = [](long status, const std::string& code) {
    return S3Reply{status, {{"etag", "1"}}, " \n<Error><Code>" + code + "</Code></Error>"};
  };
  const auto range = [](const char* header, const char* body) {
    return S3Reply{206, {{"etag", "1"}, {"content-range", header}}, body};
  };
  const std::tuple<S3Request, S3Reply, std::string> cases[] = {
      {put, {200, {{"etag", "1"}}}, "ok"},
      {put, {200}, "again"},
      {put, failed(200, "InternalError"), "again"},
      {put, failed(503, "SlowDown"), "again"},
      {put, failed(400, "RequestTimeout"), "again"},
      {put, failed(403, "AccessDenied"), "refused"},
      {put, failed(301, "PermanentRedirect"), "refused"},
      {post, {200, {}, "\n\n<?xml version='1.0'?><Done/>"}, "ok"},
      {post, {200, {}, "\n\n"}, "again"},
      {post, {200, {}, "<Done><Key>a"}, "again"},
      {post, failed(200, "InternalError"), "again"},
      {get, range("bytes 2-4/9", "abc"), "ok"},
      {get, range("bytes 2-3/4", "ab"), "ok"},
      {get, range("bytes 2-3/9", "ab"), "again"},
      {get, range("bytes 0-2/9", "abc"), "again"},
      {get, {200, {{"etag", "1"}}, "abc"}, "again"}};
  for (int row = 0; auto [request, reply, expected] : cases) {
    check_s3_reply(request, reply, 0);
    const char* const failure = is_transient(reply) ? "again" : "refused";
    EXPECT_EQ(reply.ok() ? "ok" : failure, expected) << "row " << row++;
  }
}

TEST(S3ReplyTest, ARedirectCanChangeOnlyTheRegion) {
  EXPECT_EQ(region_named_by({301, {{"x-amz-bucket-region", "eu-west-1"}}}), "eu-west-1");
  EXPECT_EQ(region_named_by({301, {{"x-amz-bucket-region", "a.example/"}}}), "");
}

TEST(S3ReplyTest, EncodedKeysAreDecodedAndNoTruncatedListingIsAccepted) {
  const std::string xml =
      "<List><Contents><Key>a+b%2B%C3%A9%4</Key></Contents><Token>a+%2B</Token>"
      "<EncodingType>url</EncodingType></List>";
  S3Document document = S3Document::parse(xml);
  EXPECT_EQ(document.records["Contents"].at(0)["Key"], "a b+é%4");
  EXPECT_EQ(document.fields["Token"], "a+%2B");
  for (std::size_t size = 0; size < xml.size(); ++size)
    EXPECT_EQ(S3Document::parse(xml.substr(0, size)).root, "") << size;
}

}  // namespace parley::bucket_test
