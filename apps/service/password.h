// SPDX-License-Identifier: Apache-2.0
//
// The password of the default user. A node either has read it from `[resp] auth_file`, or knows
// only the verifier that the cluster's revision carries. The host supplies the check for that case.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace parley {

/// Takes the same time wherever the difference is.
inline bool equal_secrets(std::string_view given, std::string_view secret) {
  std::size_t difference = given.size() ^ secret.size();
  for (std::size_t i = 0; i < given.size(); ++i) {
    const char expected = secret.empty() ? '\0' : secret[i % secret.size()];
    difference |= static_cast<unsigned char>(given[i] ^ expected);
  }
  return difference == 0;
}

class Password {
 public:
  using Check = std::function<bool(std::string_view given)>;

  Password() = default;
  explicit Password(Check check) : check_(std::move(check)) {}
  /// An empty text is no password.
  explicit Password(std::string text) {
    if (text.empty()) return;
    check_ = [secret = std::move(text)](std::string_view given) {
      return equal_secrets(given, secret);
    };
  }

  bool empty() const { return !check_; }
  /// False if there is no password.
  bool matches(std::string_view given) const { return check_ && check_(given); }

 private:
  Check check_;
};

}  // namespace parley
