// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/module/deployment/program_definition.h"

#include <algorithm>

#include "apps/lang/joined_files.h"
#include "apps/lang/mommie/front/token.h"
#include "apps/lang/mommie/succession.h"
#include "apps/lang/properties/front/analyze.h"
#include "core/loader/sha256.h"

namespace parley {
namespace {

using TokenIterator = std::vector<Token>::const_iterator;

/// Returns the last token of the PROGRAM line, TEST, INVARIANT or PROPERTY that begins at `at`.
TokenIterator end_of_declaration(TokenIterator at, TokenIterator end) {
  const bool is_block = at->is("TEST");
  for (int depth = 0; at + 1 != end; ++at) {
    if (at->is("{")) ++depth;
    if (at->is("}")) --depth;
    if (depth == 0 && at->is(is_block ? "}" : ";")) break;
  }
  return at;
}

/// Whether a LEMMA, or an ASSUME about FAULTY, begins here.
bool is_only_for_proofs(std::vector<Token>::const_iterator at,
                        std::vector<Token>::const_iterator end) {
  if (at->is("ASSUME")) {
    return std::any_of(at, end_of_declaration(at, end),
                       [](const Token& token) { return token.is("FAULTY"); });
  }
  return at->kind == TokenKind::Name && at->text == "LEMMA" && end - at > 2 &&
         at[1].kind == TokenKind::Name && at[2].is("==");
}

class RolesDefinition final : public ProgramDefinition {
 public:
  explicit RolesDefinition(std::shared_ptr<const mommie::InterpretedProgram> text)
      : text_(std::move(text)),
        digest_(digest_of_program({text_->file(), std::string{text_->source()}})) {}

  std::string digest() const override { return digest_; }

  std::string obstacle(const ProgramDefinition& earlier) const override {
    const auto* const other = dynamic_cast<const RolesDefinition*>(&earlier);
    if (other == nullptr) return "expected a .pf source, as before";
    return mommie::Succession{other->text_->program(), text_->program()}.obstacle_of_program();
  }

  std::vector<std::string> dropped(const ProgramDefinition& earlier) const override {
    const auto& other = dynamic_cast<const RolesDefinition&>(earlier);
    return mommie::Succession{other.text_->program(), text_->program()}.dropped();
  }

  std::optional<ProgramLineage::EarlierRole> translation(const ProgramDefinition& earlier,
                                                         const Config& constants,
                                                         PrincipalId self) const override {
    const mommie::Succession succession{
        dynamic_cast<const RolesDefinition&>(earlier).text_->program(), text_->program()};
    const std::vector<RoleMembers> all = text_->roles(constants);
    mommie::Succession::Roles roles;
    for (std::uint32_t role = 0; role < text_->program().roles.size(); ++role) {
      if (all[role].members.contains(self)) roles.emplace_back(role, role);
    }
    return ProgramLineage::EarlierRole{.carry_variables =
                                           [succession, roles](ByteView stored, ByteView initial) {
                                             return succession.carry_variables(roles, stored,
                                                                               initial);
                                           },
                                       .indexes = succession.equal_indexes(roles)};
  }

 private:
  std::shared_ptr<const mommie::InterpretedProgram> text_;
  std::string digest_;
};

/// A component stores each [durable] value under its declaration, and replays nothing.
class ProtocolsDefinition final : public ProgramDefinition {
 public:
  ProtocolsDefinition(const properties::Unit& unit, const SourceText& joined)
      : digest_(to_hex(sha256(view_of(joined.text)).bytes)) {
    for (const properties::Protocol& protocol : unit.protocols) {
      stalls_ = stalls_ || protocol.stalls();
      for (const properties::Property& property : protocol.properties) {
        if (property.durable && !protocol.is_base)
          durable_[protocol.name + '.' + property.name] = declaration_text(property);
      }
    }
  }

  std::string digest() const override { return digest_; }
  bool stalls() const override { return stalls_; }

  std::string obstacle(const ProgramDefinition& earlier) const override {
    const auto* const other = dynamic_cast<const ProtocolsDefinition*>(&earlier);
    if (other == nullptr) return "expected a .mommie source, as before";
    for (const auto& [name, declaration] : other->durable_) {
      if (durable_.contains(name) && durable_.at(name) != declaration)
        return "expected the [durable] property '" + name + "' to keep its declaration";
    }
    return {};
  }

  std::vector<std::string> dropped(const ProgramDefinition& earlier) const override {
    std::vector<std::string> names;
    for (const auto& each : dynamic_cast<const ProtocolsDefinition&>(earlier).durable_) {
      if (!durable_.contains(each.first)) names.push_back(each.first);
    }
    return names;
  }

  std::optional<ProgramLineage::EarlierRole> translation(const ProgramDefinition& /*earlier*/,
                                                         const Config& /*constants*/,
                                                         PrincipalId /*self*/) const override {
    return std::nullopt;
  }

 private:
  std::string digest_;
  std::map<std::string, std::string> durable_;
  bool stalls_ = false;
};

}  // namespace

std::string digest_of_program(const SourceText& joined) {
  Bytes words;
  Writer out{words};
  for (const SourceText& file : split_files(joined)) {
    Diagnostics ignored;
    const std::vector<Token> tokens = mommie::tokenize(file, ignored).tokens;
    for (auto at = tokens.begin(); at != tokens.end(); ++at) {
      if (at->is("PROGRAM") || at->is("TEST") || at->is("INVARIANT") || at->is("PROPERTY") ||
          is_only_for_proofs(at, tokens.end())) {
        at = end_of_declaration(at, tokens.end());
      } else if (at == tokens.begin() || at->kind != TokenKind::Text ||
                 (at - 1)->kind != TokenKind::Name || (at - 1)->text != "SUCCEEDS") {
        out.text(at->text);
      }
    }
  }
  const Digest digest = sha256(words);
  return to_hex(ByteView{digest.bytes}.first(6));
}

std::shared_ptr<const ProgramDefinition> definition_of(
    std::shared_ptr<const mommie::InterpretedProgram> program) {
  return std::make_shared<const RolesDefinition>(std::move(program));
}

std::shared_ptr<const ProgramDefinition> definition_of(const properties::Unit& unit,
                                                       const SourceText& joined) {
  return std::make_shared<const ProtocolsDefinition>(unit, joined);
}

}  // namespace parley
