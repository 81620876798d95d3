// SPDX-License-Identifier: Apache-2.0
//
// Diagnostics and symbols of protocols that share what they inherit: whatever is found again in
// an heir is not said again. For the analysis only.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "apps/lang/properties/front/analyze.h"

namespace parley::properties {

class Findings {
 public:
  explicit Findings(Diagnostics& diagnostics) : diagnostics_(diagnostics) {}

  Diagnostic& error(std::string_view code, const SourceSpan& place, std::string message) {
    if (is_known(code, place)) return again_;
    return diagnostics_.error(code, place, std::move(message));
  }
  Diagnostic& warning(std::string_view code, const SourceSpan& place, std::string message) {
    if (is_known(code, place)) return again_;
    return diagnostics_.warning(code, place, std::move(message));
  }
  std::size_t size() const { return diagnostics_.size(); }
  bool has_errors() const { return diagnostics_.has_errors(); }

 private:
  bool is_known(std::string_view code, const SourceSpan& place) {
    again_ = {};
    return !known_.emplace(std::string{code}, place).second;
  }

  Diagnostics& diagnostics_;
  std::set<std::pair<std::string, SourceSpan>> known_;
  Diagnostic again_{};  ///< Takes what would be added to one that was said.
};

class Symbols {
 public:
  std::uint32_t declare(Symbol symbol) {
    const auto [at, is_new] =
        numbers_.emplace(symbol.span, static_cast<std::uint32_t>(table_.symbols.size()));
    if (is_new) {
      use(symbol.span, at->second);
      table_.symbols.push_back(std::move(symbol));
    }
    return at->second;
  }
  void use(const SourceSpan& span, std::uint32_t symbol) { uses_.insert({span, symbol}); }
  SymbolTable take() {
    table_.uses.assign(uses_.begin(), uses_.end());
    return std::move(table_);
  }

 private:
  SymbolTable table_;
  std::map<SourceSpan, std::uint32_t> numbers_;
  std::set<SymbolUse> uses_;
};

}  // namespace parley::properties
