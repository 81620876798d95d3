// SPDX-License-Identifier: Apache-2.0
#include "plugins/kit/backend/state_image.h"

#include <gtest/gtest.h>

#include "tests/fixtures/counter_object.h"

namespace parley {
namespace {

/// A state of so many bytes, in parts of as many as are asked for or all at once.
class LargeObject final : public testing::CounterObject {
 public:
  LargeObject(std::size_t size, bool in_parts) : size_(size), in_parts_(in_parts) {}
  void snapshot(Bytes& out) const override { write(0, size_, out); }
  bool snapshot_part(Bytes& cursor, std::size_t size, Bytes& out) const override {
    if (!in_parts_) return Object::snapshot_part(cursor, size, out);
    Reader in{cursor};
    const std::size_t begin = cursor.empty() ? 0 : in.u64();
    const std::size_t end = std::min(size_, begin + size);
    write(begin, end, out);
    cursor.clear();
    Writer{cursor}.u64(end);
    return end < size_;
  }
  std::unique_ptr<Object> clone() const override { return std::make_unique<LargeObject>(*this); }

 private:
  static void write(std::size_t begin, std::size_t end, Bytes& out) {
    for (; begin < end; ++begin) out.push_back(static_cast<std::uint8_t>(begin * 7 + begin / 256));
  }
  std::size_t size_;
  bool in_parts_;
};

const ImagePlace place{12, {5, 3}, 9, to_bytes("members")};

TEST(StateImageTest, PartsMakeTheWholeImageHoweverTheObjectGivesThem) {
  constexpr std::size_t part = ImageParts::part_size;
  for (const std::size_t size : {std::size_t{0}, part - 40, part, 2 * part, 3 * part + 5}) {
    for (const bool in_parts : {false, true}) {
      const LargeObject object{size, in_parts};
      const Bytes whole = encode_image(place, object);
      ImageParts parts{place, object};
      Bytes joined;
      while (!parts.finished()) {
        const SharedBytes next = parts.next();
        EXPECT_TRUE(next.size() == part || parts.finished()) << size;
        EXPECT_FALSE(next.empty()) << size;
        joined.insert(joined.end(), next.view().begin(), next.view().end());
      }
      EXPECT_EQ(joined, whole) << size;
    }
  }
}

TEST(StateImageTest, PartsAreOfTheStateAsItWas) {
  testing::CounterObject object;
  object.apply(view_of("add"));
  ImageParts parts{place, object};
  const Bytes before = encode_image(place, object);
  object.apply(view_of("add"));
  EXPECT_EQ(to_bytes(parts.next().view()), before);
}

TEST(StateImageTest, AnImageIsReadAsItWasWritten) {
  testing::CounterObject object;
  object.apply(view_of("add"));
  const Bytes bytes = encode_image(place, object);
  const std::optional<StateImage> image = decode_image(bytes, {});
  ASSERT_TRUE(image);
  EXPECT_EQ(image->place, place);
  testing::CounterObject restored;
  ASSERT_TRUE(restored.restore(image->object));
  EXPECT_EQ(restored.apply(view_of("get")), to_bytes("1"));
}

TEST(StateImageTest, PlacesThatCannotBeAreRefused) {
  const auto refused = [](const ImagePlace& wrong) {
    return !decode_image(encode_image(wrong, testing::CounterObject{}), {});
  };
  EXPECT_FALSE(refused({}));
  EXPECT_TRUE(refused({12, {}, 9, {}})) << "a place without a time";
  EXPECT_TRUE(refused({0, {5, 3}, 0, {}}));
  EXPECT_TRUE(refused({12, {5, 3}, 13, {}})) << "more methods than entries";
  EXPECT_TRUE(refused({entry_index_max + 1, {5, 3}, 9, {}}));
  EXPECT_FALSE(decode_image({}, {}));
}

}  // namespace
}  // namespace parley
