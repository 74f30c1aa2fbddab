/** The alert rules under promtool: each fires for as long as its cause lasts, and resolves afterwards. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { Bench } from '../cli/command-line.js';

const rules = readFileSync(new URL('../../examples/monitoring/alerts.yaml', import.meta.url), 'utf8');

/** One sample a minute. The cause lasts from minute 5 to minute 95. */
const gauge = (healthy: number, faulty: number): string => `${healthy}x4 ${faulty}x90 ${healthy}x20`;
const counter = '0x4 0+1x90 90x20';

/** By alert, the series that cause it. A name is followed by its own labels, if any. */
const causes: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  NodeDown: { up: gauge(1, 0), ironkeel_info: '1x4 stale' },
  NodeNotReady: { ironkeel_ready: gauge(1, 0) },
  Violation: { ironkeel_violations_total: gauge(0, 1) },
  MonitorWarning: { ironkeel_monitor_refusals_total: gauge(0, 1) },
  ResultsDiffer: { 'ironkeel_results_differ_batch peer="b"': gauge(0, 57) },
  RequestsStalled: { ironkeel_requests_owed: '1x115', ironkeel_requests_total: '0+1x4 5x90 6+1x20' },
  PeerUnreachable: { 'ironkeel_peer_up peer="b"': gauge(1, 0) },
  FrequentLeaderChanges: { ironkeel_leader: `0x4 ${'1 0 '.repeat(45)}0x20` },
  ReplicaBehind: { ironkeel_behind_batches: gauge(0, 9) },
  SlowDisk: {
    'ironkeel_sync_seconds_bucket le="0.1"': '0x115',
    'ironkeel_sync_seconds_bucket le="+Inf"': counter,
  },
  StorageSetAside: { ironkeel_storage_set_aside: gauge(0, 1) },
  ReplicaDiverged: { ironkeel_storage_diverged: gauge(0, 1) },
  Overloaded: { 'ironkeel_dropped_total reason="InboxFull"': counter },
  SessionsEvicted: { ironkeel_sessions_missed_total: counter },
  MemoryQuota: { ironkeel_store_used_bytes: gauge(1, 9), ironkeel_store_quota_bytes: '10x115' },
  ConsumerLag: { 'ironkeel_consumer_lag_seconds consumer="mail"': gauge(0, 900) },
  IdempotencyKeys: { ironkeel_idempotency_keys_bytes: gauge(1, 9), ironkeel_idempotency_keys_quota_bytes: '10x115' },
  ConnectionLimit: { ironkeel_gateway_connections: gauge(1, 10), ironkeel_gateway_connections_max: '10x115' },
  CertificateExpires: { ironkeel_certificate_expiry_timestamp_seconds: gauge(1e8, 86_400) },
  LoginsRefused: { 'ironkeel_logins_refused_total credential="key"': counter },
  RequestsFailing: { 'ironkeel_service_requests_total outcome="failed"': counter },
};

/** A backup at hour 1, a restart at hour 10, and the next backup at hour 40. The other cluster never has one. */
const backups = {
  interval: '1m',
  input_series: [
    { series: 'ironkeel_backup_timestamp_seconds{job="late",cluster="a"}', values: '0x59 3600x540 0x1799 144000x600' },
    { series: 'ironkeel_backup_timestamp_seconds{job="never",cluster="b"}', values: '0x3000' },
  ],
};

const seriesOf = (values: Readonly<Record<string, string>>, job: string): readonly object[] =>
  Object.entries(values).map(([key, samples]) => {
    const [name, labels = ''] = key.split(' ');
    return { series: `${name}{job="${job}",instance="a",${labels}}`, values: samples };
  });

const firing = (time: string, alerts: readonly (readonly [alert: string, job: string])[]): object => ({
  expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})',
  eval_time: time,
  exp_samples: alerts.map(([alert, job]) => ({ labels: `{alertname="Ironkeel${alert}",job="${job}"}`, value: 1 })),
});

it('has a cause for every alert', () => {
  const { groups } = parse(rules) as { groups: { rules: { alert: string }[] }[] };
  const alerts = groups.flatMap((group) => group.rules.map(({ alert }) => alert.replace('Ironkeel', '')));
  expect(alerts.toSorted()).toEqual([...Object.keys(causes), 'BackupOverdue'].toSorted());
});

it.runIf(spawnSync('promtool', ['--version']).status === 0)('each alert fires while its cause lasts (promtool)', () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  bench.file('alerts.yaml', rules);
  const all = Object.keys(causes).map((alert) => [alert, alert] as const);
  const eachCause = {
    interval: '1m',
    input_series: Object.entries(causes).flatMap(([alert, values]) => seriesOf(values, alert)),
    promql_expr_test: [firing('4m', []), firing('25m', all), firing('90m', all), firing('114m', [])],
  };
  const late = ['BackupOverdue', 'late'] as const;
  const never = ['BackupOverdue', 'never'] as const;
  const overdue = {
    ...backups,
    promql_expr_test: [
      firing('25h', []),
      firing('1600m', [never]),
      firing('28h', [late, never]),
      firing('41h', [never]),
    ],
  };
  const longOutages = {
    interval: '1m',
    input_series: [
      ...seriesOf({ up: '1 0x1500', ironkeel_info: '1 stale' }, 'pods'),
      ...seriesOf({ up: '0x1500' }, 'ironkeel'),
      ...seriesOf({ up: '0x1500' }, 'another-service'),
    ],
    promql_expr_test: [
      firing(
        '25h',
        ['pods', 'ironkeel'].map((job) => ['NodeDown', job]),
      ),
    ],
  };
  const file = bench.file(
    'test.yaml',
    JSON.stringify({ rule_files: ['alerts.yaml'], tests: [eachCause, overdue, longOutages] }),
  );
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
});
