/** One list of warnings reaches the API, the terminal, JSON and vitest. */
import { once } from 'node:events';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { expect, it, onTestFinished, vi } from 'vitest';
import { checkTla } from '../../src/tla/index.js';
import { digestOf } from '../../src/tla/model/compiled-spec.js';
import { loadSpec } from '../../src/tla/model/spec.js';
import { withThreadWarnings } from '../../src/tla/model/thread-warnings.js';
import { expectProved, expectTla } from '../../src/vitest/tla.js';
import { Bench, lastJson } from '../cli/command-line.js';
import { directoryWith, moduleText } from './specs.js';

/** The constraint hides that a stuck upload retries forever. */
const upload = String.raw`EXTENDS Naturals
VARIABLES tries, job
Start == job.state = "new" /\ job' \in [state : {"done", "stuck"}] /\ UNCHANGED tries
Retry == job.state = "stuck" /\ tries' = tries + 1 /\ job' = [job EXCEPT !.stat = "new"]
Spec == tries = 0 /\ job = [state |-> "new"] /\ [][Start \/ Retry]_<<tries, job>> /\ WF_<<tries, job>>(Start \/ Retry)
Few == tries < 3
Finishes == <>(job.state = "done")`;

const config = 'SPECIFICATION Spec CONSTANT Unused = 1 PROPERTY Few Finishes CONSTRAINT Few CHECK_DEADLOCK FALSE';

const uploadFile = (): string => join(directoryWith({ 'M.tla': moduleText('M', upload), 'M.cfg': config }), 'M.tla');

const printedBy = async (work: () => Promise<unknown>): Promise<unknown[]> => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  await work();
  return warn.mock.calls.flat();
};

it('reports the warnings of loading, compiling, evaluating and searching to every front end', async () => {
  const path = uploadFile();
  const { warnings = [] } = await checkTla(path);
  expect(warnings).toEqual([
    expect.stringContaining('Unused'),
    expect.stringContaining('Few has no temporal operator'),
    expect.stringContaining('this EXCEPT changes nothing'),
    expect.stringContaining('Finishes was not checked on the behaviors that leave the bounds'),
  ]);
  expect(await printedBy(() => expectTla(path))).toEqual(warnings.map((line) => `${path}: warning: ${line}`));

  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const { stdout, stderr } = await bench.run('explore', path, '--json');
  expect(lastJson(stdout)).toMatchObject({ warnings });
  expect(stderr.match(/(?<=warning: ).*/g)).toEqual(warnings);
  const walked = await bench.run('explore', path, '--random', '20', '--json');
  expect(lastJson(walked.stdout)).toMatchObject({ warnings: warnings.slice(0, 3) });
});

it('receives a warning that only a worker thread has seen', async () => {
  const script = `const { workerData: { module, args } } = require('node:worker_threads');
    import(module).then(({ workerModel }) => workerModel(...args));`;
  const module = new URL('../../dist/src/tla/model/compiled-spec.js', import.meta.url).href;
  const warn = vi.fn();
  const path = uploadFile();
  const digest = digestOf(loadSpec(path));
  await withThreadWarnings(warn, (channel) =>
    once(new Worker(script, { eval: true, workerData: { module, args: [path, '{}', channel, digest] } }), 'exit'),
  );
  expect(warn.mock.calls).toEqual([[expect.stringContaining('Unused')]]);
});

it('prints the warnings of a proof in a test', async () => {
  const text = moduleText('M', String.raw`VARIABLE x Dead == x = 2 /\ x' = 0 Spec == x = 0 /\ [][x' = 1 \/ Dead]_x`);
  const printed = await printedBy(() => expectProved('M.tla', { text, invariant: String.raw`x \in {0, 1}` }));
  expect(printed).toEqual([expect.stringContaining('Dead can never run')]);
});
