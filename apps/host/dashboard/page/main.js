// SPDX-License-Identifier: Apache-2.0
//
// Polls `/status` and draws it. If the node that serves the page stops answering, everything that
// it said is out of date: the page then shows no health, no leader and no current figure.
import { drawCharts } from './charts.js';
import { eventsTable, pluginsTable, routesTable } from './details.js';
import { advice, byId, element, show } from './elements.js';
import { duration } from './format.js';
import { instanceCard } from './instances.js';
import { nodesTable, servesClients, servesOnlyFrontends } from './nodes.js';
import { frequentNames, linksTable } from './traffic.js';

/** @import { ClusterStatus, Diagnosis } from '../status' */
/** @import { Tone } from './elements.js' */

const pollPauseMs = 1000;
/** A node may pause for 1.6 s between rounds, and then wait 1 s for its peers. */
const requestTimeoutMs = 4000;
/** A status that has not been renewed for this long is stale, even if no request has failed. */
const staleAfterMs = 4000;

/** @type {Record<ClusterStatus['health'], [Tone, string]>} */
const headlines = {
  healthy: ['good', 'Healthy'],
  partial: ['plain', 'Partly checked'],
  degraded: ['warn', 'Degraded'],
  unavailable: ['bad', 'Unavailable'],
  stale: ['bad', 'Stale'],
};

/** @type {{ status: ClusterStatus, monotonicMs: number, wallMs: number } | null} */
let latest = null;
let requestFailed = false;

/** The monotonic clock may stand still while the computer sleeps, and the wall clock may be set. */
function ageMs() {
  if (latest === null) return Infinity;
  return Math.max(performance.now() - latest.monotonicMs, Date.now() - latest.wallMs);
}

function isStale() {
  return requestFailed || ageMs() > staleAfterMs;
}

/**
 * What is left of a status that cannot be renewed.
 * @param {ClusterStatus} status
 * @returns {ClusterStatus}
 */
function outdated(status) {
  const age = ageMs();
  const reason = `the page has no connection to ${status.observer}`;
  return {
    ...status,
    health: 'stale',
    impact: `${status.observer}, which serves this page, last answered ${duration(age / 1000)} ` +
      'ago. The state of the cluster is unknown here; try the dashboard of another node.',
    diagnoses: [],
    nodes: status.nodes.map((node) => ({
      ...node, reason, age_ms: node.age_ms + age,
      state: node.report === null ? 'unreachable' : 'stale',
    })),
    instances: status.instances.map((instance) => ({
      ...instance, available: false, leader: '', follower_lag: {}, quota_bytes: 0, firings: [],
      groups: [], keys: -1,
    })),
  };
}

/** @param {Tone} tone @param {string} title @param {string} text @param {...Node} rest */
function banner(tone, title, text, ...rest) {
  return element('div', `banner ${tone}`, element('strong', '', title), ' ', text, ...rest);
}

/** @param {Diagnosis} warning */
function warningBanner({ cause, next_step: step }) {
  return banner('warn', 'Warning', cause, advice([['Next step', step]]));
}

function draw() {
  if (latest === null) {
    show('health', requestFailed ? banner('bad', 'No answer', 'The node does not answer.')
      : banner('plain', 'Connecting', 'The node is asking its peers.'));
    return;
  }
  const status = isStale() ? outdated(latest.status) : latest.status;
  const [tone, title] = headlines[status.health];
  document.title = `${status.deployment} – Parley`;
  document.body.classList.toggle('stale', status.health === 'stale');
  byId('content').hidden = false;
  show('deployment', status.deployment);
  show('observer', `as seen by ${status.observer}`);
  const faults = status.diagnoses.filter(({ effect }) => effect !== 'warning')
    .map(({ cause, next_step: step }) => advice([['Cause', cause], ['Next step', step]]));
  show('health', banner(tone, title, status.impact, ...faults),
    ...status.diagnoses.filter(({ effect }) => effect === 'warning').map(warningBanner));
  show('nodes', nodesTable(status));
  show('instances', ...status.instances.map((instance) => instanceCard(status, instance)));
  byId('traffic').hidden = !servesClients(status) || servesOnlyFrontends(status);
  show('commands', frequentNames(status, 'commands'));
  show('errors', frequentNames(status, 'errors'));
  show('links', linksTable(status));
  show('routes', routesTable(status));
  show('events', eventsTable(status));
  show('plugins', pluginsTable(status));
  drawCharts(status);
}

async function poll() {
  try {
    const signal = AbortSignal.timeout(requestTimeoutMs);
    const asked = Date.now();
    // A URL that contains a user name and password, as for a proxy, cannot be fetched.
    const url = new URL('status', location.origin + location.pathname);
    const response = await fetch(url, { signal, cache: 'no-store' });
    if (!response.ok) throw new Error(`HTTP ${response.status}`);
    const status = /** @type {ClusterStatus} */ (await response.json());
    if (Date.now() - asked > requestTimeoutMs) throw new Error('the answer is too old');
    latest = { status, monotonicMs: performance.now(), wallMs: Date.now() };
    requestFailed = false;
  } catch {
    requestFailed = true;
  }
  setTimeout(poll, pollPauseMs);
  draw();
}

function drawIfStale() {
  if (isStale()) draw();
}

setInterval(drawIfStale, 500);
document.addEventListener('visibilitychange', drawIfStale);
draw();
void poll();
