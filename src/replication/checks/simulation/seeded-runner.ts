/** The runner of a simulated leader: its calls read a virtual clock and seeded randomness. */
import type { SenderIdentity } from '../../../network/sender-identity.js';
import type { NodeBuild } from '../../../refinement/service-control.js';
import type { Definition } from '../../../services/definition.js';
import { Readings } from '../../../services/readings.js';
import { E } from '../../../spec/prelude.js';
import type { Draft } from '../../effects/contents.js';
import { ServiceRunner } from '../../effects/service-runner.js';

export interface RunnerParts {
  /** The readings of a new evaluation at the service's time `nowMs`, which is 0 for a read. */
  readonly readingsAt: (nowMs: number) => Readings;
  /** A failed migration leaves nothing in the log. */
  readonly onFailedSwitch: (draft: Draft, readings: Readings, why: string) => void;
}

export class SeededRunner extends ServiceRunner {
  /** The readings of the latest call. */
  last: Readings = new Readings(0, 0);
  /** The calls of one effect or one read continue the same readings. */
  readonly #readings = new WeakMap<Draft, Readings>();
  readonly #parts: RunnerParts;

  constructor(latest: Definition, build: NodeBuild, clock: () => number, parts: RunnerParts) {
    super(latest, build, undefined, clock);
    this.#parts = parts;
  }

  override operation(
    draft: Draft,
    operation: Uint8Array,
    sender?: SenderIdentity,
  ): ReturnType<ServiceRunner['operation']> {
    const result = this.#readingsOf(draft).call(() => super.operation(draft, operation, sender));
    this.#readings.set(result.draft, this.last);
    return result;
  }

  override timer(draft: Draft): Draft | undefined {
    const next = this.#readingsOf(draft).call(() => super.timer(draft));
    if (next !== undefined) this.#readings.set(next, this.last);
    return next;
  }

  override switched(draft: Draft, isUnused: boolean): E.Either<string, Draft> {
    const switched = this.#readingsOf(draft).call(() => super.switched(draft, isUnused));
    if (E.isLeft(switched)) this.#parts.onFailedSwitch(draft, this.last.again(), switched.left);
    return switched;
  }

  protected override dateMs(): number {
    return 0;
  }

  #readingsOf(draft: Draft): Readings {
    this.last = this.#readings.getOrInsertComputed(draft, () => this.#parts.readingsAt(draft.nowMs));
    return this.last;
  }
}
