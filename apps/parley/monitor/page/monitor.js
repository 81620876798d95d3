// SPDX-License-Identifier: Apache-2.0
//
// The dashboards' page. The choices are kept in the URL, so that a view can be shared.
import { badge, byId, element, show } from './elements.js';
import { clockTime, nameList } from './format.js';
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

/** @param {string} tone @param {string} title @param {...(Node | string)} rest */
function banner(tone, title, ...rest) {
  return element('div', `banner ${tone}`, element('strong', '', title), ...rest);
}

/** @param {string} name @param {Alert[]} alerts Of one rule. */
function alertBanner(name, alerts) {
  const firing = alerts.filter(({ state }) => state === 'firing');
  const shown = firing.length > 0 ? firing : alerts;
  const tone = firing.some(({ labels }) => labels['severity'] === 'critical') ? 'bad' : 'warn';
  const link = element('a', '', 'Runbook');
  link.href = shown[0]?.annotations['runbook_url']?.match(/runbooks\/[\w.#-]+$/)?.[0] ??
    'runbooks/alerts.html';
  const summaries = shown.map(({ annotations }) => annotations['summary'] ?? '').sort();
  return banner(tone, name, badge('plain', firing.length > 0 ? 'firing' : 'pending'),
    ` ${nameList(summaries, 6)}`, link);
}

/** @param {string} deployment @param {Map<string, Labels>} scraped */
async function healthBanners(deployment, scraped) {
  if (scraped.size === 0) return [banner('warn', 'No data', 'The job "parley" has no samples.')];
  const rules = await prometheus.rules();
  if (rules.length === 0) return [banner('warn', 'No alert rules', 'Load rules/node.yml.')];
  const fires = (/** @type {Alert[]} */ all) => Number(all.some(({ state }) => state === 'firing'));
  rules.sort((a, b) => fires(b.alerts) - fires(a.alerts));
  const banners = rules.flatMap(({ name, alerts }) => {
    // A deployment without targets is not in the menu, so its alerts are always shown.
    const own = alerts.filter(({ labels }) => deploymentOf(labels) === deployment ||
      !scraped.has(deploymentOf(labels)));
    return own.length === 0 ? [] : [alertBanner(name, own)];
  });
  return banners.length > 0 ? banners : [banner('plain', 'No alerts', 'None is pending or fires.')];
}

async function chooseDashboard() {
  const all = new Map(definitions.dashboards.map(({ title, grafana }) => [title, grafana.panels]));
  for (const [title, group] of await metricGroups(prometheus)) all.set(title, group);
  const wanted = all.get(choose('dashboard', [...all.keys()])) ?? [];
  if (JSON.stringify(wanted) === JSON.stringify(panels.map((one) => one.definition))) return;
  for (const { chart } of panels) chart?.destroy();
  panels = wanted.map((definition) => new Panel(definition));
  byId('content').replaceChildren(...panels.map(({ node }) => node));
}

async function refresh() {
  const targets = await prometheus.current('up{job="parley"}');
  const deployments = new Map(targets.map(({ metric }) => [deploymentOf(metric), metric]));
  const deployment = choose('deployment', [...deployments.keys()].sort(), definitions.deployment);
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
  const view = { cluster, filtered: filters.join(), start: end - seconds, end, step };
  show('health', ...await healthBanners(deployment, deployments));
  await chooseDashboard();
  await Promise.all(panels.map(
    (panel) => panel.update(prometheus, view).catch((error) => panel.showFailure(error, view))));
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
