// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/list/list.h"

#include "plugins/object/kv/elements.h"

namespace parley::kv {

std::unique_ptr<List> List::read(PartReader& in, ChargeLimit charge_max) {
  return read_elements<List>(in, charge_max, [&](List& list) {
    list.push_back(read_element_text(in));
    return true;
  });
}

std::uint64_t List::saved_bytes() const {
  return charged_bytes() - collection_charge - elements_.charge();
}

std::uint64_t List::write(Writer& out, std::uint64_t position, std::size_t size) const {
  return write_elements(elements_, out, position, size,
                        [&](Record element) { out.text(element.key()); });
}

}  // namespace parley::kv
