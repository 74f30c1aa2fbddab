/**
 * The machine of an inner system that supplies none. It runs the inner protocol, as `raft(stateMachine)` runs its state
 * machine, so the judge then checks the group's code around it.
 */
import type { EndPoint } from '../../../../src/protocol/index.js';
import { type Inner, InnerRun, innerImage, planFor, readAnswered, wantsEntry } from '../../protocol/groups/entries.js';
import type { CapturedImage, Pieces } from '../../shared/core.js';
import type { LoggedAction, Plan } from '../../shared/groups/entries.js';
import type { MachineIo, ValueMachine } from '../../shared/groups/machine.js';
import type { InnerMessage } from '../../shared/groups/messages.js';

/** The inner protocol as a `HostMachine`. */
export class ProtocolMachine implements ValueMachine {
  state: unknown;
  readonly piece: Pieces['piece'];
  readonly storedForm: ValueMachine['storedForm'];
  readonly #inner: Inner;
  readonly #me: EndPoint;
  readonly #io: MachineIo<InnerMessage>;
  #timeMs = 0;
  /** The last state and time for which `plan` found nothing to do. */
  #idle: { readonly state: unknown; readonly timeMs: number } | undefined;

  constructor(inner: Inner, constants: unknown, me: EndPoint, io: MachineIo<InnerMessage>) {
    this.state = inner.protocol.init(constants, me);
    this.piece = inner.image.piece;
    const { plain } = inner;
    this.storedForm = plain && {
      capture: () => plain.strip(this.state),
      install: (stored) => {
        this.state = plain.restore(this.state, stored);
      },
      wholeImageOf: plain.wholeImageOf,
    };
    this.#inner = inner;
    this.#me = me;
    this.#io = io;
  }

  get hasLeft(): boolean {
    return this.#inner.hasLeft(this.state);
  }

  get version(): number | undefined {
    return this.#inner.versionOf?.(this.state);
  }

  begin(timeMs: number): void {
    this.#timeMs = timeMs;
  }

  take(source: EndPoint, message: InnerMessage): void {
    this.#run((run) => run.take(source, message));
  }

  perform(action: LoggedAction): void {
    this.#run((run) => run.perform(action));
  }

  answer(source: EndPoint, message: InnerMessage): unknown {
    const replies = readAnswered(this.#inner, this.#me, this.state, { source, message, time: this.#timeMs });
    for (const reply of replies ?? []) this.#io.send(reply.target, reply.message);
    return replies && null;
  }

  expect(): number {
    return 0;
  }

  plan(timeMs: number, hasInputs: boolean): Plan | undefined {
    if (hasInputs || wantsEntry(this.#inner, this.state, timeMs)) return planFor(this.#inner, this.state, timeMs);
    this.#idle = { state: this.state, timeMs };
    return undefined;
  }

  dueMs(): number {
    const idle = this.#idle;
    return idle === undefined || idle.state !== this.state ? 0 : this.#inner.protocol.wakeAtMs(this.state, idle.timeMs);
  }

  capture(): CapturedImage {
    return innerImage(this.#inner, this.state);
  }

  install(head: Uint8Array, pieces: readonly Uint8Array[], verifies?: (copy: CapturedImage) => boolean): boolean {
    const state = this.#inner.image.restore(this.state, head, pieces);
    if (state === undefined || verifies?.(innerImage(this.#inner, state)) === false) return false;
    this.state = state;
    return true;
  }

  #run(act: (run: InnerRun) => void): void {
    const run = new InnerRun(this.#inner, this.#me, this.state, this.#timeMs);
    act(run);
    this.state = run.state;
    for (const { target, message } of run.sends) this.#io.send(target, message);
  }
}
