// SPDX-License-Identifier: Apache-2.0
#include "apps/libraries/node/object_adapter.h"

#include <atomic>
#include <exception>
#include <new>
#include <utility>

#include "apps/service/call_words.h"
#include "core/text/text.h"

namespace parley::node {
namespace {

/// Results are forwarded in one frame, and remembered for retries.
constexpr std::size_t answer_bytes_max = std::size_t{1} << 20;

std::uint64_t next_state_version() {
  static std::atomic<std::uint64_t> last = 0;
  return last.fetch_add(1, std::memory_order_relaxed) + 1;
}

template <class Words>
Bytes encode_method(const Words& words) {
  Bytes bytes;
  Writer out{bytes};
  out.varint(words.size());
  for (const auto& word : words) out.text(word);
  return bytes;
}

std::optional<Method> decode_method(ByteView bytes) {
  Reader in{bytes};
  const std::uint64_t count = in.varint();
  if (count == 0 || count > in.remaining()) return std::nullopt;
  Method method{std::string{in.text()}};
  for (std::uint64_t i = 1; i < count; ++i) method.arguments.emplace_back(in.text());
  if (!in.finished()) return std::nullopt;
  return method;
}

/// Every replica throws at the same method, so an exception must not stop them. A lack of memory
/// is not deterministic: that replica would differ from the others, so it ends the process.
template <class Work, class Otherwise>
auto guarded(Work&& work, Otherwise&& otherwise) noexcept -> decltype(work()) {
  try {
    return work();
  } catch (const std::bad_alloc&) {
    std::terminate();
  } catch (const std::exception& exception) {
    return otherwise(exception.what());
  } catch (...) {
    return otherwise("not a std::exception");
  }
}

bool false_for(const char* /*exception*/) {
  return false;
}

}  // namespace

ObjectAdapter::ObjectAdapter(std::shared_ptr<const AnyObject> initial)
    : initial_(std::move(initial)) {}

std::string ObjectAdapter::code_version() const {
  const auto* const declared = static_cast<const LogVersion*>(initial_->get(typeid(LogVersion)));
  return declared == nullptr ? "" : declared->text;
}

AnyObject& ObjectAdapter::own_state() {
  if (state_.use_count() != 1) state_ = state()->copy();
  // Unlike use_count, a new reference orders this thread after one that has just dropped its own.
  return *std::shared_ptr<AnyObject>{state_};
}

Bytes ObjectAdapter::apply(ByteView method) {
  Answer answer = refuse("the method is malformed");
  if (const std::optional<Method> decoded = decode_method(method)) {
    if (!guarded([&] { return initial_->reads_only(*decoded); }, false_for)) {
      version_ = next_state_version();
    }
    AnyObject& object = own_state();
    answer = guarded([&] { return object.apply(*decoded); },
                     [](const char* what) { return refuse(std::string{"exception: "} + what); });
  }
  if (answer.text.size() > answer_bytes_max) {
    answer = refuse("the method was applied, but its result has " +
                    std::to_string(answer.text.size()) + " bytes, and the limit is 1 MiB");
  }
  Bytes result;
  Writer out{result};
  out.flag(answer.refused);
  out.raw(view_of(answer.text));
  return result;
}

void ObjectAdapter::snapshot(Bytes& out) const {
  Writer{out}.raw(view_of(state()->snapshot()));
}

bool ObjectAdapter::restore(ByteView snapshot) {
  std::shared_ptr<AnyObject> restored = initial_->copy();
  if (!guarded([&] { return restored->restore(text_of(snapshot)); }, false_for)) return false;
  state_ = std::move(restored);
  version_ = next_state_version();
  return true;
}

std::unique_ptr<Object> ObjectAdapter::clone() const {
  return std::make_unique<ObjectAdapter>(*this);
}

bool ObjectAdapter::reads_only(ByteView method) const {
  const std::optional<Method> decoded = decode_method(method);
  return decoded && guarded([&] { return initial_->reads_only(*decoded); }, false_for);
}

/// A backend that keeps partitions apart treats the whole object as one.
std::optional<Bytes> ObjectAdapter::partition(ByteView /*method*/) const {
  return to_bytes("object");
}

std::optional<Bytes> ObjectAdapter::parse_method(std::string_view words) const {
  const std::optional<resp::Words> split = resp::split_call(words);
  if (!split || split->empty()) return std::nullopt;
  return encode_method(*split);
}

std::string ObjectAdapter::describe(ByteView result) const {
  if (result.empty()) return {};
  return (result.front() == 0 ? "" : "refused: ") + printable(text_of(result.subspan(1)));
}

std::string ObjectAdapter::describe_snapshot(ByteView snapshot) const {
  return printable(text_of(snapshot));
}

std::optional<CallSyntax::ParsedCall> ObjectAdapter::parse_client_call(
    std::span<const std::string_view> arguments, std::string_view /*caller*/) const {
  // The caller splits a text such as `add(5)` after this error.
  if (arguments.empty() || arguments.front().empty() ||
      arguments.front().find_first_of(" \t(") != std::string_view::npos) {
    return ParsedCall{.error = "expected the name of a method, without spaces or brackets"};
  }
  return ParsedCall{.method = encode_method(arguments)};
}

std::optional<std::string> ObjectAdapter::value_for_client(ByteView result) const {
  if (result.empty()) return std::nullopt;
  return std::string{text_of(result.subspan(1))};
}

std::optional<std::string> ObjectAdapter::refusal_for_client(ByteView result) const {
  if (result.empty() || result.front() == 0) return std::nullopt;
  return value_for_client(result);
}

}  // namespace parley::node
