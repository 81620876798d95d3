// SPDX-License-Identifier: Apache-2.0
//
// What people call and are told, in the words of histories: methods and results of
// the object types that come with Parley, as the objects themselves write them.
// So that whoever calls an object in words can have what it was told judged.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "apps/lab/history/event.h"
#include "apps/lab/history/model.h"

namespace parley::history {

struct Dialect {
  std::string_view type;  ///< Of the object.
  Model model;            ///< That judges it.
  /// Methods that are worth calling at the same time; "{n}" is another for each call.
  std::span<const std::string_view> methods;
  /// The method as an operation: f, key and value. nullopt: the model has none for it.
  std::optional<Event> (*asked)(std::string_view method);
  /// What an operation was answered, as the object describes it. nullopt: nothing.
  std::optional<Value> (*told)(const Event& asked, std::string_view described);
  /// Empty for the type's default. The variants of `kv` need the latest cluster version.
  std::string_view variant{};
  /// Whether a result says that the cluster version does not have the method yet.
  bool (*is_too_early)(std::string_view described) = nullptr;
};

/// Null: histories know nothing of the type.
const Dialect* dialect_of(std::string_view object_type, std::string_view variant = {});

}  // namespace parley::history
