/** The Grafana dashboard and the Prometheus alert rules ask only for what real nodes export. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { Bench, type Running } from '../cli/command-line.js';

const example = (name: string): string =>
  readFileSync(new URL(`../../examples/monitoring/${name}`, import.meta.url), 'utf8');

const dashboard = JSON.parse(example('grafana-dashboard.json')) as {
  panels: { targets: { expr: string }[] }[];
  templating: { list: { type: string; query: string }[] };
};
const alerts = parse(example('alerts.yaml')) as { groups: { rules: { expr: string }[] }[] };

const queries = [
  ...dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr)),
  ...dashboard.templating.list.flatMap(({ type, query }) => (type === 'query' ? [query.replace(/, \w+\)$/, ')')] : [])),
  ...alerts.groups.flatMap(({ rules }) => rules.map(({ expr }) => expr)),
];

const benches = [new Bench(), new Bench(), new Bench()] as const;
let series: readonly string[] = [];

const scrape = async (node: Running): Promise<string> =>
  (await fetch(`http://127.0.0.1:${/"event":"metrics","port":(\d+)/.exec(node.stderr)?.[1]}/metrics`)).text();

beforeAll(async () => {
  const [replicated, sharded, ofService] = benches;
  const config = await replicated.cluster(2);
  const pem = (name: string): string => join(replicated.folder, 'tls', `a-${name}.pem`);
  await replicated.run('config', 'new', 'tls', 'a=localhost', '--dir', join(replicated.folder, 'tls'));
  const tls = ['--resp-cert', pem('cert'), '--resp-key', pem('key')];
  const flags = ['--metrics', '0', '--resp', '0', ...tls, '--data-dir', join(replicated.folder, 'a')];
  const replica = replicated.start('serve', '--config', config, '--node', 'a', ...flags);
  replicated.startNode(config, 'b');
  const host = await sharded.serve(await sharded.cluster(1, 'system: ironkv\n'), 'a', '--metrics', '0');
  const ledger = fileURLToPath(new URL('../../examples/ledger/ledger.ts', import.meta.url));
  const ofLedger = await ofService.cluster(1, `system: ironrsm\napplication: ${ledger}\n`);
  const service = await ofService.serve(ofLedger, 'a', '--metrics', '0');
  await ofService.run('client', '--config', ofLedger, '--idempotency-key', 'first', 'open', 'ann');
  await replica.printed('"event":"ready"');
  while (!(await scrape(replica)).includes('\nironkeel_peer_up{')) await sleep(100);
  while (!(await scrape(host)).includes('\nironkeel_store_quota_bytes')) await sleep(100);
  series = `${await scrape(replica)}\n${await scrape(host)}\n${await scrape(service)}`
    .split('\n')
    .filter((line) => !line.startsWith('#'));
}, 120_000);
afterAll(() => Promise.all(benches.map((bench) => bench.clean())));

/** The selectors of a query that match no series. Prometheus itself adds `up`, `ALERTS` and the label `instance`. */
const unmatchedIn = (query: string): readonly string[] => {
  const bare = query.replace(/ (by|on|ignoring) \([^)]*\) |\[[^\]]*\]|\b(and|or|unless|group_left|offset \w+)\b/g, '');
  const selectors = [...bare.matchAll(/\b(ALERTS|[a-z_]\w*)\b(?!\()(?:\{([^}]*)\})?/g)].filter(
    ([, name]) => name !== 'up' && name !== 'ALERTS',
  );
  if (selectors.length === 0) return ['no metric'];
  const matches = ([, name, matchers = '']: RegExpExecArray): boolean => {
    const labels = matchers.split(',').filter((matcher) => matcher !== '' && !matcher.startsWith('instance='));
    const wanted = labels.map((label) => label.replace(/"\$\w+"/, '"'));
    return series.some((line) => /^\w+/.exec(line)?.[0] === name && wanted.every((label) => line.includes(label)));
  };
  return selectors.filter((selector) => !matches(selector)).map(([text]) => text);
};

it('finds the metrics and labels of every query on a running node', () => {
  expect(queries.length).toBeGreaterThan(30);
  expect(queries.flatMap(unmatchedIn)).toEqual([]);
});

it.each([
  ['rate(ironkeel_request_total[5m]) > 0', 'ironkeel_request_total'],
  ['ironkeel_ready == 0 or ready == 0', 'ready'],
  ['ironkeel_dropped_total{reason="Full"}', 'ironkeel_dropped_total{reason="Full"}'],
  ['vector(0)', 'no metric'],
])('would report the query %s', (query, selector) => {
  expect(unmatchedIn(query)).toEqual([selector]);
});
