// SPDX-License-Identifier: Apache-2.0
#include "apps/host/s3/bucket_files.h"

#include "apps/host/s3/bucket_upload.h"
#include "apps/host/storage/local_files.h"

namespace parley {

BucketFiles::BucketFiles(const BackupSettings& settings, S3Retries retries)
    : address_(settings.directory),
      client_(std::make_shared<S3Client>(
          S3Location::find(address_, settings.endpoint, settings.region), settings, retries)) {}

std::string BucketFiles::key_of(const std::string& path) {
  const std::size_t slash = path.find('/', s3_scheme.size());
  return slash == std::string::npos ? "" : path.substr(slash + 1);
}

Result<std::vector<std::string>> BucketFiles::list(const std::string& path) {
  const std::string key = key_of(path);
  return reader_.list(key.empty() ? key : key + '/');
}

Status BucketFiles::replace(const std::string& path, ByteView content) {
  reader_.reset();
  return status_of_reply(client_->send({.method = "PUT", .key = key_of(path), .body = content}));
}

std::unique_ptr<FileOutput> BucketFiles::create(const std::string& path) {
  reader_.reset();
  return make_bucket_upload(client_, key_of(path));
}

Status BucketFiles::rename(const std::string& /*from*/, const std::string& /*to*/) {
  return Error{ErrorCode::Io, "a bucket cannot rename an object"};
}

Status BucketFiles::remove(const std::string& path) {
  const std::string key = key_of(path);
  if (!key.ends_with(unfinished_key_ending)) return remove_all(std::array{FilePath{*this, path}});
  return discard_unfinished_uploads(*client_,
                                    key.substr(0, key.size() - unfinished_key_ending.size()));
}

Status BucketFiles::remove_all(std::span<const FilePath> files) {
  while (!files.empty()) {
    std::vector<S3Request> requests;
    for (const FilePath& file : files.first(std::min(files.size(), S3Client::parallel_max)))
      requests.push_back({.method = "DELETE", .key = key_of(file.string())});
    files = files.subspan(requests.size());
    for (const S3Reply& reply : client_->send_all(requests)) {
      if (!reply.ok() && reply.code != "NoSuchKey") return status_of_reply(reply);
      // While versioning is suspended, a marker without a version replaces the object.
      if (reply.header("x-amz-delete-marker") == "true" &&
          reply.header("x-amz-version-id") != "null")
        keeps_deleted_files_ = true;
    }
  }
  return {};
}

std::optional<FileSystem::Space> BucketFiles::shared_space(const std::string& /*path*/,
                                                           const std::string& /*other*/) {
  return std::nullopt;
}

std::unique_ptr<FileChecksum> BucketFiles::make_checksum() {
  return local_file({}).system().make_checksum();
}

/// A bucket holds no records of a node, so the process knows nothing about their content.
void BucketFiles::with_known_content(const std::string& /*path*/, const KnownContentUser& work) {
  std::optional<std::string> unknown;
  work(unknown);
}

}  // namespace parley
