// SPDX-License-Identifier: Apache-2.0
#include "plugins/component/certifier/certifier.h"

namespace parley::certifier {

Bytes Certifier::call(std::string_view function, ByteView arguments) {
  if (function != "Ok") return {};
  Reader in{arguments};
  const std::uint64_t transaction = in.varint();
  const bool fits = in.finished() && conflicts_of(transaction).subset_of(aborted_);
  return Bytes{fits ? std::uint8_t{1} : std::uint8_t{0}};
}

void Certifier::upcall(std::string_view name, ByteView value, ProgramInputs& inputs) {
  Reader in{value};
  if (name == "Abort") {
    const std::uint64_t transaction = in.varint();
    if (in.finished()) aborted_.insert(transaction);
  } else if (name == "Abort_each") {
    aborted_.insert(IntegerSet::read(in));
  } else if (name == "Fetch") {
    // It keeps nothing but aborts, and says no where it has missed one: it need not wait.
    inputs.submit("Restored", value);
  }
}

Bytes Certifier::snapshot() const {
  Bytes bytes;
  Writer out{bytes};
  aborted_.write(out);
  return bytes;
}

bool Certifier::restore(ByteView snapshot) {
  Reader in{snapshot};
  IntegerSet aborted = IntegerSet::read(in);
  if (!in.finished()) return false;
  aborted_ = std::move(aborted);
  return true;
}

}  // namespace parley::certifier
