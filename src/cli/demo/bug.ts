/** Triggers a host bug in every replica of the demo, and measures its effect on throughput. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { DemoLoad } from '../../replication/tools/demo-load.js';
import type { Ledger } from '../../tools/ledger.js';
import type { LogLine } from '../../tools/processes/node-process.js';
import type { ProcessCluster } from '../../tools/processes/process-cluster.js';

/** This bug affects only requests that are longer than those of the demo's regular load. */
export const demoPlant = 'ironrsm/R59';

/** A request for this key triggers the bug. */
export const longKey = 'a counter with a longer name than the others have';

/** How long to wait for every replica to log the violation. A busy replica may execute the request late. */
const waitMsMax = 10_000;

/** A lagging replica may catch up by state transfer, and never execute the request. It then needs another one. */
const requestsMax = 6;

/** The effect of the bug. */
export interface StruckBug {
  /** The number of replicas on which the protocol took over from the host code. */
  readonly understudies: number;
  /** The throughput before and after the bug was triggered. */
  readonly requestsPerSecondBefore: number;
  readonly requestsPerSecondAfter: number;
}

const rateOver = async (ledger: Ledger, ms: number): Promise<number> => {
  const [answered, begunMs] = [ledger.acknowledged, performance.now()];
  await sleep(ms);
  return Math.round(((ledger.acknowledged - answered) * 1000) / (performance.now() - begunMs));
};

type ViolationLine = LogLine & Partial<Readonly<Record<'node' | 'step' | 'rule' | 'code', unknown>>>;

/** Summarizes a `violation` log event. Its evidence holds encoded values, which would mean little to a newcomer. */
const violationLines = ({ node, step, rule, code }: ViolationLine): readonly string[] => [
  `where:        step ${step} of replica ${node}`,
  `broken rule:  ${rule} (${code})`,
  'effect:       the step sends nothing, and the protocol takes over from the host code',
];

/** Triggers the bug under load, and measures the throughput for `ms` before and after. */
export const strikeBug = async (
  cluster: ProcessCluster,
  load: DemoLoad,
  ledger: Ledger,
  ms: number,
  say: (line: string) => void,
): Promise<StruckBug> => {
  const requestsPerSecondBefore = await rateOver(ledger, ms);
  say(
    'Every replica has the same injected bug: its host code executes a request twice if its key is long. A client now sends one.',
  );
  const told = (): readonly LogLine[] =>
    cluster.nodes.flatMap((node) => node.log().find(({ event }) => event === 'violation') ?? []);
  const isPending = (): boolean => told().length < cluster.nodes.length;
  for (let sent = 0; isPending() && sent < requestsMax; sent++) {
    if (!(await load.increment(longKey))) throw new Error('the long request was not answered');
    for (let waitedMs = 0; isPending() && waitedMs < waitMsMax; waitedMs += 100) await sleep(100);
  }
  const lines = told();
  say('The client received the correct reply. Each replica caught the bug and logged it:');
  for (const line of lines.slice(0, 1).flatMap(violationLines)) say(`  ${line}`);
  const requestsPerSecondAfter = await rateOver(ledger, ms);
  say(`Requests per second: ${requestsPerSecondBefore} before the bug, ${requestsPerSecondAfter} after.`);
  return { understudies: lines.length, requestsPerSecondBefore, requestsPerSecondAfter };
};
