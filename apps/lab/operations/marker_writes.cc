// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/marker_writes.h"

#include "apps/service/encoded_call.h"
#include "core/objects/session_object.h"

namespace parley::operations {

std::optional<Bytes> MarkerWrites::write_of(const Object& object, const std::string& key) {
  return object.parse_method("get " + key) ? object.parse_method("set " + key + " 1")
                                           : std::nullopt;
}

const Object& MarkerWrites::inner_of(const Object& replicated) {
  const auto* sessions = dynamic_cast<const SessionObject*>(&replicated);
  return *(sessions == nullptr ? &replicated : &sessions->inner());
}

void MarkerWrites::write(Prng& prng) {
  // The seed tells the keys of two clusters apart.
  const std::string key =
      prefix_ + std::to_string(run_.seed % 1'000) + '.' + std::to_string(++writes_);
  for (const ObjectEntry& object : run_.current->deployment.objects) {
    const std::optional<Bytes> method =
        write_of(inner_of(*run_.current->initial_state(object.instance)), key);
    const InstanceId id = object.object_id();
    const std::optional<PrincipalId> node = method ? run_.draw_caller(prng, id) : std::nullopt;
    if (!method || !node || base_name(object.name) != object.name) continue;
    run_.hosts.service(*node).submit(
        {id, port_call, encode_call(Call{.timeout = 500ms, .method = *method})},
        [this, id, key, sent_at = run_.hosts.true_time()](const ServiceAnswer& answer) {
          if (resp::value_if(CallResultKind::Ok, answer.view()))
            acknowledged_[id].push_back({key, sent_at, run_.hosts.true_time()});
        });
  }
}

std::vector<bool> MarkerWrites::find_in(const ObjectEntry& object, const Object& state) {
  const std::unique_ptr<Object> expected =
      inner_of(*run_.current->initial_state(object.instance)).clone();
  const std::unique_ptr<Object> found = inner_of(state).clone();
  std::vector<bool> present;
  for (const Marker& marker : acknowledged(object)) {
    expected->apply(write_of(*expected, marker.key).value_or(Bytes{}));
    const Bytes get = expected->parse_method("get " + marker.key).value_or(Bytes{});
    present.push_back(found->describe(found->apply(get)) ==
                      expected->describe(expected->apply(get)));
  }
  return present;
}

}  // namespace parley::operations
