# SPDX-License-Identifier: Apache-2.0
#
# Release 0.1.0 installed these headers of plugins/kit as core/api/NAME.h. A generated header at
# each old path includes the new one, so that existing plugin sources compile unchanged.
set(moved_headers
  backend/branches.h backend/image_transfer.h backend/log_message.h backend/log_records.h
  backend/log_replica.h backend/ranked_ballot.h backend/replicated_log.h backend/state_image.h
  topology/round_token.h
  role/checked_body.h role/compiled_role.h role/program_codec.h role/program_functions.h
  role/program_values.h
  agent/agent_flows.h agent/agent_memory.h agent/agent_offers.h agent/agent_records.h
  agent/agent_values.h agent/compiled_agent.h agent/placed_agent.h agent/set_difference.h
  agent/set_record.h)
foreach(header ${moved_headers})
  cmake_path(GET header FILENAME name)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/generated/core/api/${name} CONTENT
"// The path of this header in release 0.1.0. New code includes the path below.
#pragma once
#include \"plugins/kit/${header}\"
")
endforeach()
