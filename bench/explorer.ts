/**
 * How fast the explorer is: `npm run bench -- explorer [MODEL:SIZE[:BOUND] ...] [--workers N] [--naive]`; MODEL:SIZE is
 * `two-phase-commit:7` or `paxos:3`. `--naive` adds the search that anybody writes first, over the same model.
 */
import { loadavg } from 'node:os';
import { explore, exploreInParallel, type StateModel } from '../src/checks/explorer/index.js';
import { successorsOf } from '../src/checks/explorer/model.js';
import { loadExplorations, modelNamed } from '../src/cluster/registry/explorations.js';

const explorations = await loadExplorations();

/** JSON alone takes what is absent for null. */
const textOf = (state: unknown): string =>
  JSON.stringify(state, (_, value: unknown) => (value === undefined ? 'absent' : value));

/** Breadth first, with each state as a text in a set: no traces, and nothing judged. */
const naive = (model: StateModel<never>): { readonly distinct: number; readonly generated: number } => {
  const { init, within } = model as unknown as StateModel<unknown>;
  const successors = successorsOf(model as unknown as StateModel<unknown>);
  const queue = [...init()];
  const known = new Set(queue.map(textOf));
  let generated = queue.length;
  for (const state of queue) {
    if (within?.(state) === false) continue;
    successors(state, (_, next) => {
      generated++;
      const text = textOf(next);
      if (known.has(text)) return;
      known.add(text);
      queue.push(next);
    });
  }
  return { distinct: known.size, generated };
};

const isNaive = process.argv.includes('--naive');
const args = process.argv.slice(2).filter((arg) => arg !== '--naive');
const at = args.indexOf('--workers');
const workers = at < 0 ? 1 : Number(args[at + 1]);
const asked = args.filter((_, i) => at < 0 || (i !== at && i !== at + 1));

for (const text of asked.length > 0
  ? asked
  : ['two-phase-commit:7', 'two-phase-commit:8', 'paxos:3', 'lock:3', 'ironrsm:3']) {
  const [name = '', size = '', given] = text.split(':');
  const entry = explorations[name];
  if (entry === undefined || entry.size.max < Number(size) || !(Number(size) >= entry.size.min)) {
    console.error(`${text} is no MODEL:SIZE: choose a model from ${Object.keys(explorations).join(', ')}.`);
    process.exit(2);
  }
  const bound = Number(given ?? entry.bound?.default ?? 0);
  const operations = entry.operations?.default ?? 0;
  const request = JSON.stringify({ size: Number(size), bound, operations, hosts: false, property: '' });
  const cpu = process.cpuUsage();
  const module = new URL('../src/cluster/registry/explorations.js', import.meta.url).href;
  const result =
    workers > 1
      ? await exploreInParallel({ module, name: 'modelNamed', args: [name, request] }, workers)
      : await explore(await modelNamed(name, request));
  const { user, system } = process.cpuUsage(cpu);
  const cpuSeconds = (user + system) / 1e6;
  console.log(
    JSON.stringify({
      model: result.model,
      workers,
      distinct: result.distinct,
      generated: result.generated,
      complete: result.complete,
      seconds: Number(result.seconds.toFixed(3)),
      cpuSeconds: Number(cpuSeconds.toFixed(3)),
      generatedPerSecond: Math.round(result.generated / result.seconds),
      generatedPerCpuSecond: Math.round(result.generated / cpuSeconds),
      residentMb: Math.round(process.memoryUsage().rss / 1e6),
      load: loadavg()[0]?.toFixed(1),
    }),
  );
  if (!isNaive) continue;
  const before = process.cpuUsage();
  const counts = naive(await modelNamed(name, request));
  const spent = process.cpuUsage(before);
  const seconds = (spent.user + spent.system) / 1e6;
  const generatedPerCpuSecond = Math.round(counts.generated / seconds);
  console.log(JSON.stringify({ naive: result.model, ...counts, cpuSeconds: seconds, generatedPerCpuSecond }));
}
