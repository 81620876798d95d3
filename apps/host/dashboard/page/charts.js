// SPDX-License-Identifier: Apache-2.0
//
// The charts of the last two minutes, with one line per node. The line of a node that does not
// answer is dashed, and ends where its last report did.
import { byId, element, seriesVariable, themeColor } from './elements.js';
import { absent, count, latency } from './format.js';
import { freshReport, servesClients, servesOnlyFrontends } from './nodes.js';

/** @import { Chart, ChartOptions } from 'chart.js' */
/** @import { ClusterStatus, LoadSeries, NodeStatus } from '../status' */

/**
 * @typedef {object} Quantity
 * @property {string} title
 * @property {string} caption
 * @property {keyof LoadSeries} column
 * @property {boolean} isLatency Then 0 means no sample, and the heading shows the worst node.
 */
/**
 * @typedef {object} Panel
 * @property {Chart<'line', { x: number, y: number }[]>} chart
 * @property {HTMLElement} figure
 * @property {HTMLElement} notice
 */

const windowSeconds = 120;
/** @type {Quantity} */
const diskSync = {
  title: 'Disk sync', caption: 'Time to write and sync one batch, 99th percentile',
  column: 'sync_p99_us', isLatency: true,
};
/** @type {Quantity} */
const stepLatency = {
  title: 'Latency', caption: 'Time to process an input, sampled once in 64',
  column: 'step_p99_us', isLatency: true,
};
/** @type {Quantity[]} */
const frontendQuantities = [
  { title: 'Throughput', caption: 'Calls of the frontends per second; requests can share a call',
    column: 'commands_per_second', isLatency: false },
  stepLatency,
  diskSync,
];
/** @type {Quantity[]} */
const clientQuantities = [
  { title: 'Throughput', caption: 'Redis commands per second',
    column: 'commands_per_second', isLatency: false },
  { title: 'Latency', caption: 'Time to answer a command or batch, 99th percentile',
    column: 'command_p99_us', isLatency: true },
  diskSync,
];
/** @type {Quantity[]} */
const protocolQuantities = [
  { title: 'Throughput', caption: 'Protocol messages received per second',
    column: 'messages_per_second', isLatency: false },
  stepLatency,
  diskSync,
];

/** @type {Map<Quantity, Panel>} */
const panels = new Map();

/** @param {Quantity} quantity @returns {ChartOptions<'line'>} */
function chartOptions(quantity) {
  const format = quantity.isLatency ? latency : count;
  const color = () => themeColor('--muted');
  const ago = (/** @type {number} */ x) => (x > -0.5 ? 'now' : `${Math.round(-x)} s ago`);
  return {
    animation: false,
    maintainAspectRatio: false,
    parsing: false,
    interaction: { mode: 'nearest', intersect: false },
    plugins: {
      legend: { display: false },
      tooltip: {
        callbacks: {
          title: ([item]) => ago(item?.parsed.x ?? 0),
          label: (item) => `${item.dataset.label}: ${format(item.parsed.y)}`,
        },
      },
    },
    scales: {
      x: {
        type: 'linear', min: -windowSeconds, max: 0,
        grid: { display: false, drawBorder: false },
        ticks: { color, count: 3, maxRotation: 0, align: 'inner', callback: (x) => ago(Number(x)) },
      },
      y: {
        beginAtZero: true, suggestedMax: 4,
        grid: { color: () => themeColor('--line'), drawBorder: false, tickLength: 0 },
        ticks: {
          color, padding: 6, precision: 0, maxTicksLimit: 5,
          callback: (y) => (y === 0 ? '0' : format(Number(y))),
        },
      },
    },
  };
}

/** @param {NonNullable<Window['Chart']>} library @param {Quantity} quantity */
function addPanel(library, quantity) {
  const canvas = element('canvas', '');
  canvas.role = 'img';
  canvas.ariaLabel = quantity.caption;
  const figure = element('span', 'figure');
  const notice = element('p', '', 'No samples in the last two minutes');
  byId('charts').append(element('div', 'card',
    element('div', 'row', element('h2', '', quantity.title), figure),
    element('p', 'caption', quantity.caption),
    element('div', 'plot', canvas, notice)));
  library.defaults.font.family = getComputedStyle(document.body).fontFamily;
  library.defaults.font.size = 11;
  /** @type {Panel['chart']} */
  const chart = new library(
    canvas, { type: 'line', data: { datasets: [] }, options: chartOptions(quantity) });
  panels.set(quantity, { chart, figure, notice });
}

/** @param {Quantity} quantity @param {NodeStatus} node @param {number} position */
function line(quantity, node, position) {
  const load = node.report?.load;
  const data = (load?.[quantity.column] ?? [])
    .map((y, i) => ({ x: -(node.age_ms + (load?.age_ms[i] ?? 0)) / 1000, y }))
    .filter(({ x, y }) => x >= -windowSeconds && (y > 0 || !quantity.isLatency));
  const gapSeconds = 2.5;
  const isolated = data.map(({ x }, i) => x - (data[i - 1]?.x ?? -Infinity) > gapSeconds &&
    (data[i + 1]?.x ?? Infinity) - x > gapSeconds);
  const color = themeColor(seriesVariable(position));
  return {
    label: node.name, data, borderColor: color, backgroundColor: color, borderWidth: 1.5,
    borderDash: freshReport(node) === null ? [3, 3] : [],
    borderJoinStyle: /** @type {const} */ ('round'),
    pointRadius: isolated.map((alone) => (alone ? 1.5 : 0)),
    spanGaps: gapSeconds,
  };
}

/**
 * The latest value of the nodes that answer: their sum, or their worst latency.
 * @param {Quantity} quantity @param {ClusterStatus} status
 */
function headline(quantity, status) {
  const values = status.nodes.flatMap(
    (node) => freshReport(node)?.load[quantity.column].slice(-1) ?? []);
  if (values.length === 0) return absent;
  if (!quantity.isLatency) return `${count(values.reduce((sum, value) => sum + value))}/s`;
  const worst = Math.max(...values);
  return worst === 0 ? absent : latency(worst);
}

/** @param {ClusterStatus} status */
export function drawCharts(status) {
  const library = window.Chart;
  if (library === undefined) {
    byId('charts').replaceChildren(element('p', 'card muted',
      'The charts are missing, because this node was built without Chart.js (libjs-chart.js).'));
    return;
  }
  const ofClients = servesOnlyFrontends(status) ? frontendQuantities : clientQuantities;
  const quantities = servesClients(status) ? ofClients : protocolQuantities;
  if (!quantities.every((quantity) => panels.has(quantity))) {
    for (const { chart } of panels.values()) chart.destroy();
    panels.clear();
    byId('charts').replaceChildren();
    for (const quantity of quantities) addPanel(library, quantity);
  }
  // The axis of a cluster that has just started is shorter.
  const oldest = Math.max(1, ...status.nodes.map(
    (node) => (node.age_ms + (node.report?.load.age_ms[0] ?? 0)) / 1000));
  const seconds = Math.min(30 * Math.ceil(oldest / 30), windowSeconds);
  for (const [quantity, { chart, figure, notice }] of panels) {
    Object.assign(chart.options.scales?.['x'] ?? {}, { min: -seconds });
    chart.data.datasets = status.nodes.map((node, position) => line(quantity, node, position));
    const empty = chart.data.datasets.every(({ data }) => data.length === 0);
    notice.hidden = !empty;
    chart.canvas.style.visibility = empty ? 'hidden' : '';
    figure.textContent = headline(quantity, status);
    chart.update();
  }
}
