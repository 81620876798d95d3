// SPDX-License-Identifier: Apache-2.0
//
// A client of Prometheus's HTTP API.

/** @import { Labels, Rule, Series, View } from '../definitions' */

const sharedLabels = ['__name__', 'job', 'deployment', 'namespace', 'service'];

/** @param {string} pattern @param {Labels} labels */
export function seriesName(pattern, labels) {
  return pattern.replace(/\{\{(\w+)\}\}/g, (_, name) => labels[name] ?? '') ||
    Object.keys(labels).filter((name) => !sharedLabels.includes(name))
      .map((name) => labels[name]).join(' ');
}

/** Sets Grafana's variables. @param {string} expr @param {string} selector @param {View} view */
export function expand(expr, selector, view) {
  return expr.replaceAll('$__rate_interval', `${view.rateSeconds}s`)
    .replaceAll('$__interval', `${view.step}s`).replaceAll('job="$job"', () => selector);
}

export class Prometheus {
  /** @param {string} url */
  constructor(url) {
    this.url = url.replace(/\/+$/, '');
  }

  /** @param {string} route @param {Record<string, string>} parameters */
  async ask(route, parameters) {
    const response = await fetch(`${this.url}/api/v1/${route}?${new URLSearchParams(parameters)}`,
      { signal: AbortSignal.timeout(20_000) });
    const answer = await response.json().catch(() => ({ error: `status ${response.status}` }));
    if (answer.status !== 'success') throw new Error(answer.error);
    return answer.data;
  }

  /** The server's clock, which may differ from the browser's. @returns {Promise<number>} */
  async now() {
    return (await this.ask('query', { query: 'time()' })).result[0];
  }

  /** @param {string} query @returns {Promise<Series[]>} */
  async current(query) {
    return (await this.ask('query', { query })).result;
  }

  /** @param {string} query @param {View} view @returns {Promise<Series[]>} */
  async history(query, { start, end, step }) {
    const times = { start: String(start), end: String(end), step: String(step) };
    return (await this.ask('query_range', { query, ...times })).result;
  }

  /** The seconds between the last two scrapes, or 0 before the second. @param {string} selector */
  async scrapeInterval(selector) {
    // irate() divides by that time: the rise of a series, or its value if it has fallen.
    const series = `scrape_duration_seconds{${selector}}`;
    const [found] = await this.current(
      `quantile(0.5, (idelta(${series}[10m]) > 0 or ${series}) / (irate(${series}[10m]) > 0))`);
    return Math.round(Number(found?.value?.[1] ?? 0));
  }

  /** @param {string} label @param {string} selector @returns {Promise<string[]>} */
  valuesOf(label, selector) {
    return this.ask(`label/${label}/values`, { 'match[]': `{${selector}}` });
  }

  /** @returns {Promise<Record<string, { type: string, help: string }[]>>} */
  metadata() {
    return this.ask('metadata', {});
  }

  /** Parley's rules. @returns {Promise<Rule[]>} */
  async rules() {
    /** @type {{ rules: Rule[] }[]} */
    const groups = (await this.ask('rules', {})).groups;
    return groups.flatMap(({ rules }) => rules).filter(({ name }) => /^Parley|:parley_/.test(name));
  }
}
