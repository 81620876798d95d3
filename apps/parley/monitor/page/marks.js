// SPDX-License-Identifier: Apache-2.0
//
// Applies and elections as vertical lines on the charts, from a Grafana dashboard's annotations.
import { element, muted, themeColor } from './elements.js';
import { clockTime, nameList } from './format.js';
import { expand, seriesName } from './prometheus.js';

/** @import { Chart } from 'chart.js' */
/** @import { Annotation, Marks, View } from '../definitions' */
/** @import { Prometheus } from './prometheus.js' */

/** @type {Record<string, string>} By the names of Grafana's colours. */
const colors = { purple: '--series-3', gray: '--text' };

/**
 * @param {Prometheus} prometheus @param {Annotation} annotation @param {View} view
 * @returns {Promise<Marks>} The latest event comes first.
 */
export async function findMarks(prometheus, { name, expr, titleFormat, iconColor }, view) {
  const series = await prometheus.history(expand(expr, view.cluster, view), view);
  const events = series.flatMap(({ metric, values = [] }) =>
    values.map(([time]) => ({ time, text: seriesName(titleFormat, metric) })));
  events.sort((a, b) => b.time - a.time);
  return { name, color: colors[iconColor] ?? '--muted', events };
}

/** @param {Marks[]} marks */
export function marksLegend(marks) {
  return marks.filter(({ events }) => events.length > 0).map(({ name, color, events }) => {
    const texts = events.map(({ time, text }) => `${clockTime(1000 * time)} ${text}`);
    const entry = element('span', 'mark', `${name} `, muted(nameList(texts, 6)));
    entry.style.borderColor = `var(${color})`;
    return entry;
  });
}

/** @param {Pick<Chart, 'ctx' | 'chartArea' | 'scales'>} chart @param {Marks[]} marks */
export function drawMarks({ ctx, chartArea, scales }, marks) {
  ctx.save();
  ctx.setLineDash([4, 4]);
  ctx.lineWidth = 1;
  for (const { color, events } of marks) {
    ctx.strokeStyle = themeColor(color);
    ctx.lineDashOffset += 4; // Two kinds of event at the same time both stay visible.
    ctx.beginPath();
    for (const { time } of events) {
      const x = Math.floor(scales['x']?.getPixelForValue(time) ?? NaN) + 0.5;
      ctx.moveTo(x, chartArea.top);
      ctx.lineTo(x, chartArea.bottom);
    }
    ctx.stroke();
  }
  ctx.restore();
}
