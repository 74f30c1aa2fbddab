/** Every kind of text file gives the same result however it was saved. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { readHistoryFile } from '../../src/checks/linearizability/read.js';
import { normalScenario, readScenario } from '../../src/checks/scenarios/script.js';
import { parseConfig, readConfig } from '../../src/operations/config/cluster-file.js';
import { readKeyFile } from '../../src/operations/config/key-file.js';
import { readTextFile } from '../../src/platform/text/file.js';
import { readJsonFile } from '../../src/platform/text/json.js';
import { fileKinds } from '../../src/platform/text/limits.js';
import { E } from '../../src/spec/prelude.js';
import { savedForms } from './saved-forms.js';

const directory = mkdtempSync(join(tmpdir(), 'ironkeel-text-'));
afterAll(() => rmSync(directory, { recursive: true }));

const right = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(JSON.stringify(result.left));
  return result.right;
};

const shape = { name: 'ring', applications: [], parameters: { holdMs: [1, 1, 1000, 'a time'] } } as const;
const history = (path: string) => right(readHistoryFile(path));
const configuration = (path: string) => right(parseConfig(right(readConfig(path)), 'c.yaml', [shape]));
const scenario = (path: string) => {
  const { text } = readTextFile(path, fileKinds.scenario);
  return [readScenario(text), normalScenario(text)];
};
const operation = '{"client":"é","op":"write","args":["𝄞"],"call":1,"return":2,"outcome":"ok"}';

it.each([
  [
    'a configuration',
    configuration,
    '# café\ncluster: c\nsystem: ring\n\nnodes:\n  - id: a\n    address: 127.0.0.1:7001\nparameters:\n  holdMs: 7',
  ],
  [
    'a history in EDN',
    history,
    '; é\n{:process 0 :type :invoke\n :f :write :value "𝄞"}\n{:process 0 :type :ok :f :write}',
  ],
  [
    'a log of events',
    history,
    'INFO jepsen.core - é\n0\t:invoke\t:read\tnil\n0\t:ok\t:read\t12\nEverything looks good!',
  ],
  ['a history in JSON lines', history, `${operation}\n\n${operation.replace('é', 'b')}`],
  ['a history in JSON', history, `{"format":"ironkeel-history","version":1,\n"operations":[\n${operation}\n]}`],
  ['a scenario', scenario, readFileSync('systems/lock/scenarios/crash.txt', 'utf8')],
  ['a trace', readJsonFile, JSON.stringify({ steps: [{ node: 'é', timeMs: 1.5 }], found: null }, null, 1)],
  ['a key', (path: string) => right(readKeyFile(path)), Buffer.alloc(32, 7).toString('base64')],
])('%s reads the same in every encoding, with any line endings and trailing blanks', async (_, read, text) => {
  const path = join(directory, 'file');
  writeFileSync(path, `${text.trimEnd()}\n`);
  const clean = read(path);
  await fc.assert(
    fc.property(savedForms(text), (bytes) => {
      writeFileSync(path, bytes);
      expect(read(path)).toEqual(clean);
    }),
    { numRuns: 60 },
  );
});

it.each([
  ['Latin-1', Buffer.from('\n# café', 'latin1'), 2],
  ['UTF-16LE without a byte order mark', Buffer.from('cluster: c', 'utf16le'), 1],
  ['UTF-16BE without a byte order mark', Buffer.from('cluster: c', 'utf16le').swap16(), 1],
])('a file in %s is refused with its name, its line and the remedy', (_, bytes, line) => {
  const path = join(directory, 'foreign');
  writeFileSync(path, bytes);
  const remedy = 'save the file as UTF-8';
  expect(readConfig(path)).toMatchObject({ left: [expect.stringMatching(`foreign:${line}: .*${remedy}`)] });
  expect(readHistoryFile(path)).toMatchObject({ left: { line, why: expect.stringContaining(remedy) } });
});

it('a history in Latin-1 is refused with its line, even beyond the first chunk', () => {
  const path = join(directory, 'latin1');
  writeFileSync(path, `${'\n'.repeat(70_000)}0 :invoke :write "é"\n`, 'latin1');
  expect(readHistoryFile(path)).toMatchObject({
    left: { line: 70_001, why: expect.stringMatching(/not valid UTF-8/) },
  });
});

it('a file is read up to the limit of its kind, and refused beyond it', () => {
  const path = join(directory, 'large');
  writeFileSync(path, 'x'.repeat(fileKinds.configuration.bytesMax));
  expect(right(readConfig(path))).toHaveLength(fileKinds.configuration.bytesMax);
  writeFileSync(path, 'x', { flag: 'a' });
  expect(readConfig(path)).toMatchObject({ left: [expect.stringMatching(/larger than 1 MiB/)] });
  expect(readConfig(directory)).toMatchObject({ left: [expect.stringMatching(/is a directory/)] });
});
