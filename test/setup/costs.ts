/** Records what each test file costs, including the loading of its imports. `npm run test:costs` lists the rows. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const table = `${root}.ironkeel/test-costs.tsv`;
const file = relative(root, expect.getState().testPath ?? '').replaceAll(sep, '/');

const ticksPerSecond = 100;
const statFile = '/proc/self/stat';

/** Only Linux reports this time. It includes a child, and the children that it waited for, once the child has ended. */
const childCpuSeconds = (): number => {
  if (!existsSync(statFile)) return 0;
  const fields = readFileSync(statFile, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ');
  return (Number(fields[13]) + Number(fields[14])) / ticksPerSecond;
};

const usageAtStart = process.cpuUsage();
const childSecondsAtStart = childCpuSeconds();
const startMs = performance.now();

// The channel reports asynchronous starts only.
let processes = 0;
const countProcess = (): void => {
  processes++;
};
subscribe('child_process', countProcess);

afterAll(() => {
  unsubscribe('child_process', countProcess);
  const { user, system } = process.cpuUsage(usageAtStart);
  const seconds = [
    (user + system) / 1e6,
    childCpuSeconds() - childSecondsAtStart,
    (performance.now() - startMs) / 1000,
  ];
  mkdirSync(dirname(table), { recursive: true });
  appendFileSync(table, `${[file, ...seconds.map((one) => one.toFixed(2)), processes].join('\t')}\n`);
});
