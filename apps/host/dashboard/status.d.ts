// SPDX-License-Identifier: Apache-2.0
//
// The JSON of `GET /status`, for checking the types of the page. status.h describes the fields.

export interface LoadSeries {
  age_ms: number[];
  commands_per_second: number[];
  messages_per_second: number[];
  command_p50_us: number[];
  command_p99_us: number[];
  step_p99_us: number[];
  sync_p99_us: number[];
}

export interface LoadedPlugin { kind: string; name: string; version: string }
export interface RecentEvent { time_ms: number; source: string; level: string; text: string }
export interface Firings { transition: string; count: number }
export interface GroupMember { host: string; position: number; full: boolean }
export interface Group { level: number; position: number; epoch: number; members: GroupMember[] }

export interface Caches {
  exist: boolean;
  evictable_bytes: number;
  evictions: number;
  hits: number;
  misses: number;
  logged_hits: number;
  logged_misses: number;
}

interface InstanceFigures {
  name: string;
  available: boolean;
  term: number;
  follower_lag: Record<string, number>;
  quota_used_bytes: number;
  quota_bytes: number;
  firings: Firings[];
  groups: Group[];
  comparison: { outcome: string; summary: string; position: number; age_seconds: number };
  tolerance: { failures: number; assumes_majorities: boolean; limited_by: string };
  vacancies: number;
  keys: number;
  caches: Caches;
}

export interface InstanceView extends InstanceFigures {
  role: string;
  leads: boolean;
  relies_on: string[];
  partly_counted: string[];
  upgrade: '' | 'freezing' | 'frozen';
  has_conflict: boolean;
  leader: string;
}

export interface InstanceStatus extends InstanceFigures {
  kind: 'object' | 'program' | 'hierarchy' | 'dapp';
  plugins: string[];
  leader: string;
  clients: string[];
  faulty_max: number;
}

export interface Condition {
  name: string;
  effect: 'warning' | 'degraded' | 'unready' | 'unavailable';
  node: string;
  instance: string;
  detail: string;
  remedy: string;
}

export interface Diagnosis {
  condition: string;
  effect: Condition['effect'];
  cause: string;
  next_step: string;
}

export interface NodeReport {
  version: string;
  config_hash: string;
  uptime_seconds: number;
  unready_because: string;
  conditions: Condition[];
  serves_clients: boolean;
  clients: number;
  memory_resident_bytes: number;
  memory_limit_bytes: number;
  data_bytes: number;
  disk_free_bytes: number;
  disk_total_bytes: number;
  store_damaged: boolean;
  writes_refused_because: string;
  disk_full: boolean;
  revision: number;
  change: string;
  revision_refused: boolean;
  refused_for_memory: boolean;
  quota_warning: string;
  refuses_clients: boolean;
  unapplied_plugins: string[];
  mixed_builds: string[];
  other_histories: string[];
  absent_founders: string[];
  founds_by_majority: boolean;
  refused_certificates: string[];
  pause_ms_left: number;
  pause_holds_reads: boolean;
  instances: InstanceView[];
  plugins: LoadedPlugin[];
  load: LoadSeries;
  events: RecentEvent[];
  links: { peer: string; answers: boolean; round_trip_us: number }[];
  backups: {
    object: string; exists: boolean; is_late: boolean; age_seconds: number; failure: string;
  }[];
  certificate_seconds_left: Record<string, number>;
  commands: Record<string, number>;
  errors: Record<string, number>;
}

export interface NodeStatus {
  name: string;
  state: 'unreachable' | 'stale' | 'unready' | 'ready';
  reason: string;
  age_ms: number;
  report: NodeReport | null;
  addresses: { link: string; redis: string; http: string; frontends: Record<string, string> };
}

export interface Route {
  instance: string;
  from: string[];
  to: string[];
  link: string;
  mechanisms: string[];
  non_repudiation: string[];
  dissemination: { disseminator: string; escalate_after: string }[];
}

export interface ClusterStatus {
  deployment: string;
  observer: string;
  /** No node reports `stale`. The page sets it when the observer stops answering. */
  health: 'unavailable' | 'degraded' | 'partial' | 'healthy' | 'stale';
  summary: string;
  warnings: string[];
  notes?: string[];
  /** Absent in releases up to 0.3.0. */
  conditions?: Condition[];
  impact: string;
  diagnoses: Diagnosis[];
  nodes_total: number;
  nodes: NodeStatus[];
  instances: InstanceStatus[];
  routes: Route[];
  removed: string[];
}

declare global {
  interface Window {
    /** Undefined in a build without Chart.js. */
    Chart?: typeof import('chart.js').Chart;
  }
}
