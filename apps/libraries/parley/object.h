// SPDX-License-Identifier: Apache-2.0
//
// An application's own class as a replicated object of parley::node. The class needs no base:
//
//   std::string apply(const Method&);       runs a method and returns its result, or an Answer
//   std::string snapshot() const;           the whole state; equal states give equal bytes
//   bool restore(std::string_view);         replaces the state; false if the bytes are malformed
//   a copy constructor
//   bool reads_only(const Method&) const;   optional: the method never changes any state
//   std::string log_version() const;        optional: differs whenever the meaning of methods does
//
// Backends copy the object and apply methods that may never be committed, and they apply methods
// again after a restart. So `apply` must be deterministic, and change nothing but its own copy.
#pragma once

#include <concepts>
#include <memory>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>
#include <vector>

#include "reply.h"

namespace parley::node {

/// `PARLEY.CALL counter add 5` has the name "add" and the arguments {"5"}.
struct Method {
  std::string name{};
  std::vector<std::string> arguments{};
};

/// What `apply` returns: a result, or a refusal. A std::exception that leaves `apply` is a refusal
/// too. Neither undoes what `apply` has changed.
struct Answer {
  Answer(std::string result) : text(std::move(result)) {}  // NOLINT: `apply` returns strings.
  Answer(const char* result) : text(result) {}             // NOLINT

  std::string text;
  bool refused = false;
};

/// The caller gets CallStatus::Refused with this reason.
inline Answer refuse(std::string reason) {
  Answer answer{std::move(reason)};
  answer.refused = true;
  return answer;
}

template <class T>
concept Replicable = requires(T object, const T constant, const Method method,
                              std::string_view bytes) {
  { object.apply(method) } -> std::convertible_to<Answer>;
  { constant.snapshot() } -> std::convertible_to<std::string>;
  { object.restore(bytes) } -> std::convertible_to<bool>;
  requires std::copy_constructible<T>;  // Last, or it would recurse for InitialState itself.
};

/// AnyObject::get returns this for an initial state whose class has `log_version`. A further
/// virtual function would break programs that were built with an earlier release.
struct PARLEY_PUBLIC LogVersion {
  std::string text{};
};

/// The interface through which the library uses any Replicable class.
class PARLEY_PUBLIC AnyObject {
 public:
  virtual ~AnyObject() = default;
  virtual Answer apply(const Method& method) = 0;
  virtual std::string snapshot() const = 0;
  virtual bool restore(std::string_view bytes) = 0;
  virtual bool reads_only(const Method& method) const = 0;
  virtual std::shared_ptr<AnyObject> copy() const = 0;
  /// The application's object, or null if it has another type.
  virtual const void* get(const std::type_info& type) const = 0;
};

template <Replicable T>
class ObjectOf final : public AnyObject {
 public:
  explicit ObjectOf(T object) : object_(std::move(object)) {
    if constexpr (requires {
                    { object_.log_version() } -> std::convertible_to<std::string>;
                  }) {
      version_.text = object_.log_version();
    }
  }

  Answer apply(const Method& method) override { return object_.apply(method); }
  std::string snapshot() const override { return object_.snapshot(); }
  bool restore(std::string_view bytes) override { return object_.restore(bytes); }
  bool reads_only([[maybe_unused]] const Method& method) const override {
    if constexpr (requires { std::declval<T&>().reads_only(method); }) {
      return object_.reads_only(method);  // It must be a const member function.
    }
    return false;
  }
  std::shared_ptr<AnyObject> copy() const override { return std::make_shared<ObjectOf>(object_); }
  const void* get(const std::type_info& type) const override {
    if (type == typeid(LogVersion)) return &version_;
    return type == typeid(T) ? &object_ : nullptr;
  }

 private:
  T object_;
  LogVersion version_;
};

/// The state of an object before its first method. It must be the same on every node.
struct InitialState {
  template <Replicable T>
  InitialState(T initial)  // NOLINT: options name the application's object directly.
      : object(std::make_shared<ObjectOf<T>>(std::move(initial))) {}

  std::shared_ptr<const AnyObject> object;
};

}  // namespace parley::node
