// SPDX-License-Identifier: Apache-2.0
//
// Values in the words of a program, as people write and read them outside of its source: in
// deployments, on command lines, in what `parley watch` prints.
//
//   TRUE   7   -1   "text"   r1   {1, 2}   <<1, 2>>   [r1 -> 2, r2 -> 1]   SOME(1)   NONE
//   Request(c1, 0, "x")   and, for Bytes that are no text, HEX("00ff")
#pragma once

#include <optional>
#include <span>
#include <string>

#include "apps/lang/mommie/ir.h"
#include "apps/text/diagnostics.h"
#include "core/base/bytes.h"
#include "core/base/ids.h"

namespace parley::mommie {

/// The program, and what its principals are called, by their ids.
struct Vocabulary {
  const Program& program;
  std::span<const std::string> principals;
};

/// Precondition of all: the value is of the type.
std::string words_of(const Vocabulary& vocabulary, const Type& type, const Value& value);
/// `call("x")`
std::string words_of(const Vocabulary& vocabulary, const Signature& signature,
                     const Value::List& values);

/// The same of what machines take in and put out, whatever bytes that are: a statement's
/// record, `Vote(TRUE)`; the values of an INPUT or OUTPUT, `ended(TRUE)`.
std::string words_of(const Vocabulary& vocabulary, StatementType type, ByteView record);
std::string words_of(const Vocabulary& vocabulary, std::span<const Signature> ports, PortId port,
                     ByteView values);

/// nullopt: said in `diagnostics`, with places in `text`.
std::optional<Value> read_value(const Vocabulary& vocabulary, const Type& type,
                                const SourceText& text, Diagnostics& diagnostics);

struct Call {
  std::uint32_t index = 0;  ///< Of the signature.
  Value::List values{};
};
/// `call("x")`, of one of the signatures.
std::optional<Call> read_call(const Vocabulary& vocabulary, std::span<const Signature> signatures,
                              const SourceText& text, Diagnostics& diagnostics);

}  // namespace parley::mommie
