# SPDX-License-Identifier: Apache-2.0
#
# Embeds the dashboard's page and Chart.js in the host. The copy of Chart.js keeps its licence
# header. Without Chart.js the build succeeds, and the page says that its charts are missing.
find_file(PARLEY_CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js NO_DEFAULT_PATH
  DOC "chart.min.js of Chart.js 3 or 4, for the dashboard")
set(chart_library ${PROJECT_BINARY_DIR}/generated/chart_library)
if(PARLEY_CHART_JS)
  configure_file(${PARLEY_CHART_JS} ${chart_library}/chart.min.js COPYONLY)
else()
  message(WARNING "Chart.js was not found, so the dashboard will have no charts. Install it with "
    "`apt-get install libjs-chart.js`, or set PARLEY_CHART_JS to the path of chart.min.js.")
  file(CONFIGURE OUTPUT ${chart_library}/chart.min.js CONTENT "// This build has no Chart.js.\n")
endif()
parley_embed(chart_library ${chart_library} js)
parley_embed(dashboard_page ${CMAKE_CURRENT_LIST_DIR}/page *)
add_custom_target(dashboard_headers DEPENDS
  ${PROJECT_BINARY_DIR}/generated/parley_chart_library.h
  ${PROJECT_BINARY_DIR}/generated/parley_dashboard_page.h)
add_dependencies(generated_headers dashboard_headers)
add_dependencies(parley_management dashboard_headers)
target_link_libraries(parley_management PRIVATE nlohmann_json::nlohmann_json)
# A change to the page recompiles only this file.
set_source_files_properties(${CMAKE_CURRENT_LIST_DIR}/page_files.cc PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON)
