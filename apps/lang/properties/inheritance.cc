// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/inheritance.h"

#include <algorithm>

#include "apps/text/suggestion.h"

namespace parley::properties {
namespace {

/// Protocols that one may inherit from, directly or not.
constexpr std::size_t bases_max = 50;

class Merger {
 public:
  Merger(const syntax::Unit& source, Findings& findings, Symbols& symbols)
      : source_(source), findings_(findings), symbols_(symbols) {}

  std::vector<Merged> run() {
    // The source's own come last, so that of two with one name its author hears of his.
    for (const bool is_own : {false, true}) {
      for (const syntax::Protocol& protocol : source_.protocols) {
        if ((protocol.span.source == 0) == is_own) declare(protocol);
      }
    }
    std::vector<Merged> result;
    for (const syntax::Protocol& protocol : source_.protocols) {
      labels(protocol);
      // Those of other files are there to inherit from.
      if (!is_first(protocol) || protocol.span.source != 0) continue;
      std::vector<const syntax::Protocol*> order;
      std::vector<const syntax::Protocol*> path;
      add(protocol, order, path);
      result.push_back(merged(order));
    }
    return result;
  }

 private:
  struct Declared {
    const syntax::Protocol* protocol;
    std::uint32_t symbol;
  };

  bool is_first(const syntax::Protocol& protocol) const {
    const auto found = protocols_.find(protocol.name.text);
    return found != protocols_.end() && found->second.protocol == &protocol;
  }

  void declare(const syntax::Protocol& protocol) {
    if (protocol.name.text.empty()) return;
    const std::uint32_t symbol = symbols_.declare({.kind = Symbol::Kind::Protocol,
                                                   .name = protocol.name.text,
                                                   .description = "protocol " + protocol.name.text,
                                                   .span = protocol.name.span});
    const auto [first, is_new] =
        protocols_.emplace(protocol.name.text, Declared{&protocol, symbol});
    if (is_new) return;
    findings_
        .error("P0116", protocol.name.span,
               "expected a new name, found a second protocol '" + protocol.name.text + "'")
        .relate(first->second.protocol->name.span, "first declared here");
  }

  void labels(const syntax::Protocol& protocol) {
    std::map<std::string, SourceSpan> taken;
    const auto look = [&](const auto& items) {
      for (const syntax::Item& item : items) {
        if (item.label.text.empty()) continue;
        const auto [first, is_new] = taken.emplace(item.label.text, item.label.span);
        if (is_new) continue;
        findings_
            .error("P0105", item.label.span,
                   "expected a new label, found (" + item.label.text + ") again")
            .relate(first->second, "first used here");
      }
    };
    look(protocol.methods);
    look(protocol.declarations);
    look(protocol.bindings);
    look(protocol.rules);
    look(protocol.conditions);
  }

  /// Effect: `order` has the protocol behind all its bases, each once.
  void add(const syntax::Protocol& protocol, std::vector<const syntax::Protocol*>& order,
           std::vector<const syntax::Protocol*>& path) {
    path.push_back(&protocol);
    for (const syntax::Name& base : protocol.bases) {
      if (base.text.empty()) continue;
      const auto found = protocols_.find(base.text);
      if (found == protocols_.end()) {
        unknown(base);
        continue;
      }
      symbols_.use(base.span, found->second.symbol);
      const syntax::Protocol* next = found->second.protocol;
      if (std::find(path.begin(), path.end(), next) != path.end()) {
        findings_.error("P0115", base.span, "a protocol cannot inherit from itself");
      } else if (order.size() + path.size() > bases_max) {
        findings_.error(
            "P0108", base.span,
            "expected at most " + std::to_string(bases_max) + " protocols to inherit from");
      } else if (std::find(order.begin(), order.end(), next) == order.end()) {
        add(*next, order, path);
      }
    }
    path.pop_back();
    order.push_back(&protocol);
  }

  void unknown(const syntax::Name& base) {
    std::vector<std::string> names;
    for (const auto& [name, declared] : protocols_) {
      if (names.size() < 100) names.push_back(name);
    }
    findings_
        .error("P0114", base.span, "expected a protocol of this source, found '" + base.text + "'")
        .suggest(did_you_mean(base.text, names));
  }

  Merged merged(const std::vector<const syntax::Protocol*>& order) {
    Merged all{.source = order.back()};
    if (!is_small(order)) return all;
    for (const syntax::Protocol* protocol : order) {
      std::set<std::string_view> labels;
      for (const syntax::Rule& rule : protocol->rules) labels.insert(rule.label.text);
      labels.erase("");
      std::erase_if(all.rules,
                    [&](const syntax::Rule* rule) { return labels.contains(rule->label.text); });
      const auto add = [](auto& to, const auto& from) {
        for (const auto& item : from) to.push_back(&item);
      };
      add(all.methods, protocol->methods);
      add(all.declarations, protocol->declarations);
      add(all.bindings, protocol->bindings);
      add(all.rules, protocol->rules);
      add(all.conditions, protocol->conditions);
      add(all.checks, protocol->checks);
    }
    return all;
  }

  bool is_small(const std::vector<const syntax::Protocol*>& order) {
    std::size_t declared = 0;
    std::size_t ruled = 0;
    for (const syntax::Protocol* protocol : order) {
      declared += protocol->methods.size();
      for (const syntax::Declaration& one : protocol->declarations) {
        declared += one.properties.size();
      }
      ruled += protocol->rules.size() + protocol->bindings.size() + protocol->conditions.size();
      for (const checks::Section& section : protocol->checks) ruled += section.size();
    }
    items_ += declared + ruled;
    if (declared <= declared_max && ruled <= rules_max && items_ <= items_max) return true;
    findings_.error("P0108", order.back()->name.span,
                    "expected at most " + std::to_string(declared_max) + " declarations and " +
                        std::to_string(rules_max) + " rules in a protocol, and " +
                        std::to_string(items_max) + " of both in a source");
    return false;
  }

  const syntax::Unit& source_;
  Findings& findings_;
  Symbols& symbols_;
  std::map<std::string, Declared> protocols_;
  std::size_t items_ = 0;
};

}  // namespace

std::vector<Merged> merge(const syntax::Unit& source, Findings& findings, Symbols& symbols) {
  return Merger{source, findings, symbols}.run();
}

}  // namespace parley::properties
