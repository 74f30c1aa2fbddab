/** `simulate --coverage` names the source lines that never ran. Recording needs a process of its own. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { LineCoverage } from '../../src/cli/commands/simulate/line-coverage.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';

const bench = new Bench();
afterAll(() => bench.clean());

const written = (name: string, text: string): string => {
  writeFileSync(join(bench.folder, name), text);
  return join(bench.folder, name);
};

const covered = async (...args: readonly string[]) => {
  const short = ['--seed', '1', '--runs', '2', '--steps', '30', '--tier', 'light', '--step-limit', '120'];
  const { stdout, stderr } = await bench.start('simulate', ...args, ...short, '--coverage', '--json').ended;
  expect(stdout, stderr).toContain('0 violations');
  return { stdout, ...(lastJson(stdout).lineCoverage as LineCoverage) };
};

const system = `import { messagesOf, S, service } from 'ironkeel';
import { handlers } from 'ironkeel/transformers';
import { next } from './next.mjs';
interface Node {
  readonly count: number;
}
const requests = { add: { args: {}, returns: S.nat, apply: (n: number) => [n + 1, n + 1] } };
export default handlers({
  name: 'counter', nodes: [1, 1], api: service({ name: 'counter', init: 0, requests }),
  messages: messagesOf({ unused: {} }),
  init: (): Node => ({ count: 0 }),
  onInput: ({ count }: Node, _input, request, context): Node => {
    if (count > 1e9) return { count: 0 };
    context.reply(request, next(count));
    return { count: next(count) };
  },
  // Not simulated: there is one node.
  onMessage: (node: Node) => node,
});`;

const next = `export const next = (count) => {
  if (count < 0) throw new Error('négative; stop');
  // Not simulated: runs are short.
  if (count > 1e12) {
    return 1;
  }
  return count > 1e9 ? 'overflow' : (count ?? 0) + step(count);
};
const step = (count) => {
  if (count >= 0) return 1;
  const size = Math.abs(count ?? 0);
  return size;
};`;

it("reports a user's TypeScript and JavaScript, as worker threads executed them", async () => {
  written('next.mjs', next);
  const unused = written('unused.ts', 'type Unused = 1;\nexport const one: Unused = 1;');
  const { stdout, files } = await covered(written('system.ts', system), '--jobs', '2', '--coverage-include', unused);
  expect(files.flatMap(({ file, places }) => places.map((at) => `${basename(file)}:${at.line} ${at.kind}`))).toEqual([
    'next.mjs:2 defensive',
    'next.mjs:5 explained',
    'next.mjs:7 unreached',
    'next.mjs:7 defensive',
    'next.mjs:11 unreached',
    'system.ts:13 unreached',
    'system.ts:18 explained',
    'unused.ts:2 unreached',
  ]);
  // Line 7 ran only in part.
  expect(files[0]).toMatchObject({ lines: 9, executedLines: 5 });
  expect(stdout).toContain('system.ts:13  return { count: 0 };');
  expect(stdout).not.toContain('next.mjs:2 ');
});

it.runIf(isCampaign)("maps a built-in system's compiled code to its source", async () => {
  const { files, unmeasured } = await covered('lock');
  expect(unmeasured).toEqual([]);
  expect(files).toMatchObject([
    { file: 'systems/lock/host.ts', part: 'host' },
    { file: 'systems/lock/protocol.ts', part: 'protocol' },
  ]);
  for (const { lines, executedLines } of files) expect(executedLines).toBeGreaterThan(lines / 2);
});

it('refuses a plant, and a path without source files', async () => {
  const empty = join(bench.folder, 'empty');
  mkdirSync(empty);
  for (const [flag, value, message] of [
    ['--plant', 'L1', 'cannot be combined with --plant'],
    ['--coverage-include', empty, 'has no TypeScript or JavaScript source'],
    ['--coverage-include', join(empty, 'missing'), 'does not exist'],
  ] as const) {
    const ended = await bench.start('simulate', 'lock', '--coverage', flag, value).ended;
    expect(ended).toMatchObject({ code: 2, stderr: expect.stringContaining(message) });
  }
});
