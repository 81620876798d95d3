// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/name_lookup.h"

#include <pthread.h>

#include <algorithm>
#include <cstring>
#include <mutex>
#include <utility>

namespace parley {
namespace {

/// The default of 8 MiB per thread would count against an address-space limit.
constexpr std::size_t lookup_stack_size = std::size_t{512} << 10;

/// Returns 0 or an errno.
int run_detached(Task task) {
  pthread_attr_t attributes;
  ::pthread_attr_init(&attributes);
  ::pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
  ::pthread_attr_setstacksize(&attributes, lookup_stack_size);
  const auto run = [](void* argument) -> void* {
    const std::unique_ptr<Task> owned{static_cast<Task*>(argument)};
    (*owned)();
    return nullptr;
  };
  Task* const handed = new Task{std::move(task)};
  pthread_t thread;
  const int error = ::pthread_create(&thread, &attributes, run, handed);
  if (error != 0) delete handed;
  ::pthread_attr_destroy(&attributes);
  return error;
}

}  // namespace

Result<std::vector<SocketAddress>> system_resolver(const std::string& text) {
  return resolve_addresses(text, false);
}

/// Shared by the lookup's thread and the loop.
struct NameLookup::Request {
  /// Any thread.
  static void report(const std::shared_ptr<Request>& request,
                     Result<std::vector<SocketAddress>> result) {
    const std::lock_guard lock{request->mutex};
    if (request->owner == nullptr) return;
    request->owner->loop_.post([request, found = std::move(result)] {
      if (request->owner != nullptr) request->owner->finish(found);
    });
  }

  std::mutex mutex;
  NameLookup* owner = nullptr;  ///< Null once abandoned. Only the loop's thread writes it.
};

NameLookup::NameLookup(EventLoop& loop, std::string text, Resolver resolver,
                       std::function<void(bool)> done)
    : loop_(loop), text_(std::move(text)), resolver_(std::move(resolver)), done_(std::move(done)) {
  const Result<SocketAddress> address = resolve_address(text_, true);
  numeric_ = address.ok();
  if (numeric_) addresses_.push_back(*address);
}

NameLookup::~NameLookup() {
  if (running_ == nullptr) return;
  const std::lock_guard lock{running_->mutex};
  running_->owner = nullptr;
}

void NameLookup::refresh() {
  if (numeric_ || running_ != nullptr) return;
  running_ = std::make_shared<Request>();
  running_->owner = this;
  const int error = run_detached([request = running_, text = text_, resolver = resolver_] {
    Request::report(request, resolver(text));
  });
  if (error == 0) return;
  Request::report(running_, Error{ErrorCode::Io, "cannot start a thread to look up '" + text_ +
                                                     "': " + std::strerror(error)});
}

void NameLookup::finish(const Result<std::vector<SocketAddress>>& found) {
  running_.reset();
  error_ = found ? std::string{} : found.error().message;
  // A name server that only rotates its answers must not disturb the order of attempts.
  const bool changed = found.ok() && !std::is_permutation(found->begin(), found->end(),
                                                          addresses_.begin(), addresses_.end());
  if (changed) addresses_ = *found;
  done_(changed);
}

}  // namespace parley
