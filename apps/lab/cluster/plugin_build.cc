// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/cluster/plugin_build.h"

#include "apps/control/code/kept_plugins.h"

namespace parley {
namespace {

class AlteredObject final : public Object {
 public:
  explicit AlteredObject(std::unique_ptr<Object> inner) : inner_(std::move(inner)) {}

  Bytes apply(ByteView method) override {
    return fingerprint(method) % 2 == 0 ? inner_->apply(method) : inner_->clone()->apply(method);
  }
  void snapshot(Bytes& out) const override { inner_->snapshot(out); }
  bool restore(ByteView snapshot) override { return inner_->restore(snapshot); }
  std::unique_ptr<Object> clone() const override {
    return std::make_unique<AlteredObject>(inner_->clone());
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
};

class RebuiltFactory final : public ObjectFactory {
 public:
  RebuiltFactory(const Plugin& original, PluginBuild build)
      : inner_(std::static_pointer_cast<const ObjectFactory>(original.factory)),
        descriptor_(*original.descriptor),
        version_(descriptor_.version == nullptr ? "" : descriptor_.version),
        is_altered_(build.is_altered) {
    if (build.upgrades > 0) version_ += '.' + std::to_string(build.upgrades);
    descriptor_.version = version_.c_str();
  }

  const parley_plugin& descriptor() const { return descriptor_; }
  std::unique_ptr<Object> create(const Config& config) const override {
    std::unique_ptr<Object> object = inner_->create(config);
    if (is_altered_) return std::make_unique<AlteredObject>(std::move(object));
    return object;
  }
  std::string_view ado_source() const override { return inner_->ado_source(); }
  LogCompatibility log_compatibility(const Config& config) const override {
    return inner_->log_compatibility(config);
  }

 private:
  std::shared_ptr<const ObjectFactory> inner_;
  parley_plugin descriptor_;
  std::string version_;
  bool is_altered_;
};

}  // namespace

bool has_users_plugin(const ObjectEntry& object, const Catalogue& catalogue) {
  const PluginUse& use = object.object;
  const Plugin* const plugin = catalogue.find(PARLEY_KIND_OBJECT, use.name);
  return plugin != nullptr && !plugin->file.empty() &&
         catalogue.object(use.name)->log_compatibility(use.config).version != every_parley_release;
}

void use_build(revision::Contents& contents, PluginBuild build) {
  const auto rebuilt = std::make_shared<Catalogue>();
  for (const ObjectEntry& object : contents.deployment.objects) {
    if (!has_users_plugin(object, *contents.catalogue)) continue;
    const Plugin& original = *contents.catalogue->find(PARLEY_KIND_OBJECT, object.object.name);
    const auto factory = std::make_shared<RebuiltFactory>(original, build);
    rebuilt->add(build == PluginBuild{}
                     ? original
                     : Plugin{&factory->descriptor(), std::shared_ptr<ObjectFactory>{factory},
                              original.file});
  }
  contents.plugins =
      KeptPlugins::versions_in(contents.deployment, *rebuilt, [](const Plugin&) { return true; });
  if (contents.plugins.empty()) return;
  add_plugins(*rebuilt, *contents.catalogue);
  contents.catalogue = rebuilt;
}

void add_plugins(Catalogue& to, const Catalogue& from) {
  for (std::uint32_t kind = PARLEY_KIND_AUTHENTICATOR; kind <= PARLEY_KIND_COMPONENT; ++kind) {
    for (const Plugin* plugin : from.of_kind(parley_kind{kind})) to.add(*plugin);
  }
}

}  // namespace parley
