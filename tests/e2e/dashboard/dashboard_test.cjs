// SPDX-License-Identifier: Apache-2.0
//
// The dashboard in headless Chromium, against real nodes. run.sh starts it.
'use strict';
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { checkLayouts, open, shows } = require('./browser.cjs');
const { Cluster } = require('./cluster.cjs');
require('./diagrams_test.cjs'); // Its tests share the browser with these.

/** @import { Page } from 'playwright-core' */
/** @import { ClusterStatus } from '../../../apps/host/dashboard/status' */

const replicas = ['r1', 'r2', 'r3'];
const hostile = '<img src=x onerror=alert(1)><b>&amp;';

/** Waits until a chart has a line above zero. @param {Page} page @param {number} position */
function hasLine(page, position) {
  return page.waitForFunction((i) => {
    const canvas = document.querySelectorAll('canvas')[i];
    return canvas && window.Chart?.getChart(canvas)?.data.datasets.some(
      ({ data }) => data.some((point) => /** @type {{ y: number }} */ (point).y > 0));
  }, position);
}

/** @param {Page} page */
async function leaderOn(page) {
  const row = page.locator('tr[data-node]').filter({ has: page.locator('.badge.accent') });
  return String(await row.getAttribute('data-node'));
}

/**
 * Waits until the page names exactly this one cause, and checks its next step.
 * @param {Page} page @param {string} verdict @param {string} cause @param {RegExp} step
 */
async function diagnoses(page, verdict, cause, step) {
  await shows(page, '#health .banner',
    new RegExp(`^${verdict}(?!.*Cause.*Cause).*Cause${RegExp.escape(cause)}`));
  assert.match(await page.locator('#health dd').nth(1).innerText(), step);
}

test('a store is shown with its load, and a killed leader gives no answer', async (context) => {
  const cluster = await Cluster.create(context, 'kv.toml');
  for (const node of replicas) cluster.start(node);
  const page = await open(context, `${cluster.url('r1')}/`);
  assert.equal(page.url(), `${cluster.url('r1')}/dashboard`);
  await shows(page, '#health', 'Healthy');
  const load = replicas.map((node) => cluster.spawn('redis-cli',
    ['-p', cluster.port(node, 'resp'), '-r', '-1', '-i', '0.02', 'SET', 'key', 'private-value']));
  for (const chart of [0, 1, 2]) await hasLine(page, chart);
  await shows(page, '#instances', /Memory quota: \d+ B of \d/);
  await shows(page, '#routes', /kv\s*r1, r2, r3\s*r1, r2, r3\s*tcp\s*hmac_sha256/);
  await shows(page, '#plugins', 'multi_paxos');
  await shows(page, '#instances', /tolerates 1 failure.*Keys: 1/);
  await shows(page, '#commands', /set\d/);
  await shows(page, '#links tr', new RegExp(`:${cluster.port('r1', 'resp')}.*r2: [\\d.]+ .?s`));
  await shows(page, '#events', 'is the leader');
  await shows(page, '#nodes td[data-label="Lag (entries)"]', /^\d+$/);
  await shows(page, '#nodes td[data-label="Disk"]', /iB data, .* free/);
  await checkLayouts(page, 'store');
  assert.doesNotMatch(await (await fetch(`${cluster.url('r1')}/status`)).text(), /private-value/);
  for (const client of load) client.kill();

  const leader = await leaderOn(page);
  const observer = leader === 'r1' ? 'r2' : 'r1';
  await page.goto(cluster.url(observer));
  await shows(page, '#health', 'Healthy');
  cluster.signal(leader, 'SIGKILL');
  const row = `tr[data-node="${leader}"]`;
  await shows(page, `${row}.silent`, /no answer\s*Last answered \d+ s ago/);
  assert.equal(await page.locator(`${row} .badge`).count(), 1);
  assert.notEqual(await leaderOn(page), leader);
  await diagnoses(page, 'Degraded 2 of 3 nodes are ready', `No answer from ${leader}.`,
    new RegExp(`^Start ${leader}, .*replace-node`));
  await shows(page, '#events', `lost the link to ${leader}`);
  await shows(page, '#instances', 'tolerates no failure');
  await checkLayouts(page, 'outage');
  const down = replicas.filter((node) => node !== observer);
  for (const node of down) cluster.signal(node, 'SIGKILL');
  await diagnoses(page, 'Unavailable 0 of 3 nodes are ready', `No answer from ${down.join(', ')}.`,
    new RegExp(`^Start ${down.join(', ')}, .*backup-restore`));
  await checkLayouts(page, 'no_quorum');
  for (const node of down) cluster.start(node);
  await shows(page, '#health', 'Healthy');

  // The node that serves the page first hangs, and then dies.
  for (const signal of /** @type {const} */ (['SIGSTOP', 'SIGKILL'])) {
    await shows(page, '#health', 'Healthy');
    cluster.signal(observer, signal);
    await shows(page, 'body.stale #health', `Stale ${observer}, which serves this page`);
    assert.deepEqual(await page.locator('#nodes .badge, #instances .badge').allTextContents(),
      ['unknown', 'unknown', 'unknown', 'unknown']);
    assert.deepEqual(await page.locator('.figure').allTextContents(), ['–', '–', '–']);
    cluster.signal(observer, 'SIGCONT');
  }
  await checkLayouts(page, 'stale');
});

