# SPDX-License-Identifier: Apache-2.0
#
# Scrapes the nodes that targets.json lists. `parley monitor config FILE` writes both files for a
# deployment. In the source tree, targets.json has the nodes of configs/kv.toml.
global:
  evaluation_interval: 5s
rule_files:
  - rules/node.yml
scrape_configs:
  - job_name: parley  # The rules rely on this name.
    scrape_interval: 5s  # Above 15s, one outage may notify more than once.
    file_sd_configs:
      - files: [targets.json]
