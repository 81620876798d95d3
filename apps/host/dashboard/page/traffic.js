// SPDX-License-Identifier: Apache-2.0
//
// The addresses, links and certificates of the nodes, and what their clients send.
import { badge, countBars, element, muted, table, tableRow } from './elements.js';
import { absent, duration, latency } from './format.js';
import { freshReport, frontendNames, servesOnlyFrontends } from './nodes.js';

/** @import { ClusterStatus } from '../status' */

const shownCountsMax = 8;

/** @param {HTMLElement[]} badges */
function badgeRow(badges) {
  return badges.length === 0 ? muted(absent) : element('div', 'row', ...badges);
}

/** @param {ClusterStatus} status */
export function linksTable(status) {
  const showsRedis = !servesOnlyFrontends(status);
  const ports = frontendNames(status);
  const columns = ['Node', 'Link', ...showsRedis ? ['Redis'] : [],
    ...ports.map((name) => `Port ${name}`), 'HTTP', 'Round trips', 'Certificates expire in']
    .map((title) => ({ title }));
  return table(columns, status.nodes.map((node) => {
    const report = freshReport(node);
    const { link, redis, http, frontends } = node.addresses;
    const ofClients = [...showsRedis ? [redis] : [], ...ports.map((name) => frontends[name])];
    const trips = (report?.links ?? []).map(({ peer, answers, round_trip_us: time }) => (answers
      ? badge('plain', `${peer}: ${latency(time)}`) : badge('bad', `${peer}: no answer`)));
    const certificates = Object.entries(report?.certificate_seconds_left ?? {}).map(
      ([use, left]) => (left > 0
        ? badge('plain', `${use}: ${duration(left)}`) : badge('bad', `${use}: expired`)));
    return tableRow(columns, [element('span', 'node-name', node.name),
      ...[link, ...ofClients, http].map((address) => address || muted(absent)),
      badgeRow(trips), badgeRow(certificates)]);
  }));
}

/**
 * The most frequent names, summed over the nodes that answer.
 * @param {ClusterStatus} status @param {'commands' | 'errors'} field
 */
export function frequentNames({ nodes }, field) {
  const reports = nodes.flatMap((node) => freshReport(node) ?? []);
  /** @type {Map<string, number>} */
  const sums = new Map();
  for (const [name, count] of reports.flatMap((report) => Object.entries(report[field]))) {
    sums.set(name, count + (sums.get(name) ?? 0));
  }
  if (sums.size === 0) return muted(reports.length === 0 ? 'No node answers.' : 'None.');
  return countBars(field === 'errors' ? 'bad' : 'accent',
    [...sums].sort((a, b) => b[1] - a[1]).slice(0, shownCountsMax));
}
