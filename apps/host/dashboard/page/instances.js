// SPDX-License-Identifier: Apache-2.0
//
// One card per object or program: its leader and quota, the firings of its transitions, and the
// groups of its hierarchy.
import { badge, code, countBars, element, muted, usage } from './elements.js';
import { bytes, count, duration } from './format.js';
import { freshReport } from './nodes.js';

/** @import { ClusterStatus, Group, GroupMember, InstanceStatus } from '../status' */
/** @import { Child } from './elements.js' */

/** @param {InstanceStatus} instance @returns {Child[]} */
function firingBars({ firings }) {
  if (firings.length === 0) return [];
  return [
    element('h3', '', 'Firings per transition, on the nodes that answer, since each started'),
    countBars('accent', firings.map((fired) => [fired.transition, fired.count])),
  ];
}

/** @param {ClusterStatus} status @param {GroupMember} member @param {boolean} leads */
function componentBadge(status, { host, full }, leads) {
  const state = status.nodes.find((node) => node.name === host)?.state;
  if (state === 'stale' || state === 'unreachable') return badge('bad', `${host} (no answer)`);
  if (!full) return badge('warn', `${host} (candidate)`);
  return leads ? badge('accent', `${host} (leader)`) : badge('plain', host);
}

/**
 * @param {ClusterStatus} status
 * @param {Set<Group>} undrawn The groups inside this one are taken out of it.
 * @param {Group} group
 * @param {boolean} full Whether it is a full member of the group above.
 * @returns {HTMLElement}
 */
function groupBox(status, undrawn, group, full) {
  undrawn.delete(group);
  const members = group.members.map((member, seat) => {
    const inner = [...undrawn].find(
      ({ level, position }) => level === group.level - 1 && position === member.position);
    if (inner !== undefined) return groupBox(status, undrawn, inner, member.full);
    if (group.level === 0) return componentBadge(status, member, seat === 0);
    return element('div', 'group', element('p', 'caption', `Group ${member.position + 1} of ` +
      `level ${group.level}, members not known here`), componentBadge(status, member, false));
  });
  const caption = `Group ${group.position + 1} of level ${group.level + 1}, epoch ${group.epoch}`;
  return element('div', full ? 'group' : 'group candidate',
    element('p', 'caption', full ? caption : `${caption}, candidate`),
    element('div', 'row', ...members));
}

/** @param {ClusterStatus} status @param {InstanceStatus} instance @returns {Child[]} */
function hierarchyBoxes(status, { groups }) {
  if (groups.length === 0) return [];
  // Higher groups come first, so a group that is still undrawn in its turn has no known parent.
  const undrawn = new Set(groups);
  const roots = groups.flatMap(
    (group) => (undrawn.has(group) ? [groupBox(status, undrawn, group, true)] : []));
  return [element('h3', '', 'Groups, as the nodes that answer know them'), ...roots];
}

/** @param {InstanceStatus} instance @returns {Child[]} */
function comparisonLine({ comparison: { outcome, summary, position, age_seconds: age } }) {
  if (outcome === '') return [];
  const when = position === 0 ? '' : ` (${duration(age)} ago)`;
  return [element('p', 'caption', `Replicas: ${summary}${when}`)];
}

/** @param {ClusterStatus} status @param {InstanceStatus} instance @returns {Child[]} */
function backupLine({ nodes }, { name, kind }) {
  if (kind !== 'object') return [];
  const ages = nodes.flatMap((node) => (freshReport(node)?.backups ?? [])
    .filter(({ object, exists }) => object === name && exists)
    .map(({ age_seconds: age }) => `${duration(age)} old on ${node.name}`));
  return [element('p', 'caption', `Continuous backup: ${ages.join(', ') || 'none reported'}`)];
}

/** @param {InstanceStatus} instance @returns {Child[]} */
function cacheLine({ caches }) {
  if (!caches.exist) return [];
  const hits = caches.hits + caches.logged_hits;
  const misses = caches.misses + caches.logged_misses;
  const rate = hits + misses === 0 ? '' : ` (${Math.round(100 * hits / (hits + misses))}%)`;
  return [element('p', 'caption', `Caches: ${bytes(caches.evictable_bytes)} evictable, `
    + `${count(hits)} hits${rate}, ${count(misses)} misses, ${count(caches.evictions)} evictions`)];
}

/** @param {InstanceStatus} instance @returns {Child[]} */
function toleranceBadge({ available, tolerance }) {
  const { failures, assumes_majorities: assumes, limited_by: limit } = tolerance;
  if (!available || failures < 0) return [];
  const text = `tolerates ${failures || 'no'} failure${failures > 1 ? 's' : ''}`;
  return [badge(failures > 0 ? 'good' : 'warn', text),
    ...(assumes && failures > 0 ? [muted('if it uses majorities')] : []),
    ...(limit === '' ? [] : [muted(`limited by ${limit}`)])];
}

/** @param {ClusterStatus} status @param {InstanceStatus} instance */
export function instanceCard(status, instance) {
  const { quota_used_bytes: used, quota_bytes: quota } = instance;
  // Whether a program can make progress depends on its roles, which the nodes do not assess.
  const [yes, no] = instance.kind === 'program'
    ? ['has a majority', 'no majority'] : ['available', 'unavailable'];
  const state = status.health === 'stale' ? badge('plain', 'unknown')
    : instance.available ? badge('good', yes) : badge('bad', no);
  const heading = element('div', 'row',
    element('h2', '', muted(`${instance.kind} `), instance.name), state,
    ...toleranceBadge(instance));
  if (instance.leader !== '') {
    heading.append(badge('accent', `leader ${instance.leader}`), muted(`term ${instance.term}`));
  }
  heading.append(...instance.plugins.map(code));
  if (instance.keys >= 0) heading.append(muted(`Keys: ${count(instance.keys)}`));
  if (quota > 0) {
    const text = [muted('Memory quota: '), bytes(used), muted(` of ${bytes(quota)}`)];
    // A cache is meant to be full, so the bar shows what eviction cannot free.
    const kept = Math.max(used - instance.caches.evictable_bytes, 0);
    if (instance.caches.exist) text.push(muted(`, ${bytes(kept)} not evictable`));
    heading.append(element('div', 'quota', usage(text, kept / quota)));
  }
  return element('div', 'card', heading, ...cacheLine(instance), ...comparisonLine(instance),
    ...backupLine(status, instance), ...firingBars(instance), ...hierarchyBoxes(status, instance));
}
