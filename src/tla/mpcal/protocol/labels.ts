/** The actions that run labels: replaying a witness, and finding one when the protocol runs without a host. */
import { Choices, scrambled } from '../shared/choices.js';
import { idleLabelsMax, type ProcessState } from '../shared/layout.js';
import { rejectionMark } from '../shared/rejection.js';
import type { Data } from '../values/data.js';
import { same } from '../values/order.js';
import { dataIn } from '../values/parse.js';
import { textOf } from '../values/text.js';
import { type Decisions, LabelRun } from './label-run.js';
import type { Machine, NodeState } from './state.js';
import { type NodeSuccessor, Transaction } from './transaction.js';

/** The position of the process on its node, then its choices and the JSON of its observed reads, in their order. */
export type LabelWitness = readonly (number | string)[];

class Replay implements Decisions {
  readonly isReplay = true;
  readonly #witness: LabelWitness;
  #next = 1;

  constructor(witness: LabelWitness) {
    this.#witness = witness;
  }

  get isUsedUp(): boolean {
    return this.#next === this.#witness.length;
  }

  choose(count: number): number | undefined {
    const choice = this.#witness[this.#next++];
    return typeof choice === 'number' && Number.isInteger(choice) && choice >= 0 && choice < count ? choice : undefined;
  }

  observed(): Data | null {
    const text = this.#witness[this.#next++];
    return (typeof text === 'string' ? dataIn(text) : undefined) ?? null;
  }

  onObserved(): void {}
}

const rejected = (t: Transaction, reason: string): NodeSuccessor | undefined => {
  const index = t.machine.layout.resources.findIndex(({ resource }) => resource.model.reject !== undefined);
  return t.keep(t.enter(index).reject?.(t.state, reason, t)) ? t.finish() : undefined;
};

/** Where `witness` leads; `undefined` if the label does not allow it. */
export const replayLabel = (
  machine: Machine,
  s: NodeState,
  nowMs: number,
  witness: LabelWitness,
): NodeSuccessor | undefined => {
  if (witness[1] === rejectionMark) {
    const run = new LabelRun(new Transaction(machine, s, nowMs), witness[0] as number, new Replay(witness.slice(2)));
    run.run(true);
    // The host words the reason, because it may evaluate two faulty operands in the other order.
    return run.rejection === undefined ? undefined : rejected(new Transaction(machine, s, nowMs), String(witness[2]));
  }
  const replay = new Replay(witness);
  const next = new LabelRun(new Transaction(machine, s, nowMs), witness[0] as number, replay).run();
  return replay.isUsedUp ? next : undefined;
};

/** Each attempt of the process's next label, with its result if it does not block. */
function* attemptsOf(
  machine: Machine,
  s: NodeState,
  nowMs: number,
  process: number,
): Generator<readonly [LabelRun, NodeSuccessor | undefined, LabelWitness]> {
  const choices = new Choices();
  const start = scrambled(nowMs);
  do {
    const witness: (number | string)[] = [process];
    const run = new LabelRun(new Transaction(machine, s, nowMs), process, {
      isReplay: false,
      choose: (count, kind) => {
        const choice = choices.choose(count, kind === 'with' || machine.layout.rotatesEither ? start : 0);
        witness.push(choice);
        return choice;
      },
      observed: () => undefined,
      onObserved: (value) => witness.push(textOf(value)),
    });
    const next = run.run(true);
    const { rejection } = run;
    if (rejection === undefined) yield [run, next, witness];
    else
      yield [
        run,
        rejected(new Transaction(machine, s, nowMs), rejection),
        witness.toSpliced(1, 0, rejectionMark, rejection),
      ];
  } while (choices.advance());
}

/** A state of one process that labels without effect lead to, and the witness of the first of them. */
type Reached = readonly [state: NodeState, first: LabelWitness | undefined];

/**
 * Follows labels without effect until one has an effect or blocks, and returns the witness of the first. With
 * `triesAll` it takes the shortest such way, and otherwise only the preferred choices. `null` if it finds only loops.
 */
const follow = (
  machine: Machine,
  from: NodeState,
  nowMs: number,
  process: number,
  triesAll: boolean,
): LabelWitness | undefined | null => {
  const reached: Reached[] = [[from, undefined]];
  const isKnown = ({ pc, locals }: ProcessState): boolean =>
    reached.some(([{ processes }]) => processes[process]?.pc === pc && same(processes[process].locals, locals));
  for (const [s, first] of reached) {
    let isBlocked = true;
    for (const [run, next, witness] of attemptsOf(machine, s, nowMs, process)) {
      if (next === undefined) continue;
      if (run.hasEffect || reached.length > idleLabelsMax) return first ?? witness;
      isBlocked = false;
      if (!isKnown(next.state.processes[process] as ProcessState)) reached.push([next.state, first ?? witness]);
      if (!triesAll) break;
    }
    if (isBlocked) return first;
  }
  return null;
};

/**
 * A witness for the process's next label; `undefined` if it blocks. A label that leads only into loops without effect
 * is not offered either, because a node that took it would never sleep.
 */
export const findLabel = (machine: Machine, s: NodeState, nowMs: number, process: number): LabelWitness | undefined => {
  const preferred = follow(machine, s, nowMs, process, false);
  return preferred === null ? (follow(machine, s, nowMs, process, true) ?? undefined) : preferred;
};

/** What the blocked attempts of all processes ask their resources to acquire: a position, and the JSON of a value. */
export const wantsOf = (machine: Machine, s: NodeState, nowMs: number): (readonly [number, string])[] => {
  if (machine.layout.resources.every(({ resource }) => resource.model.acquire === undefined)) return [];
  return s.processes.flatMap((_, process) => {
    const attempts = [...attemptsOf(machine, s, nowMs, process)];
    const wants = attempts.flatMap(([run, next]) => (next === undefined ? (run.transaction.wants ?? []) : []));
    return wants.map(([resource, wanted]) => [resource, textOf(wanted)] as const);
  });
};
