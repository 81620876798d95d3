// SPDX-License-Identifier: Apache-2.0
//
// Numbers, sizes and times as the page prints them.

export const absent = '–';

/** @param {number} value */
export function count(value) {
  return Math.round(value).toLocaleString('en-US');
}

/** @param {number} value */
function rounded(value) {
  return value < 10 ? String(Number(value.toFixed(1))) : count(value);
}

/** @param {number} value */
export function bytes(value) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const unit = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), units.length - 1);
  return `${rounded(value / 1024 ** unit)} ${units[unit]}`;
}

/** @param {number} microseconds */
export function latency(microseconds) {
  if (microseconds < 1e3) return `${rounded(microseconds)} µs`;
  if (microseconds < 1e6) return `${rounded(microseconds / 1e3)} ms`;
  return `${rounded(microseconds / 1e6)} s`;
}

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 120) return `${Math.floor(seconds)} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} days`;
}

/**
 * The local time, with the date unless it is today's.
 * @param {number} unixMs
 */
export function clockTime(unixMs) {
  const date = new Date(unixMs);
  const time = date.toLocaleTimeString('en-GB');
  if (date.toDateString() === new Date().toDateString()) return time;
  return `${date.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} ${time}`;
}

/** @param {string[]} names @param {number} most A longer list is abbreviated. */
export function nameList(names, most = 9) {
  if (names.length <= most) return names.join(', ');
  const shown = Math.floor(most / 2);
  return `${names.slice(0, shown).join(', ')} and ${names.length - shown} more`;
}
