/**
 * What a durable node of a simulation has besides one in memory: its disk, and the steps that the cluster has not heard
 * of. A step takes place when its records are on the disk; what a crash takes away never happened (docs/reduction.md,
 * "Durability").
 */
import { JournalWriteError } from '../../../host/journal/index.js';
import type { ReleaseGate } from '../../../host/main-loop.js';
import type { StepRecord } from '../../../host/step/step-io.js';
import { firstConfiguration } from '../../../network/membership.js';
import type { SystemDefinition } from '../../../refinement/definition.js';
import type { Transition } from '../../../refinement/host/transition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { equalValues, firstDifference, showValue } from '../../../refinement/values/index.js';
import { type Check, holds, type Violation, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import { KeptNode, type KeptParts } from '../../../storage/kept-node.js';
import { isMissing } from '../../../storage/node-records.js';
import { NodeStore } from '../../../storage/node-store.js';
import { currentReplay } from '../../../storage/replay.js';
import type { OptionalCheck } from '../optional-check.js';
import type { Random } from '../random.js';
import { type DiskManners, SimulatedDisk } from './simulated-disk.js';

/** A step that passed its judge, and whose records may not be on the disk. */
interface Waiting<T extends HostTypes> {
  readonly record: StepRecord<T['action']>;
  readonly transitions: readonly Transition<T>[];
  readonly after: T['state'];
}

/** Whose store it is, and who hears of its steps. */
export interface SimulatedStoreParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly constants: T['constants'];
  readonly me: EndPoint;
  readonly random: Random;
  /** Of the node's clock, which goes on while no process runs. */
  readonly wallMs: () => number;
  readonly onTransition: (transition: Transition<T>) => Check;
  /** Whether what took place so far justifies a packet to a client. */
  readonly isJustified: (packet: Packet<T['message']>) => Check;
  /** At which calls to the disk it is asked whether the node would come back from there. */
  readonly crashPoints: 'all' | 'some';
  /** The protocol version that the members have agreed on by now; absent where it stays 1. */
  readonly agreedVersion?: (() => number) | undefined;
  readonly withoutChecks: readonly OptionalCheck[];
}

/** What one process lends to its store. */
export interface ProcessParts<S> {
  /** Calls back after a while, unless the process has ended. */
  readonly after: (delayMs: number, callback: () => void) => void;
  readonly state: () => S | undefined;
  /** The disk failed: the process is to end. */
  readonly onFailure: (error: Error) => void;
  readonly onViolation: (violation: Violation, record: StepRecord<unknown> | undefined) => void;
}

/** How a disk may fail its node: its syncs or its writes are refused, or a sync takes long. */
export type DiskFault = 'EIO' | 'ENOSPC' | 'stall';

/** How long a sync takes, on a good disk and on one that stalls. */
const syncMs = { good: { from: 0.05, to: 3 }, stalled: { from: 50, to: 800 } } as const;

/** The share of calls to the disk at which a crash is tried, where not all are. */
const sampledCalls = 1 / 100;

const folder = '/node';

/**
 * Bytes of records after which a state is written; steps that may wait for the disk, and bytes of them that are not
 * handed to it; zeros behind the records: few, so that each often happens.
 */
const limits = [
  { recordBytesMax: 4_000, heldMax: 1, heldBytesMax: 100, preallocatedBytes: 0 },
  { recordBytesMax: 30_000, heldMax: 8, heldBytesMax: 2_000, preallocatedBytes: 300 },
  { recordBytesMax: 300_000, preallocatedBytes: 5_000 },
] as const;

export class SimulatedStore<T extends HostTypes> {
  /** The node's, which stands on the disk while no process runs, too; 0 before the first one. */
  life = 0;
  /** Crashes that were tried. */
  crashPoints = 0;
  /** What is wrong with the disk at the moment. */
  fault: DiskFault | undefined;
  /** Whether what it holds was damaged: the node may refuse to come back. */
  isSpoiled = false;
  #disk = new SimulatedDisk();
  /** The disk as it was when the power failed last. */
  #cut: SimulatedDisk | undefined;
  readonly #parts: SimulatedStoreParts<T>;
  readonly #limits: Pick<KeptParts<T>, 'recordBytesMax' | 'heldMax' | 'heldBytesMax' | 'preallocatedBytes'>;
  /** The node's state after its last step that took place. */
  #state: T['state'];
  #waiting: Waiting<T>[] = [];
  #kept: KeptNode<T> | undefined;
  #onViolation: ProcessParts<T['state']>['onViolation'] = () => undefined;

  constructor(parts: SimulatedStoreParts<T>) {
    this.#parts = parts;
    this.#limits = parts.random.pick(limits);
    this.#state = parts.definition.refinement.protocol.init(parts.constants, parts.me);
  }

