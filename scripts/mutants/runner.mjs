/**
 * A process that judges mutants, one after the other, by simulated runs. It is told its setup
 * first, then `{ survey: seeds }` or `{ mutant: N, runs, byProtocol }`, and answers each.
 */
import { Session } from 'node:inspector/promises';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { mutantHooks } from './hooks.mjs';

let setup;

/**
 * Time of the processor after which a step counts as one without an end, and after which the process ends that answers
 * nothing. Real time says little where other programs come first.
 */
const cpuMsMax = { step: 8_000, answer: 60_000 };

const cpuMs = () => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};

/** Ends this process where code that no run watches goes on for ever. Another thread has to: this one is busy. */
const watch = () => {
  const asked = new Int32Array(new SharedArrayBuffer(4));
  const code = `
    const { workerData: { asked, max } } = require('node:worker_threads');
    let [last, since] = [0, 0];
    setInterval(() => {
      const { user, system } = process.cpuUsage();
      const now = (user + system) / 1000;
      if (asked[0] !== last) [last, since] = [asked[0], now];
      if (now - since > max) process.kill(process.pid, 'SIGKILL');
    }, 1000);`;
  new Worker(code, { eval: true, workerData: { asked, max: cpuMsMax.answer } }).unref();
  return () => Atomics.add(asked, 0, 1);
};
const alive = watch();

const begin = (told) => {
  setup = told;
  registerHooks(mutantHooks(told.mutants));
};

const hrefOf = (...path) => pathToFileURL(join(setup.dist, ...path)).href;

/** The simulation of mutant `number`, where hosts act or the protocol; that of the system as it is for -1. */
const simulationOf = async (number, runner = 'host') => {
  const { isSystem } = await import(hrefOf('src/cluster/registry/systems.js'));
  const exported = await import(`${hrefOf('systems', setup.system, 'system.js')}?mutant=${number}`);
  return Object.values(exported).find(isSystem).simulation(runner);
};

/**
 * Runs a seed in the tier that `ironkeel simulate` gives it, with every check. Every third has `--hand-overs`. A step
 * that timed out only because the machine was busy is repeated with a higher limit.
 */
const runOf = async (simulation, seed) => {
  const { faultsFor } = await import(hrefOf('src/cli/commands/simulate/flags.js'));
  const { selectFaults } = await import(hrefOf('src/checks/simulator/faults/faults.js'));
  const { runAt } = await import(hrefOf('src/checks/simulator/campaign/mix.js'));
  const first = { seed: setup.seed, steps: setup.steps, ...selectFaults(faultsFor({}, simulation.claims)) };
  const options = runAt(first, seed - setup.seed, { mixed: true, runs: setup.runs });
  for (let stepMsMax = 20_000; ; stepMsMax *= 4) {
    alive();
    const begunMs = cpuMs();
    const result = await simulation.run({ ...options, stepMsMax, systemOptions: { handOvers: seed % 3 === 0 } });
    if (result.endless !== true || cpuMs() - begunMs > cpuMsMax.step) return result;
  }
};

/** Whether the innermost block around `offset` was run, of what V8 counted in a module. */
const wasRun = (functions, offset) => {
  let innermost;
  for (const { ranges } of functions)
    for (const { startOffset: from, endOffset: to, count } of ranges)
      if (from <= offset && offset < to && (innermost === undefined || to - from <= innermost.length))
        innermost = { length: to - from, count };
  return innermost !== undefined && innermost.count > 0;
};

/** The mutants whose place was run since the last look. */
const coveredSince = async (session) => {
  const { result } = await session.post('Profiler.takePreciseCoverage');
  const functions = new Map(result.map(({ url, functions }) => [url, functions]));
  const covered = [];
  for (const [i, { file, runs }] of setup.mutants.entries()) {
    if (wasRun(functions.get(`${hrefOf(file)}?mutant=-1`) ?? [], runs)) covered.push(i);
  }
  return covered;
};

/** What each seed does with the system as it is, and which mutants it could see. What runs at loading all can see. */
const survey = async (seeds) => {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  const simulation = await simulationOf(-1);
  const files = new Set(setup.mutants.map(({ file }) => file));
  for (const file of files) await import(`${hrefOf(file)}?mutant=-1`);
  const atLoading = await coveredSince(session);
  const runs = [];
  for (const seed of seeds) {
    const begunMs = cpuMs();
    const { found, reached, traceHash } = await runOf(simulation, seed);
    if (found !== undefined) throw new Error(`seed ${seed} finds ${found.code} in the system as it is`);
    const ms = Math.round(cpuMs() - begunMs);
    const covered = [...new Set([...atLoading, ...(await coveredSince(session))])];
    runs.push({ seed, ms, reached, traceHash, covered });
  }
  session.disconnect();
  return { runs };
};

/** Runs seeds until one finds something. `runs` are those of the survey that this mutant could change. */
const judge = async ({ mutant: number, runs, byProtocol }) => {
  const reached = {};
  let same = true;
  const verdict = (by, rest) => ({ by, ...rest });
  let simulation;
  try {
    simulation = await simulationOf(number);
  } catch (error) {
    return verdict('LOADING', { rule: String(error) });
  }
  const all = [...runs, ...byProtocol];
  for (const [place, { seed, traceHash }] of all.entries()) {
    if (place === runs.length) simulation = await simulationOf(number, 'protocol');
    let result;
    try {
      result = await runOf(simulation, seed);
    } catch (error) {
      return verdict('THREW', { seed, rule: String(error) });
    }
    const { found, endless } = result;
    const isByProtocol = place >= runs.length;
    if (found !== undefined)
      return verdict(found.check, {
        seed,
        code: found.code,
        rule: found.rule,
        step: found.step,
        endless,
        isByProtocol,
      });
    if (isByProtocol) continue;
    same &&= result.traceHash === traceHash;
    for (const [goal, count] of Object.entries(result.reached)) reached[goal] = (reached[goal] ?? 0) + count;
  }
  return verdict('', { reached, same });
};

process.on('message', async (told) => {
  try {
    if (told.setup !== undefined) begin(told.setup);
    else process.send(told.survey === undefined ? await judge(told) : await survey(told.survey));
  } catch (error) {
    process.send({ failure: error.stack ?? String(error) });
  }
});
