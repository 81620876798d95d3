// SPDX-License-Identifier: Apache-2.0
//
// A panel for every metric that the nodes export, including those of plugins. The panels are
// grouped by the word after `parley_`.

/** @import { PanelDefinition } from '../definitions' */

/** @param {string} name @param {{ type: string, help: string }} about @returns {PanelDefinition} */
function panelOf(name, { type, help }) {
  const unit = name.includes('_bytes') ? 'bytes' : /(?<!stamp)_seconds$/.test(name) ? 's' : 'short';
  const rate = (/** @type {string} */ metric) => `rate(${metric}{job="$job"}[$__rate_interval])`;
  /** @type {Record<string, [string, string, string]>} */
  const forms = {
    counter: [name, rate(name), unit === 'bytes' ? 'Bps' : 'ops'],
    histogram: [`${name}, p99`, `histogram_quantile(0.99, ${rate(`${name}_bucket`)})`, unit],
  };
  const [title, expr, shown] = forms[type] ?? [name, `${name}{job="$job"}`, unit];
  return {
    type: 'timeseries', title, description: help, gridPos: { w: 8 },
    fieldConfig: { defaults: { unit: shown } }, targets: [{ expr, legendFormat: '' }],
  };
}

/** @param {import('./prometheus.js').Prometheus} prometheus */
export async function metricGroups(prometheus) {
  const metadata = await prometheus.metadata();
  /** @type {Map<string, PanelDefinition[]>} */
  const groups = new Map();
  for (const name of Object.keys(metadata).sort()) {
    const about = metadata[name]?.[0];
    if (!name.startsWith('parley_') || about === undefined) continue;
    const title = `Metrics: ${name.split('_')[1]}`;
    groups.set(title, [...groups.get(title) ?? [], panelOf(name, about)]);
  }
  return groups;
}