test('a program is shown with its firings and its dissemination chain', async (context) => {
  const cluster = await Cluster.create(context, 'paxos.toml', (text) => `${text}
[[dissemination]]
from = "proposers"
to = "acceptors"
stages = [{ use = "optimistic_quorum", escalate_after = "20ms" }]
`);
  cluster.start();
  const page = await open(context, cluster.url('a1'));
  await shows(page, '#health', 'Healthy');
  await fetch(`${cluster.url('p1')}/programs/paxos/input`,
    { method: 'POST', body: 'propose("private-value")' });
  await shows(page, '.firings .number', /^[1-9]/);
  await shows(page, '#instances', 'has a majority');
  await shows(page, '#routes tr', /p1, p2\s*a1, a2, a3.*optimistic_quorum\s*after 20ms/);
  await hasLine(page, 0);
  assert.doesNotMatch(await (await fetch(`${cluster.url('a1')}/status`)).text(), /private-value/);
  await checkLayouts(page, 'program');
});

test('a hierarchy is shown with its groups', async (context) => {
  const cluster = await Cluster.create(context, 'reliable_multicast.toml');
  cluster.start();
  const page = await open(context, cluster.url('c5'));
  await shows(page, '#health', '9 of 9 nodes are ready');
  await shows(page, '.group .group', /Group 3 of level 1.*c[789] \(leader\)/);
  assert.equal(await page.locator('.group .group .badge').count(), 9);
  await checkLayouts(page, 'hierarchy');
});