  /** What the process that runs keeps. Throws where none does. */
  get kept(): KeptNode<T> {
    if (this.#kept === undefined) throw new Error('the node is not running');
    return this.#kept;
  }

  get gate(): ReleaseGate {
    return this.kept.gate;
  }

  /**
   * A process begins with what is on the disk: the state from which it goes on, `undefined` where nothing is. `Left`:
   * that is none of the states in which the node may come back. Throws a `JournalWriteError` where the disk fails.
   */
  begin(process: ProcessParts<T['state']>): E.Either<Violation, T['state'] | undefined> {
    this.#onViolation = process.onViolation;
    this.#disk.manners = this.#manners(process.after);
    let resumed: T['state'] | undefined;
    const keeper = {
      resume: (found: T['state']): void => {
        resumed = found;
      },
      get state() {
        return process.state();
      },
    };
    const parts = this.#partsOn(this.#disk, { ...process, keeper });
    const store = opened(parts);
    const found = E.isLeft(store)
      ? store
      : KeptNode.resume(store.right, parts, currentReplay(parts.definition, parts.constants));
    const kept = E.isLeft(found) ? found : found.right.begin();
    if (E.isRight(kept)) {
      this.#kept = kept.right;
      this.life = kept.right.store.life;
      const check = this.#comeBack(resumed);
      return E.isLeft(check) ? check : E.right(resumed);
    }
    if (this.fault !== undefined || this.isSpoiled) throw new JournalWriteError(kept.left);
    return this.#refusal(kept.left, this.#cut);
  }

  #partsOn(
    disk: SimulatedDisk,
    { keeper, after, onFailure }: Pick<ProcessParts<T['state']>, 'after' | 'onFailure'> & Pick<KeptParts<T>, 'keeper'>,
  ): KeptParts<T> {
    const { definition, constants, me, random, wallMs } = this.#parts;
    const owner = { system: definition.name, cluster: 'simulation', node: 'node' };
    return {
      ...{ definition, constants, me, wallMs, keeper, onFailure, owner, disk, directory: folder, terms: [] },
      identity: {
        ...{ ...owner, configuration: firstConfiguration, application: null, parameters: {} },
        nodes: [{ id: 'node', address: me }],
      },
      soon: (callback) => after(0, callback),
      afterStep: (callback) => after(0, callback),
      // So that a crash may come while the disk writes.
      waits: false,
      draw: () => random.int(1, Number.MAX_SAFE_INTEGER),
      ...this.#limits,
      onStateNotWritten: () => undefined,
    };
  }

  #manners(after: ProcessParts<T['state']>['after']): DiskManners {
    const { random, crashPoints, withoutChecks } = this.#parts;
    const afterPowerLoss = (): SimulatedDisk =>
      withoutChecks.includes('torn writes') ? cleared(this.#disk) : this.#disk.afterPowerLoss(random);
    return {
      afterSync: (callback) => {
        const { from, to } = this.fault === 'stall' ? syncMs.stalled : syncMs.good;
        after(random.between(from, to), callback);
      },
      refusal: (call) => (this.fault === (call === 'sync' ? 'EIO' : 'ENOSPC') ? this.fault : undefined),
      onCall: (_, when) => {
        if (this.isSpoiled || !(crashPoints === 'all' || random.chance(sampledCalls))) return;
        if (when === 'after') this.#crashOn(this.#disk, afterPowerLoss());
        else for (const left of [this.#disk.afterProcessEnd(), cleared(this.#disk)]) this.#crashOn(this.#disk, left);
      },
    };
  }

  /** Whether the node would come back if it ended now, and `left` were left of its disk. Changes nothing. */
  #crashOn(cut: SimulatedDisk, left: SimulatedDisk): void {
    this.crashPoints++;
    const found = this.#recovered(left);
    const check = E.isLeft(found) ? this.#refusal(found.left, cut) : this.#isAllowed(found.right);
    if (E.isLeft(check)) this.#onViolation(check.left, undefined);
  }

  /** What a process would find on `disk`. */
  #recovered(disk: SimulatedDisk): E.Either<string, T['state'] | undefined> {
    const nobody = { keeper: { resume: () => undefined, state: undefined }, after: () => undefined };
    const parts = this.#partsOn(disk, { ...nobody, onFailure: () => undefined });
    const store = opened(parts);
    return E.isLeft(store) ? store : store.right.recover(currentReplay(parts.definition, parts.constants));
  }

  /** The node does not come back, since the power failed on `cut`: would it, without the leavings of its last write? */
  #refusal(why: string, cut: SimulatedDisk | undefined): E.Either<Violation, never> {
    // A file that is gone is lost, and nothing that was left.
    const isLeavings = cut !== undefined && !why.includes(isMissing) && E.isRight(this.#recovered(cleared(cut)));
    return isLeavings
      ? violated('NOT_BACK', 'a node comes back whatever a power failure left of its last writes', { why })
      : notRecovered({ why });
  }

