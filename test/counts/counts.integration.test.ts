/** The costs of users' commands stay as `table.tsv` records them. `npm run counts:record` updates it. */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { explored, protocolStates, runs } from './runs.js';
import { changeOf, differences, readTable, writeTable } from './table.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const node = process.versions.node.replace(/\..*/, '');
const isRecording = process.env.IRONKEEL_RECORD_COUNTS === '1';
const hasFigures = readTable().some((row) => row.node === node);

const recordedFor = (run: string) => readTable().filter((row) => row.node === node && row.run === run);

// Without rows the tests below are skipped, so raising the required version would silently turn them off.
it.skipIf(isRecording)('the table has every run for the version of Node that the package requires', () => {
  const { engines } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
  const required = /\d+/.exec(engines.node)?.[0];
  const recorded = readTable().flatMap((row) => (row.node === required ? [row.run] : []));
  expect(new Set(recorded), `Run npm run counts:record on Node ${required}.`).toEqual(new Set(Object.keys(runs)));
});

/** CI counts one run for each kind of work. */
const further =
  /^(explore handlers|explore a PlusCal|prove|simulate (raft|wormpaxos|ironkv)|kv on raft|three nodes|memory of (ironkv|etcd))/;
const counted = Object.keys(runs).flatMap((run) => (isRecording || !further.test(run) ? [run] : campaignOnly(run)));

it.skipIf(!hasFigures && !isRecording).each(counted)('the cost of %s is as recorded', async (run) => {
  const measured = (await runs[run]?.(bench, run)) ?? [];
  const recorded = recordedFor(run);
  expect(measured).not.toEqual([]);
  const changes = measured.map((now) =>
    changeOf(
      recorded.find(({ row }) => row === now.row),
      now,
    ),
  );
  process.stdout.write(`${changes.join('\n')}\n`);
  if (isRecording) {
    const others = readTable().filter((row) => row.run in runs && (row.node !== node || row.run !== run));
    writeTable([...others, ...measured.map((figure) => ({ ...figure, node, run }))]);
  }
  const found = differences(recordedFor(run), measured);
  const advice = `If that is intended, run npm run counts:record -- -t 'of ${run.replace('+', '.')} is', and say why in the commit.`;
  if (found.length > 0) expect.fail([...found, advice].join('\n'));
});

it.skipIf(!hasFigures || isRecording)('an extra run of each step fails its row, which names the views', async () => {
  const run = 'explore a protocol';
  const system = new URL('../../templates/project/system.ts', import.meta.url).href;
  const module = bench.file('catching.ts', `export * from '${system}'; try { JSON.parse('1'); } catch {}`);
  const [report] = differences(recordedFor(run), await explored(module, protocolStates)(bench, run));
  expect(report).toMatch(/\(\+[\d.]+%\).*src\/protocol\/purity\/views\.js/s);
});
