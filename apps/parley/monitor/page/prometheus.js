// SPDX-License-Identifier: Apache-2.0
//
// A client of Prometheus's HTTP API.

/** @import { Alert, Series, View } from '../definitions' */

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

  /** @param {string} label @param {string} selector @returns {Promise<string[]>} */
  valuesOf(label, selector) {
    return this.ask(`label/${label}/values`, { 'match[]': `{${selector}}` });
  }

  /** @returns {Promise<Record<string, { type: string, help: string }[]>>} */
  metadata() {
    return this.ask('metadata', {});
  }

  /** Parley's alert rules. @returns {Promise<{ name: string, alerts: Alert[] }[]>} */
  async rules() {
    /** @type {{ rules: { name: string, alerts: Alert[] }[] }[]} */
    const groups = (await this.ask('rules', { type: 'alert' })).groups;
    return groups.flatMap(({ rules }) => rules).filter(({ name }) => name.startsWith('Parley'));
  }
}
