// SPDX-License-Identifier: Apache-2.0
//
// The dashboards' page. The choices are kept in the URL, so that a view can be shared.
import { byId, show } from './elements.js';
import { clockTime } from './format.js';
import { banner, showAlerts, verdictBanner } from './health.js';
import { findMarks, marksLegend } from './marks.js';
import { metricGroups } from './metric_groups.js';
import { Panel } from './panel.js';
import { Prometheus } from './prometheus.js';

/** @import { Alert, Definitions, Labels } from '../definitions' */

const refreshMs = 5000;
const ranges = new Map([['5 minutes', 300], ['30 minutes', 1800], ['3 hours', 10_800],
  ['24 hours', 86_400], ['7 days', 604_800]]);
/** These labels tell the deployments in one Prometheus apart. */
const deploymentLabels = ['deployment', 'namespace', 'service'];
const everything = '(all)';

/** @type {Definitions} */
const definitions = await (await fetch('dashboards.json', { cache: 'no-cache' })).json();
const isServedByPrometheus = /\/user\/(index\.html)?$/.test(location.pathname);
const prometheus = new Prometheus(isServedByPrometheus ? '..' : definitions.prometheus);
const choices = new URLSearchParams(location.search);
/** @type {Panel[]} */
let panels = [];

/**
 * Fills a menu, and returns what is chosen in it.
 * @param {string} id @param {string[]} options @param {string} [preferred]
 */
function choose(id, options, preferred) {
  const chosen = options.find((one) => one === (choices.get(id) ?? preferred)) ?? options[0] ?? '';
  show(id, ...options.map((one) => new Option(one, one, one === chosen)));
  const menu = /** @type {HTMLSelectElement} */ (byId(id));
  if (menu.value !== chosen) menu.value = chosen;
  return chosen;
}

/** @param {Labels} labels */
function deploymentOf(labels) {
  return deploymentLabels.flatMap((name) => labels[name] ?? []).join('/') || definitions.deployment;
}

/** @param {string} deployment @param {Map<string, Labels>} scraped @param {string} selector */
async function showHealth(deployment, scraped, selector) {
  const rules = await prometheus.rules();
  // For five minutes after its restart, Prometheus also returns the verdict from before it.
  const series = `instance:parley_condition:verdict{${selector}}`;
  const verdict = await prometheus.current(
    `${series} and timestamp(${series}) == scalar(max(timestamp(${series}))) > time() - 30`);
  const rows = verdict.map(({ metric }) => metric);
  show('health', verdictBanner(rows, rules, scraped.has(deployment)));
  // A deployment without targets is not in the menu, so its alerts are always shown.
  const isShown = (/** @type {Alert} */ { labels }) => labels['severity'] !== 'none' &&
    (deploymentOf(labels) === deployment || !scraped.has(deploymentOf(labels)));
  showAlerts(rules.map(({ name, alerts = [] }) => ({ name, alerts: alerts.filter(isShown) })));
}

async function chooseDashboard() {
  const all = new Map(definitions.dashboards.map(({ title, grafana }) => [title, grafana.panels]));
  for (const [title, group] of await metricGroups(prometheus)) all.set(title, group);
  // This page shows the verdict above every dashboard.
  const wanted = (all.get(choose('dashboard', [...all.keys()])) ?? [])
    .filter(({ title, type }) => type !== 'table' || title !== 'Verdict');
  if (JSON.stringify(wanted) === JSON.stringify(panels.map((one) => one.definition))) return;
  for (const { chart } of panels) chart?.destroy();
  panels = wanted.map((definition) => new Panel(definition));
  byId('content').replaceChildren(...panels.map(({ node }) => node));
}

async function refresh() {
  const targets = await prometheus.current('up{job="parley"}');
  const deployments = new Map(targets.map(({ metric }) => [deploymentOf(metric), metric]));
  // If the chosen deployment loses its targets, another one's verdict must not take its place.
  const names = new Set([...deployments.keys(), ...choices.getAll('deployment')]);
  const deployment = choose('deployment', [...names].sort(), definitions.deployment);
  if (deployment === definitions.deployment) choices.set('deployment', deployment);
  const cluster = ['job="parley"', ...deploymentLabels.map(
    (name) => `${name}=${JSON.stringify(deployments.get(deployment)?.[name] ?? '')}`)].join();
  const filters = [cluster];
  const menus = { node: ['instance'], object: ['exported_instance', 'object'] };
  for (const [id, labels] of Object.entries(menus)) {
    const chosen = choose(id, [everything, ...await prometheus.valuesOf(labels[0] ?? '', cluster)]);
    // A series without the label stays, such as the disk of a node when an object is chosen.
    const pattern = JSON.stringify(`${chosen.replace(/[^\w]/g, '\\$&')}|`);
    if (chosen !== everything) filters.push(...labels.map((label) => `${label}=~${pattern}`));
  }
  const seconds = ranges.get(choose('range', [...ranges.keys()])) ?? 0;
  const end = Math.floor(await prometheus.now());
  const step = seconds / 150;
  const scrape = await prometheus.scrapeInterval(cluster);
  const rateSeconds = Math.max(60, 4 * scrape, step + scrape); // As in Grafana.
  const view = { cluster, filtered: filters.join(), start: end - seconds, end, step, rateSeconds };
  await showHealth(deployment, deployments, cluster);
  const marks = await Promise.all((definitions.dashboards[0]?.grafana.annotations.list ?? [])
    .map((annotation) => findMarks(prometheus, annotation, view)));
  show('marks', ...marksLegend(marks));
  await chooseDashboard();
  await Promise.all(panels.map((panel) =>
    panel.update(prometheus, view, marks).catch((error) => panel.showFailure(error, view))));
  show('updated', `Updated ${clockTime(1000 * end)}`);
}

byId('choices').addEventListener('change', ({ target }) => {
  if (target instanceof HTMLSelectElement) choices.set(target.id, target.value);
  history.replaceState(null, '', `?${choices}`);
});

for (;;) {
  const shown = String(choices);
  try {
    await refresh();
    document.body.classList.remove('stale');
  } catch (error) {
    document.body.classList.add('stale');
    const advice = isServedByPrometheus ? '' : ` This browser must reach ${prometheus.url}, ` +
      `whose --web.cors.origin must admit ${location.origin}.`;
    show('health',
      banner('bad', 'Prometheus does not answer', `The panels are stale. ${error}.${advice}`));
  }
  if (shown !== String(choices)) continue;
  await new Promise((resolve) => {
    byId('choices').onchange = resolve;
    setTimeout(resolve, refreshMs);
  });
}
