// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/plugin_build.h"

#include <algorithm>
#include "apps/assembly/plugin_uses.h"
#include "apps/control/code/object_code.h"

namespace parley {
namespace {

class AlteredObject final : public Object {
 public:
  AlteredObject(std::unique_ptr<Object> inner, std::vector<Bytes> spared)
      : inner_(std::move(inner)), spared_(std::move(spared)) {}

  Bytes apply(ByteView method) override {
    const auto is_it = [&](const Bytes& each) { return equal(each, method); };
    const bool counts = fingerprint(method) % 2 == 0 || std::ranges::any_of(spared_, is_it);
    return counts ? inner_->apply(method) : inner_->clone()->apply(method);
  }
  void snapshot(Bytes& out) const override { inner_->snapshot(out); }
  bool restore(ByteView snapshot) override { return inner_->restore(snapshot); }
  std::unique_ptr<Object> clone() const override {
    return std::make_unique<AlteredObject>(inner_->clone(), spared_);
  }
  bool reads_only(ByteView method) const override { return inner_->reads_only(method); }
  std::optional<Bytes> partition(ByteView method) const override {
    return inner_->partition(method);
  }
  std::optional<Bytes> parse_method(std::string_view words) const override {
    return inner_->parse_method(words);
  }
  std::string describe(ByteView result) const override { return inner_->describe(result); }
  std::vector<std::string> examples() const override { return inner_->examples(); }

 private:
  std::unique_ptr<Object> inner_;
  std::vector<Bytes> spared_;
};

class AlteredFactory final : public ObjectFactory {
 public:
  AlteredFactory(const Plugin& original, bool spares_examples)
      : inner_(std::static_pointer_cast<const ObjectFactory>(original.factory)),
        spares_examples_(spares_examples) {}

  std::unique_ptr<Object> create(const Config& config) const override {
    std::unique_ptr<Object> object = inner_->create(config);
    std::vector<Bytes> spared = spares_examples_ ? example_methods(*object) : std::vector<Bytes>{};
    return std::make_unique<AlteredObject>(std::move(object), std::move(spared));
  }
  std::string_view ado_source() const override { return inner_->ado_source(); }
  LogCompatibility log_compatibility(const Config& config) const override {
    return inner_->log_compatibility(config);
  }

 private:
  std::shared_ptr<const ObjectFactory> inner_;
  bool spares_examples_;
};

Plugin rebuilt(const Plugin& original, PluginBuild build) {
  struct Owner {
    parley_plugin descriptor;
    std::string version;
    std::shared_ptr<void> factory;
  };
  const auto owner = std::make_shared<Owner>(
      Owner{*original.descriptor, revision::PluginPin::parse(revision::pin_of(original)).version,
            original.factory});
  // A backend needs a new version for an object that cannot be handed over.
  const int versions = build.upgrades / (original.descriptor->kind == PARLEY_KIND_BACKEND ? 1 : 2);
  if (versions > 0) owner->version += '.' + std::to_string(versions);
  owner->descriptor.version = owner->version.c_str();
  if (build.is_altered && original.descriptor->kind == PARLEY_KIND_OBJECT)
    owner->factory = std::shared_ptr<ObjectFactory>{
        std::make_shared<AlteredFactory>(original, build.spares_examples)};
  return {&owner->descriptor,
          {owner, owner->factory.get()},
          original.file,
          "sha256:" + build.name() + " simulated"};
}

/// Null unless the plugin is the user's.
const Plugin* users_plugin(const UsedPlugin& used, const Catalogue& catalogue) {
  const Plugin* const plugin = catalogue.find(used.kind, used.use->name);
  if (used.kind == PARLEY_KIND_OBJECT)
    return has_users_plugin(*used.object, catalogue) ? plugin : nullptr;
  return plugin != nullptr && !plugin->build.empty() ? plugin : nullptr;
}

}  // namespace

bool has_users_plugin(const ObjectEntry& object, const Catalogue& catalogue) {
  const PluginUse& use = object.object;
  const Plugin* const plugin = catalogue.find(PARLEY_KIND_OBJECT, use.name);
  return plugin != nullptr && !plugin->file.empty() &&
         catalogue.object(use.name)->log_compatibility(use.config).version != every_parley_release;
}

bool has_users_plugins(const Deployment& deployment, const Catalogue& catalogue) {
  return std::ranges::any_of(used_plugins(deployment), [&](const UsedPlugin& each) {
    return users_plugin(each, catalogue) != nullptr;
  });
}

void use_build(revision::Contents& contents, PluginBuild build) {
  const auto catalogue = std::make_shared<Catalogue>();
  contents.plugins.clear();
  for (const UsedPlugin& each : used_plugins(contents.deployment)) {
    const Plugin* const original = users_plugin(each, *contents.catalogue);
    if (original == nullptr) continue;
    const Plugin plugin = rebuilt(*original, build);
    contents.plugins[plugin_key(each.kind, each.use->name)] = revision::pin_of(plugin);
    catalogue->add(plugin);
  }
  if (contents.plugins.empty()) return;
  add_plugins(*catalogue, *contents.catalogue);
  contents.catalogue = catalogue;
}

std::string PluginBuild::name() const {
  return std::to_string(upgrades) + (spares_examples ? "e" : "") + (is_altered ? "x" : "");
}

PluginBuild PluginBuild::named(std::string_view name) {
  return {static_cast<std::uint8_t>(std::stoul(std::string{name})), name.ends_with('x'),
          name.contains('e')};
}

}  // namespace parley
