/**
 * What both sides of shared variables have in common. Every node that uses them has a replica. A label that writes them
 * needs the vote of every other replica, and a replica that has voted cannot be read until it learns the outcome.
 */
import type { Access, ResourceSetup, Use } from '../../shared/resource.js';
import { apply, type Data, isFunction, lookUp, sequenceOf } from '../../values/index.js';
import { participantsOf, peersOf } from '../participants.js';
import { isNat, listOf } from '../payloads.js';
import { durationMsMax } from '../timer/settings.js';

export interface SharedSettings {
  readonly node: number;
  readonly nodeCount: number;
  /** The other replicas. A node on which no process uses a shared variable has none. */
  readonly peers: readonly number[];
  readonly resendMs: number;
  readonly initial: Readonly<Record<string, Data>>;
}

export interface Write {
  readonly variable: string;
  readonly path: readonly Data[];
  readonly value: Data;
}

/** `finishing` lasts until every peer has acknowledged the outcome. */
export type Phase = 'idle' | 'preparing' | 'holding' | 'finishing';

export interface SharedState {
  readonly values: Readonly<Record<string, Data>>;
  /** The node that committed last, or 0. */
  readonly lastWriter: number;
  /** Whether a label waits to write, and this node has not begun a transaction for it. */
  readonly isWanted: boolean;
  /** The number of this node's latest transaction. */
  readonly transaction: number;
  readonly phase: Phase;
  /** The peers whose vote or acknowledgement is missing. */
  readonly missing: readonly number[];
  readonly writes: readonly Write[];
  /** When to resend, or to give up votes that no label has used. */
  readonly deadlineMs: number;
  /** The node that has this node's vote, or 0. */
  readonly votedFor: number;
  /**
   * The earliest time for the next vote. If a replica voted again in the step that brought an outcome, a busy cluster
   * would never let the node's own processes read it.
   */
  readonly voteAtMs: number;
  /** For each node, its latest transaction that asked for a vote, and its latest whose outcome arrived. */
  readonly asked: readonly number[];
  readonly finished: readonly number[];
}

const tags = ['prepare', 'vote', 'outcome', 'ack'] as const;

/** Only an `outcome` has writes. One without any is an abort. */
export interface SharedMessage {
  readonly tag: (typeof tags)[number];
  readonly transaction: number;
  readonly writes: readonly Write[];
}

export const encode = (tag: SharedMessage['tag'], transaction: number, writes: readonly Write[] = []): Data =>
  sequenceOf([tag, transaction, ...writes.map(({ variable, path, value }) => [variable, path, value])]);

const writeIn = ({ initial }: SharedSettings, encoded: Data): Write[] => {
  const [variable, indices, value] = listOf(encoded) ?? [];
  const path = listOf(indices);
  if (typeof variable !== 'string' || !Object.hasOwn(initial, variable)) return [];
  return path === undefined || value === undefined ? [] : [{ variable, path, value }];
};

export const decode = (settings: SharedSettings, payload: Data): SharedMessage | undefined => {
  const [first, transaction, ...encoded] = listOf(payload) ?? [];
  const tag = tags.find((known) => known === first);
  const writes = encoded.flatMap((write) => writeIn(settings, write));
  return tag !== undefined && isNat(transaction) && writes.length === encoded.length
    ? { tag, transaction, writes }
    : undefined;
};

/** Whether the write names an existing cell. */
export const fits = (values: SharedState['values'], { variable, path }: Write): boolean =>
  path.reduce(
    (value: Data | undefined, key) => (value !== undefined && isFunction(value) ? lookUp(value, key) : undefined),
    values[variable],
  ) !== undefined;

export const cellOf = (values: SharedState['values'], { use, path }: Access): Data =>
  path.reduce((f: Data, key) => apply(f, key), values[use.variable] as Data);

/** The lower rank wins a conflict. The node after the last writer ranks first, so no node waits forever. */
export const rankOf = ({ nodeCount }: SharedSettings, lastWriter: number, node: number): number =>
  (node - lastWriter - 1 + nodeCount) % nodeCount;

const yieldsOnly = (instructions: NonNullable<Use['mapping']>['read'], name: string): boolean => {
  const [only, other] = instructions;
  return other === undefined && only?.kind === 'yield' && only.value.kind === 'apply' && only.value.name === name;
};

export const sharedSettings = (setup: ResourceSetup): SharedSettings => {
  const { options, uses, node, nodeCount } = setup;
  for (const { parameter, mapping, isPerProcess } of uses) {
    if (isPerProcess)
      options.refuse(undefined, `the argument of ${parameter} is an expression; pass a global variable by "ref"`);
    if (mapping !== undefined && !(yieldsOnly(mapping.read, '$variable') && yieldsOnly(mapping.write, '$value')))
      options.refuse(
        undefined,
        `${parameter} is mapped via ${mapping.name.text}, but a shared variable only stores values; move the macro's work into the archetype`,
      );
  }
  const isReplica = participantsOf(setup).some((participant) => participant.node === node);
  return {
    node,
    nodeCount,
    peers: isReplica ? peersOf(setup) : [],
    resendMs: options.number('resendMs', 50, 1, durationMsMax),
    initial: Object.fromEntries(uses.map((use) => [use.variable, setup.initial(use)])),
  };
};