test('hostile text stays text', async (context) => {
  // Names in a deployment file cannot contain markup, but a path can, and a warning quotes it.
  const cluster = await Cluster.create(context, 'kv.toml',
    (text) => text.replace(/, resp = "[^"]*"/g, ''));
  fs.writeFileSync(path.join(cluster.folder, hostile), '', { mode: 0o600 });
  fs.appendFileSync(cluster.file, `auth_file = "${hostile}"\n`);
  cluster.start('r1');
  const page = await open(context, cluster.url('r1'));
  await shows(page, '#events', hostile);
  await shows(page, '#health', 'Unavailable');
  await shows(page, 'tr[data-node="r2"]', 'no answer');

  // A peer's report may contain anything, so here every free text of the status is replaced.
  const words = ['health', 'state', 'kind'];
  const text = await (await fetch(`${cluster.url('r1')}/status`)).text();
  /** @type {ClusterStatus} */
  const status = JSON.parse(
    text, (key, value) => (typeof value === 'string' && !words.includes(key) ? hostile : value));
  for (const instance of status.instances) {
    instance.firings = [{ transition: hostile, count: 1 }];
    instance.groups = [
      { level: 0, position: 0, epoch: 1, members: [{ host: hostile, position: 0, full: true }] }];
  }
  await page.route('**/status', (route) => route.fulfill({ json: status }));
  for (const part of ['h1', '#health', '#nodes', '.firings', '.group', '#routes', '#plugins']) {
    await shows(page, part, hostile);
  }
  assert.equal(await page.locator('main img, h1 img, b').count(), 0);
  await checkLayouts(page, 'hostile');
});

test('a page without Chart.js says that the charts are missing', async (context) => {
  const cluster = await Cluster.create(context, 'kv.toml');
  cluster.start('r1');
  const page = await open(context, cluster.url('r1'), (blank) => blank.route('**/chart.min.js',
    (route) => route.fulfill({ contentType: 'text/javascript', body: '' })));
  await shows(page, '#charts', 'built without Chart.js');
  await shows(page, '#nodes', /unready.*object kv: /);
});

test('the Prometheus dashboards show an outage', async (context) => {
  const cluster = await Cluster.create(context, 'kv.toml');
  for (const node of replicas) cluster.start(node);
  const url = await cluster.monitor();
  const page = await open(context, `${url}/user/`, async (blank) => {
    while (!(await fetch(`${url}/-/ready`)).ok) await blank.waitForTimeout(100);
  });
  await shows(page, '.stat.good', /Nodes not ready0 of 3/);
  cluster.spawn('redis-cli',
    ['-p', cluster.port('r1', 'resp'), '-r', '-1', '-i', '0.02', 'incr', 'n']);
  await shows(page, '.timeseries', /Commands by name.*incr [\d.]+\/s/i);
  await shows(page, '.stat.good', /Failures tolerated1/);
  await shows(page, '#health .good', 'Healthy');
  await shows(page, '.table', /^Nodes.*r1ready\d.*r2ready\d.*r3ready\d/);
  await shows(page, '.table', /^Leaders.*kvr\d$/);
  await checkLayouts(page, 'prometheus_healthy');
  cluster.signal('r3', 'SIGKILL');
  await shows(page, '.stat.warn', /Failures tolerated0/);
  await shows(page, '.stat.bad', /Nodes not ready1 of 3/);
  await shows(page, '.table tr', /node_silent.*r3Start the node/);
  await shows(page, '.timeseries', /Free disk.*r2 [\d.,]+ .iBr3 –$/);
  await diagnoses(page, 'Degraded', 'No answer: r3.', /^Start the node/);
  await shows(page, '.table', /^Nodes.*r3no answer–$/);
  await shows(page, '.table', /^Leaders.*Leaderkvr[12]$/);
  const link = page.locator('.banner').filter({ hasText: 'r3 is not responding' }).locator('a');
  assert.equal(await link.getAttribute('href'), 'runbooks/alerts.html#parleynodedown');
  await checkLayouts(page, 'prometheus');
  cluster.signal('r1', 'SIGKILL');
  await diagnoses(page, 'Unavailable Out of service: kv', 'No answer: r1, r3.', /backup-restore/);
  await shows(page, '.table', /^Leaders.*kvnone$/);
  await checkLayouts(page, 'prometheus_no_quorum');

  await page.selectOption('#dashboard', 'Metrics: links');
  await page.selectOption('#node', 'r2');
  await page.reload();
  await shows(page, '.legend', /^r2 \d+$/);
  await page.route('**/api/**', (route) => route.abort());
  await shows(page, 'body.stale .banner.bad', 'Prometheus does not answer');
});

test('an existing Prometheus shows a cut link, a slow disk and a full quota', async (context) => {
  const cluster = await Cluster.create(context, 'kv.toml', (text) => text
    .replace(/^store = .*/m, 'store = { use = "faulty" }')
    .replace(/^\[resp\]/m, '[resp]\nmemory_quota = "1MiB"'));
  cluster.start('r1');
  await cluster.startWithoutLink(context, 'r2', 'r3');
  await cluster.startWithoutLink(context, 'r3', 'r2');
  const prometheus = await cluster.ownPrometheus();
  const url = await cluster.monitor(['--prometheus-url', prometheus]);
  const page = await open(context, url, async (blank) => {
    while (!(await fetch(`${prometheus}/-/ready`).catch(() => null))?.ok) {
      await blank.waitForTimeout(100);
    }
  });
  await page.click('#alert-summary');
  await shows(page, '.banner', /ParleyLinkCut.*r2 cannot reach r3/);
  await diagnoses(page, 'Degraded', 'No link to a peer: r2, r3.', /^Check the network/);
  await checkLayouts(page, 'prometheus_cut_link');
  const own = await open(context, cluster.url('r1'));
  await diagnoses(own, 'Degraded', 'No working link between r2 and r3.', /^Check the network/);
  await checkLayouts(own, 'cut_link');
  await own.goto(cluster.url('r2'));
  await diagnoses(own, '(Degraded|Unavailable)', 'r2 has no working link to r3', /^Check the net/);
  await checkLayouts(own, 'cut_link_at_its_end');
  await own.goto('about:blank');
  fs.writeFileSync(path.join(cluster.folder, 'data/r1/faulty/faults'), 'sync_delay = 80\n');
  const load = setInterval(() => cluster.spawn('redis-cli', ['-p', cluster.port('r1', 'resp'),
    '-r', '3', 'append', 'log', 'x'.repeat(104_000)]), 1000);
  try {
    await shows(page, '.timeseries', /Errors by name.*OOM [\d.]+\/s/);
    await shows(page, '.stat.bad', /Fullest quota99.*kv/);
    await shows(page, '.stat.warn, .stat.bad', /Slowest disk sync.* r\d$/);
    await shows(page, '.timeseries', /Sync latency.*r1 (\d{3} ms|[\d.]+ s)/);
  } finally {
    clearInterval(load);
  }
  await shows(page, '.timeseries', /Unanswered pings.*r2 to r1 0r2 to r3 1/);
  await shows(page, '.stat.warn', /Failures tolerated0/);
  await shows(page, '.table', `127.0.0.1:${cluster.port('r3', 'resp')}`);
  await shows(page, '#health', /^Degraded.*No link to a peer: r2, r3/);
  await checkLayouts(page, 'faults');
});

test('an old comparison hides neither a later one nor a difference', async (context) => {
  const { folder } = await Cluster.create(context, 'kv.toml');
  const file = path.join(__dirname, '../../../monitoring/dashboards/parley.json');
  /** @type {{ panels: { title: string, targets?: { expr: string }[] }[] }} */
  const { panels } = JSON.parse(fs.readFileSync(file, 'utf8'));
  const expr = panels.find(({ title }) => title === 'Last comparison')?.targets?.[0]?.expr;
  // In each case, the panel must show the first result.
  const cases = [
    [['r1', 'kv', 'partial', 5], ['r2', 'kv', 'equal', 28]],
    [['r1', 'kv', 'different', 5], ['r1', 'jobs', 'equal', 28]],
    [['r1', 'jobs', 'equal', 28], ['r1', 'kv', 'equal', 5]],
  ];
  const tests = cases.map((rows) => {
    const results = rows.map(([node, object, outcome, value]) => {
      const place = `job="$job",instance="${node}",object="${object}"`;
      return { place, labels: `{${place},outcome="${outcome}"}`, value };
    });
    const shown = results.slice(0, 1).map(({ labels, value }) => ({ labels, value }));
    return {
      interval: '1m',
      input_series: results.flatMap(({ place, labels, value }) => [
        { series: `parley_state_comparison_age_seconds{${place}}`, values: `${value}` },
        { series: `parley_state_comparison${labels}`, values: '1' }]),
      promql_expr_test: [{ expr, eval_time: '0m', exp_samples: shown }],
    };
  });
  fs.writeFileSync(path.join(folder, 'panel.yml'), JSON.stringify({ tests }));
  execFileSync('promtool', ['test', 'rules', path.join(folder, 'panel.yml')]);
});
