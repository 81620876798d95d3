// SPDX-License-Identifier: Apache-2.0
//
// The frontend `etcd`, which serves etcd's API as gRPC and as JSON from the object `mvcc`.
// README.md explains its parts.
#pragma once

#include "core/api/frontend.h"
#include "plugins/kit/frontend/example_client.h"

namespace parley::etcd {

/// Its example client uses the JSON form.
class Factory final : public FrontendFactory, public kit::ExampleClient {
 public:
  std::string object_type() const override { return "mvcc"; }
  std::vector<std::string> tls_protocols() const override { return {"h2", "http/1.1"}; }
  std::unique_ptr<Frontend> create(FrontendHost& host, const Config& config) const override;

  std::string write_request(std::string_view key, std::string_view value) const override;
  std::string read_request(std::string_view key) const override;
  std::optional<Reply> parse_reply(std::string_view received) const override;
};

}  // namespace parley::etcd
