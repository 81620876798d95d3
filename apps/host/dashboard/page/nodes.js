// SPDX-License-Identifier: Apache-2.0
//
// The table of nodes. A node that does not answer has no role and no figures, only its age.
import { badge, element, muted, seriesVariable, table, tableRow, usage } from './elements.js';
import { absent, bytes, count, duration, latency } from './format.js';

/** @import { ClusterStatus, InstanceView, NodeReport, NodeStatus } from '../status' */
/** @import { Child, Column, Tone } from './elements.js' */

/** @type {Record<NodeStatus['state'], Tone>} */
const stateTones = { ready: 'good', unready: 'warn', stale: 'bad', unreachable: 'bad' };

/**
 * The node's report, unless it is an old one.
 * @param {NodeStatus} node
 */
export function freshReport(node) {
  return node.state === 'ready' || node.state === 'unready' ? node.report : null;
}

/**
 * Whether an old report is at hand, `stale` or `unreachable`, matters only to programs.
 * @param {ClusterStatus} status
 * @param {NodeStatus} node
 */
function stateInWords(status, node) {
  if (freshReport(node) !== null) return node.state;
  return status.health === 'stale' ? 'unknown' : 'no answer';
}

/** @param {ClusterStatus} status */
export function servesClients(status) {
  return status.nodes.some((node) => node.report?.serves_clients);
}

/**
 * The names of the ports that plugins serve.
 * @param {ClusterStatus} status
 */
export function frontendNames({ nodes }) {
  return [...new Set(nodes.flatMap((node) => Object.keys(node.addresses.frontends)))];
}

/**
 * A node counts the calls of a frontend, but knows neither the names nor the latency of requests.
 * @param {ClusterStatus} status
 */
export function servesOnlyFrontends(status) {
  return frontendNames(status).length > 0 && status.nodes.every((node) => !node.addresses.redis);
}

/** @param {ClusterStatus} status @param {NodeStatus} node @param {InstanceView} view */
function role(status, node, view) {
  const leads = status.instances.some(
    (instance) => instance.name === view.name && instance.leader === node.name);
  const name = view.leads && !leads ? 'deposed' : view.role;
  const text = status.instances.length > 1 ? `${view.name}: ${name}` : name;
  return badge(leads ? 'accent' : 'plain', text);
}

/**
 * The greatest lag that a leader reports for the node.
 * @param {ClusterStatus} status @param {NodeStatus} node
 */
function lag(status, node) {
  const lags = status.instances.flatMap((instance) => Object.entries(instance.follower_lag))
    .filter(([name]) => name === node.name).map(([, entries]) => entries);
  return lags.length === 0 ? null : Math.max(...lags);
}

/** @param {NodeReport} report */
function diskUsage({ data_bytes: data, disk_free_bytes: free, disk_total_bytes: total }) {
  if (total === 0) return muted(absent);
  return usage([bytes(data), muted(` data, ${bytes(free)} free`)], 1 - free / total);
}

/**
 * @param {ClusterStatus} status
 * @returns {(Column & { cell: (report: NodeReport, node: NodeStatus) => Child })[]}
 */
function figureColumns(status) {
  /** @type {(value: number | null | undefined, format: (value: number) => string) => Child} */
  const figure = (value, format) => (typeof value === 'number' ? format(value) : muted(absent));
  /** @type {ReturnType<typeof figureColumns>} */
  const load = servesClients(status) ? [
    { title: 'Clients', numeric: true, cell: (report) => count(report.clients) },
    { title: servesOnlyFrontends(status) ? 'Calls/s' : 'Commands/s', numeric: true,
      cell: (report) => figure(report.load.commands_per_second.at(-1), count) },
  ] : [
    { title: 'Messages/s', numeric: true,
      cell: (report) => figure(report.load.messages_per_second.at(-1), count) },
  ];
  if (servesClients(status) && !servesOnlyFrontends(status)) {
    load.push({ title: 'Median latency', numeric: true,
      cell: (report) => figure(report.load.command_p50_us.at(-1) || null, latency) });
  }
  /** @type {ReturnType<typeof figureColumns>} */
  const replication = status.instances.some((instance) => instance.kind === 'object') ? [
    { title: 'Lag (entries)', numeric: true, cell: (_, node) => figure(lag(status, node), count) },
  ] : [];
  return [
    { title: 'Role',
      cell: (report, node) =>
        element('div', 'row', ...report.instances.map((view) => role(status, node, view))) },
    ...replication,
    ...load,
    { title: 'Memory',
      cell: ({ memory_resident_bytes: used, memory_limit_bytes: limit }) =>
        usage([bytes(used), muted(` of ${bytes(limit)}`)], used / limit) },
    { title: 'Disk', cell: diskUsage },
    { title: 'Uptime', numeric: true, cell: (report) => duration(report.uptime_seconds) },
    { title: 'Version', cell: (report) => muted(report.version) },
  ];
}

/** @param {string} text @param {number} columns */
function wideCell(text, columns) {
  const cell = element('td', '', text);
  cell.colSpan = columns;
  return cell;
}

/** @param {ClusterStatus} status @param {NodeStatus} node */
function silence(status, node) {
  const since = node.report === null
    ? 'No answer' : `Last answered ${duration(node.age_ms / 1000)} ago`;
  const behind = lag(status, node);
  const unit = behind === 1 ? 'entry' : 'entries';
  const tail = behind === null ? '' : ` Its lag is ${count(behind)} ${unit}.`;
  return `${since}: ${node.reason}.${tail}`;
}

/** @param {ClusterStatus} status */
export function nodesTable(status) {
  const figures = figureColumns(status);
  const columns = [{ title: 'Node' }, { title: 'State' }, ...figures];
  return table(columns, status.nodes.flatMap((node, position) => {
    const swatch = element('span', 'swatch');
    swatch.style.background = `var(${seriesVariable(position)})`;
    const report = freshReport(node);
    const row = tableRow(columns, [
      element('span', 'node-name', swatch, node.name),
      badge(stateTones[node.state], stateInWords(status, node)),
      ...(report === null ? [] : figures.map(({ cell }) => cell(report, node))),
    ]);
    row.dataset['node'] = node.name;
    if (report === null) {
      row.classList.add('silent');
      row.append(wideCell(silence(status, node), figures.length));
    }
    if (node.state !== 'unready') return [row];
    return [row, element('tr', 'reason', wideCell(node.reason, columns.length))];
  }));
}
