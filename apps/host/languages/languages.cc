// SPDX-License-Identifier: Apache-2.0
#include "apps/host/languages/languages.h"

#include <dlfcn.h>

#include <mutex>

#include "apps/host/languages/module_entry.h"
#include "core/loader/own_prefix.h"

namespace parley {
namespace {

Result<const Languages*> open_language_module() {
  const char* build = "a library that is no language module";
  if (&parley_languages != nullptr) return parley_languages(&build);
  const std::string file = own_prefix() / "lib" / "parley" / "languages.so";
  void* library = ::dlopen(file.c_str(), RTLD_NOW | RTLD_LOCAL);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): glibc keeps this message for each thread.
  if (library == nullptr) return Error{ErrorCode::Io, ::dlerror()};
  const auto entry =
      reinterpret_cast<decltype(&parley_languages)>(::dlsym(library, "parley_languages"));
  const Languages* languages = entry == nullptr ? nullptr : entry(&build);
  const std::string found = build;
  if (found == module_build) return languages;
  ::dlclose(library);
  return Error{ErrorCode::Io, file + ": expected " + module_build + "; found " + found};
}

}  // namespace

Result<const Languages*> load_languages() {
  static std::mutex mutex;
  static const Languages* loaded = nullptr;
  const std::lock_guard lock{mutex};
  if (loaded != nullptr) return loaded;
  Result<const Languages*> opened = open_language_module();
  if (opened) loaded = *opened;
  return opened;
}

const Languages& loaded_languages() {
  const Result<const Languages*> languages = load_languages();
  PARLEY_ASSERT(languages.ok());
  return **languages;
}

}  // namespace parley
