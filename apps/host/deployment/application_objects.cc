// SPDX-License-Identifier: Apache-2.0
#include "apps/host/deployment/application_objects.h"

#include <utility>

#include "core/api/toolchain.h"
#include "parley_api_digest.h"

namespace parley {
namespace {

class StandInObject final : public Object {
 public:
  Bytes apply(ByteView /*method*/) override {
    PARLEY_ASSERT(false && "only the application can apply its methods");
    return {};
  }
  void snapshot(Bytes& /*out*/) const override {}
  bool restore(ByteView /*snapshot*/) override { return false; }
  std::unique_ptr<Object> clone() const override { return std::make_unique<StandInObject>(); }
  std::optional<Bytes> parse_method(std::string_view /*words*/) const override { return {}; }
  std::string describe(ByteView /*result*/) const override { return {}; }
};

class ApplicationFactory final : public ObjectFactory {
 public:
  explicit ApplicationFactory(ApplicationObjects objects) : objects_(std::move(objects)) {}

  std::unique_ptr<Object> create(const Config& config) const override {
    return objects_.at(config.text("object"))->clone();
  }
  LogCompatibility log_compatibility(const Config& config) const override {
    const auto* const versioned =
        dynamic_cast<const ObjectWithCodeVersion*>(objects_.at(config.text("object")).get());
    return {versioned == nullptr ? "" : versioned->code_version(), "object"};
  }

 private:
  ApplicationObjects objects_;
};

constexpr parley_plugin application_descriptor{
    .magic = parley_plugin_magic,
    .abi_major = parley_abi_major,
    .abi_minor = parley_abi_minor,
    .struct_size = sizeof(parley_plugin),
    .kind = PARLEY_KIND_OBJECT,
    .name = application_type,
    .version = "application",
    .maturity = PARLEY_MATURITY_EXPERIMENTAL,
    .fault_model = PARLEY_FAULT_MODEL_ANY,
    .api_digest = parley_api_digest_of(PARLEY_KIND_OBJECT),
    .toolchain = PARLEY_TOOLCHAIN,
    .guarantees = application_guarantees,
    .summary = "A class of the program that runs the node."};

}  // namespace

ApplicationObjects name_application_objects(Deployment& deployment) {
  ApplicationObjects stand_ins;
  for (ObjectEntry& entry : deployment.objects) {
    if (entry.object.name != application_type) continue;
    std::map<std::string, ConfigValue, std::less<>> values;
    values.emplace("object", entry.name);
    entry.object.config = Config{std::move(values)};
    stand_ins.emplace(entry.name, std::make_shared<StandInObject>());
  }
  return stand_ins;
}

Status check_supplied(const ApplicationObjects& wanted, const ApplicationObjects& supplied) {
  std::string problems;
  for (const auto& [name, object] : wanted) {
    if (supplied.contains(name)) continue;
    problems.append("[[object]] ").append(name).append(": its type is \"application\", so ");
    problems.append("expected a class for it in Options::objects, found none\n");
  }
  for (const auto& [name, object] : supplied) {
    if (wanted.contains(name)) continue;
    problems.append("Options::objects: expected the name of an [[object]] with type = ");
    problems.append("\"application\", found '").append(name).append("'\n");
  }
  if (problems.empty()) return {};
  problems.pop_back();
  return Error{ErrorCode::Configuration, problems};
}

Plugin application_plugin(ApplicationObjects objects) {
  const std::shared_ptr<ObjectFactory> factory =
      std::make_shared<ApplicationFactory>(std::move(objects));
  return {&application_descriptor, factory};
}

}  // namespace parley
