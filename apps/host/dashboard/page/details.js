// SPDX-License-Identifier: Apache-2.0
//
// The tables of routes, events and plugins.
import { badge, code, element, muted, table, tableRow } from './elements.js';
import { absent, clockTime, nameList } from './format.js';
import { freshReport } from './nodes.js';

/** @import { ClusterStatus, LoadedPlugin, RecentEvent, Route } from '../status' */

const shownEventsMax = 100;
const sameEventMs = 1500;

/** @param {string[]} mechanisms */
function mechanismList([sends, ...accepted]) {
  if (sends === undefined) return muted(absent);
  const others = accepted.length === 0 ? [] : [muted('also accepts'), ...accepted.map(code)];
  return element('div', 'row', code(sends), ...others);
}

/** @param {Route} route */
function disseminationChain({ dissemination }) {
  const stages = dissemination.flatMap(
    (stage) => [code(stage.disseminator), muted(`after ${stage.escalate_after} →`)]);
  return element('div', 'row', ...stages, 'all at once');
}

/** @param {ClusterStatus} status */
export function routesTable({ routes }) {
  if (routes.length === 0) return muted('No messages travel between these nodes.');
  const columns = ['Instance', 'From', 'To', 'Link', 'Authentication', 'Non-repudiation',
    'Dissemination'].map((title) => ({ title }));
  return table(columns, routes.map((route) => tableRow(columns, [
    route.instance, nameList(route.from), nameList(route.to), code(route.link),
    mechanismList(route.mechanisms), mechanismList(route.non_repudiation),
    disseminationChain(route),
  ])));
}

/**
 * The latest events first. Equal events of several nodes at about the same time become one.
 * @param {ClusterStatus} status
 */
function mergedEvents({ nodes }) {
  /** @type {(RecentEvent & { sources: string[] })[]} */
  const merged = [];
  // Nodes that share a process all report the events of the process.
  const distinct = new Map(nodes.flatMap((node) => node.report?.events ?? [])
    .map((event) => [JSON.stringify(event), event]));
  for (const event of [...distinct.values()].sort((a, b) => a.time_ms - b.time_ms).reverse()) {
    const same = merged.find(({ text, time_ms: time, sources }) => text === event.text &&
      time - event.time_ms < sameEventMs && !sources.includes(event.source));
    if (same !== undefined) same.sources.push(event.source);
    else if (merged.length < shownEventsMax) merged.push({ ...event, sources: [event.source] });
  }
  return merged;
}

/** @param {ClusterStatus} status */
export function eventsTable(status) {
  const events = mergedEvents(status);
  if (events.length === 0) return muted('Nothing has happened yet.');
  return element('table', '', element('tbody', '', ...events.map((event) => {
    const level = event.level === 'info'
      ? [] : [badge(event.level === 'error' ? 'bad' : 'warn', event.level)];
    const sources = element('td', 'node-name', nameList(event.sources.sort(), 5));
    sources.title = event.sources.join(', ');
    return element('tr', '',
      element('td', 'muted', clockTime(event.time_ms)),
      sources,
      element('td', '', ...level, event.text));
  })));
}

/** @param {ClusterStatus} status */
export function pluginsTable({ nodes }) {
  const answering = nodes.filter((node) => freshReport(node) !== null);
  /** @type {Map<string, { plugin: LoadedPlugin, hosts: string[] }>} */
  const loaded = new Map();
  for (const node of answering) {
    for (const plugin of node.report?.plugins ?? []) {
      const key = JSON.stringify(plugin);
      loaded.set(key, { plugin, hosts: [...(loaded.get(key)?.hosts ?? []), node.name] });
    }
  }
  if (loaded.size === 0) return muted('No node answers.');
  return element('table', '', element('tbody', '', ...[...loaded.values()].map(
    ({ plugin, hosts }) => {
      const only = hosts.length < answering.length ? [muted(`only on ${nameList(hosts)}`)] : [];
      return element('tr', '',
        element('td', 'muted', plugin.kind),
        element('td', '', element('div', 'row', code(plugin.name), ...only)),
        element('td', 'muted number', plugin.version));
    })));
}
