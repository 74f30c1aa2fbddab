/** Small specs for the tests of resources. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Runner } from '../../../src/define/define-system.js';
import { bootSource } from '../../../src/spec/boot.js';
import { deployedSystem } from '../../../src/tla/mpcal/system.js';
import type { Data } from '../../../src/tla/mpcal/values/index.js';
import { JudgedCluster, systemWith } from '../judged-cluster.js';

export const examplePath = (name: string): string =>
  fileURLToPath(new URL(`../../../examples/mpcal/resources/${name}`, import.meta.url));

export const exampleSystem = (name: string, edit = (text: string): string => text) =>
  deployedSystem(examplePath(name), edit(readFileSync(examplePath(name), 'utf8')));

/** One process on each node, with one parameter `r`. */
export interface Subject {
  readonly resource: string;
  readonly body: string;
  /** The read and write parts of the mapping macro, if there is one. */
  readonly macro?: string;
  readonly initial?: string;
  readonly indices?: string;
  readonly more?: string;
}

export const anyAnswer = 'read { with (b \\in BOOLEAN) { yield b } } write { skip }';

export const specOf = ({ body, macro, initial = '[n \\in Nodes |-> FALSE]', indices = '[_]' }: Subject): string =>
  `---- MODULE spec ----
EXTENDS Integers, Sequences, FiniteSets, Bags, TLC
CONSTANT Nodes
(* --mpcal spec {
  ${macro === undefined ? '' : `mapping macro M { ${macro} }`}
  archetype A(ref r${indices}) variables seen = <<>>; { ${body} }
  variables v = ${initial};
  process (P \\in Nodes) == instance A(ref v${indices}) ${macro === undefined ? '' : `mapping v${indices} via M`};
} *)
====`;

export const deploymentOf = ({ resource, more = '' }: Subject): string => `deployment:
  constants: { Nodes: 1..NodeCount }
  processes: { P: self }
  resources: { r: ${resource} }
  ${more}`;

export const systemOf = (subject: Subject) => systemWith(specOf(subject), deploymentOf(subject));

/** Starts the nodes at time 1. */
export const booted = async (system: ReturnType<typeof systemOf>, count: number, runner: Runner) => {
  const cluster = await JudgedCluster.start(await system, count, runner);
  for (let node = 1; node <= count; node++) cluster.post(bootSource, node, { tag: 'boot', seed: node });
  return cluster;
};

export const seenBy = (cluster: JudgedCluster, node: number): readonly Data[] =>
  cluster.stateOf(node).processes[0]?.locals.seen as readonly Data[];

/** Drops every packet from or to `node`. */
export const isolate = (cluster: JudgedCluster, node: number): void => {
  const address = cluster.addresses[node - 1];
  cluster.network = (packets) => packets.filter(({ source, target }) => source !== address && target !== address);
};

export const heal = (cluster: JudgedCluster): void => {
  cluster.network = (packets) => packets;
};

/** Loses every third packet, and reverses and repeats the rest. */
export const disturb = (cluster: JudgedCluster): void => {
  let count = 0;
  cluster.network = (packets) => {
    const kept = packets.filter(() => ++count % 3 !== 0).reverse();
    return [...kept, ...kept];
  };
};
