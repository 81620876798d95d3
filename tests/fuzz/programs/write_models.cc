// SPDX-License-Identifier: Apache-2.0
//
// write_models FOLDER SEED COUNT: writes the random programs with the seeds from SEED on, each as
// FOLDER/Model<seed>.mommie. See random_model.h.
#include <charconv>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <string_view>

#include "tests/fuzz/programs/random_model.h"

namespace {

std::optional<std::uint64_t> parse_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc{} || end != text.end()) return std::nullopt;
  return number;
}

}  // namespace

int main(int argc, char** argv) {
  const auto first = argc == 4 ? parse_number(argv[2]) : std::nullopt;
  const auto count = argc == 4 ? parse_number(argv[3]) : std::nullopt;
  if (!first || !count) {
    std::cerr << "usage: write_models FOLDER SEED COUNT\n";
    return 2;
  }
  const std::filesystem::path folder = argv[1];
  std::error_code ignored;  // Writing the first file reports the failure.
  std::filesystem::create_directories(folder, ignored);
  for (std::uint64_t seed = *first; seed < *first + *count; ++seed) {
    const std::string name = "Model" + std::to_string(seed);
    const std::filesystem::path file = folder / (name + ".mommie");
    std::ofstream out{file, std::ios::binary};
    out << parley::fuzz::random_model(name, seed) << std::flush;
    if (out) continue;
    std::cerr << file.string() << ": cannot be written\n";
    return 1;
  }
  return 0;
}
