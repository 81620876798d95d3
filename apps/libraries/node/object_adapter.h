// SPDX-License-Identifier: Apache-2.0
//
// An application's class as a Parley object. Clones share the application's object until one of
// them applies a method, so a clone costs no copy unless it is used.
//
//   method   the number of words, then each word with its length; the name comes first
//   result   0 and the result, or 1 and the reason for a refusal
#pragma once

#include <cstdint>
#include <memory>

#include "apps/host/deployment/application_objects.h"
#include "apps/libraries/parley/object.h"
#include "core/api/object.h"

namespace parley::node {

class ObjectAdapter final : public Object, public ObjectWithCodeVersion {
 public:
  explicit ObjectAdapter(std::shared_ptr<const AnyObject> initial);

  Bytes apply(ByteView method) override;
  void snapshot(Bytes& out) const override;
  bool restore(ByteView snapshot) override;
  std::unique_ptr<Object> clone() const override;
  bool reads_only(ByteView method) const override;
  std::optional<Bytes> partition(ByteView method) const override;

  std::optional<Bytes> parse_method(std::string_view words) const override;
  std::string describe(ByteView result) const override;
  std::string describe_snapshot(ByteView snapshot) const override;
  std::optional<ParsedCall> parse_client_call(std::span<const std::string_view> arguments,
                                              std::string_view caller) const override;
  std::optional<std::string> value_for_client(ByteView result) const override;
  std::optional<std::string> refusal_for_client(ByteView result) const override;
  std::string code_version() const override;

  /// It never changes, and any thread may read it.
  std::shared_ptr<const AnyObject> state() const { return state_ != nullptr ? state_ : initial_; }
  /// Differs between any two states that may differ.
  std::uint64_t version() const { return version_; }

 private:
  AnyObject& own_state();

  std::shared_ptr<const AnyObject> initial_;
  std::shared_ptr<AnyObject> state_;  ///< Null: still the initial state.
  std::uint64_t version_ = 0;
};

}  // namespace parley::node