  /** A step passed. Throws where the disk fails. */
  keep(record: StepRecord<T['action']>, transitions: readonly Transition<T>[], after: T['state']): void {
    // A real node has pinned its data directory before any step under a new version.
    const agreed = this.#parts.agreedVersion?.() ?? 0;
    if (agreed > this.kept.store.versions.agreed) this.kept.store.raiseVersions({ pinned: agreed, agreed });
    // Also a step whose keeping fails may be on the disk.
    this.#waiting.push({ record, transitions, after });
    this.kept.keep(record);
    this.gate.hold(() => {
      const next = this.#waiting.shift();
      const check = next === undefined ? holds : this.#takesPlace(next);
      if (next !== undefined && E.isLeft(check)) this.#onViolation(check.left, next.record);
    });
  }

  /**
   * A packet leaves the node: `bytes` as the step had sent them. Before its step takes place, only what the cluster
   * could say without that step.
   */
  leaves(target: EndPoint, bytes: Uint8Array): Check {
    const early = this.#waiting.find(({ record }) =>
      record.events.some((event) => 'bytes' in event && event.bytes === bytes),
    );
    if (early === undefined) return holds;
    const { definition, me, isJustified } = this.#parts;
    const message = definition.refinement.codec.decode(new Uint8Array(bytes));
    const isSaid = E.isRight(message) && isJustified({ source: me, target, message: message.right });
    if (isSaid !== false && E.isRight(isSaid)) return holds;
    const rule =
      'what a step sends leaves when its records, and those of every step before it, are on the disk, unless what is on disks justifies it';
    return violated('LEFT_TOO_EARLY', rule, { step: early.record.step });
  }

  /** The process has ended. */
  end(): void {
    this.#kept?.gate.close();
    this.#kept = undefined;
  }

  /** Damages what is on the disk, which a later process finds; whether there was anything. */
  damage(): boolean {
    this.isSpoiled ||= this.#disk.damage(this.#parts.random) !== undefined;
    return this.isSpoiled;
  }

  /** The power fails, too. */
  losePower(): void {
    this.#cut = this.#disk;
    this.#disk = this.#cut.afterPowerLoss(this.#parts.random);
  }

  #takesPlace({ transitions, after }: Waiting<T>): Check {
    for (const transition of transitions) {
      const check = this.#parts.onTransition(transition);
      if (E.isLeft(check)) return check;
    }
    this.#state = after;
    return holds;
  }

  /** Of the steps that waited, those up to the state in which the node came back took place; the others never did. */
  #comeBack(resumed: T['state'] | undefined): Check {
    const allowed = this.#isAllowed(resumed);
    if (E.isLeft(allowed)) return allowed;
    const at = this.#placeOf(resumed);
    for (const waiting of this.#waiting.splice(0).slice(0, Math.max(at, 0))) {
      const check = this.#takesPlace(waiting);
      if (E.isLeft(check)) return check;
    }
    return holds;
  }

  /** How many of the steps that wait had led to `resumed`; -1 where none did. */
  #placeOf(resumed: T['state'] | undefined): number {
    const { definition, constants, me } = this.#parts;
    const { strip } = definition.refinement.trace;
    const now = strip(resumed ?? definition.refinement.protocol.init(constants, me));
    const states = [this.#state, ...this.#waiting.map(({ after }) => after)];
    return states.findLastIndex((state) => equalValues(strip(state), now));
  }

  #isAllowed(resumed: T['state'] | undefined): Check {
    if (this.#parts.withoutChecks.includes('recovered state') || this.#placeOf(resumed) >= 0) return holds;
    const { strip } = this.#parts.definition.refinement.trace;
    const difference = firstDifference(resumed === undefined ? undefined : strip(resumed), strip(this.#state));
    return notRecovered({
      path: difference?.path.join('.'),
      recovered: showValue(difference?.left),
      'after the last step that took place': showValue(difference?.right),
      waiting: this.#waiting.length,
    });
  }
}

/** The store on a disk, if what stands there can be gone on from. */
const opened = <T extends HostTypes>(parts: KeptParts<T>): E.Either<string, NodeStore<T>> => {
  const store = NodeStore.open(parts);
  if (E.isLeft(store)) return store;
  const header = store.right.recordsHeader();
  return E.isLeft(header) ? header : store;
};

/** Of what was not synced nothing is left. */
const nothingMore = { int: (min: number): number => min, chance: (): boolean => false };

const cleared = (disk: SimulatedDisk): SimulatedDisk => disk.afterPowerLoss(nothingMore);

const notRecovered = (evidence: Readonly<Record<string, unknown>>): E.Either<Violation, never> =>
  violated(
    'NOT_RECOVERED',
    'a node comes back in the state after a step, at or past the last of which anything left',
    evidence,
  );
