// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/object_verify.h"

#include <utility>

#include "apps/host/node/object_call.h"
#include "apps/service/comparison/state_comparison.h"
#include "apps/text/json_writer.h"

namespace parley {
namespace {

HttpResponse comparison_response(const ComparisonResult& result, const Deployment& deployment) {
  JsonWriter json{JsonLayout::OneLine};
  const auto add_nodes = [&](std::string_view key, const PrincipalSet& nodes) {
    json.key(key).begin_array();
    nodes.for_each([&](PrincipalId node) {
      if (node.value < deployment.principals.size())
        json.text(deployment.principals[node.value].name);
    });
    json.end_array();
  };
  json.begin_object().key("outcome").text(word_of(result.outcome));
  json.key("summary").text(describe_comparison(result, deployment));
  json.key("position").number(result.position);
  add_nodes("compared", result.compared);
  add_nodes("missing", result.missing);
  add_nodes("minority", result.minority);
  return {.content_type = "application/json", .body = json.end_object().take()};
}

}  // namespace

void serve_verify(ObjectService& objects, InstanceId object, HttpListener::Respond respond) {
  StateComparison* const comparison = objects.comparison(object);
  if (comparison == nullptr) {
    return respond(
        json_failure(501, "the backend does not keep a single log for the whole object"));
  }
  if (!comparison->can_verify()) {
    return respond(
        json_failure(409, "this node neither votes on the object nor is one of its `clients`"));
  }
  comparison->verify(
      [&objects, answer = std::move(respond)](const std::optional<ComparisonResult>& result) {
        answer(result ? comparison_response(*result, objects.tables().deployment)
                      : json_failure(503, "the node could not write to the object's log"));
      });
}

}  // namespace parley
