/**
 * Simulated programs that call a library: random calls on a few contended registers, and a last round after the heal.
 */
import {
  type ClientIo,
  type ClientProgram,
  type EndPoint,
  libraryCaller,
  type Packet,
} from '../../../src/checks/index.js';
import { addressOf, firstSegmentOf } from '../shared/addresses.js';
import type { Call, Result } from '../shared/calls.js';
import type { WormMessage } from '../shared/messages.js';
import { handOver, type Token, unsafeToken } from '../shared/tokens.js';

/** What the users of one run have in common. */
export interface Workload {
  /** All users move to the next segment after this time, so that they keep finding empty registers. */
  readonly segmentMs: number;
  /** The number of registers in use in each segment. */
  readonly offsets: number;
  /** Whether users reuse tokens, and share the unsafe one. */
  readonly misusesTokens: boolean;
  /** The tokens that any user has captured, the latest last. */
  readonly tokens: Token[];
  /** The addresses for which some user has taken a token. */
  readonly taken: Set<number>;
}

/** A patient listen may never return, so each user has few of them. */
const patientListensMax = 3;

const choices = [
  ...['alloc', 'owner', 'trim', 'capture', 'captureSegment', 'listen', 'listen', 'oldRead', 'oldRead'],
  ...['write', 'write', 'tokenWrite', 'tokenWrite', 'unsafeWrite', 'read', 'read', 'read', 'read', 'read'],
] as const;

export class User implements ClientProgram<WormMessage> {
  readonly beside: EndPoint;
  readonly source = libraryCaller;
  /** What the last round still lacks. */
  readonly waitingFor = new Set<string>();
  readonly #number: number;
  readonly #workload: Workload;
  readonly #open = new Map<number, (result: Result) => void>();
  #io!: ClientIo<WormMessage>;
  #nextId = 0;
  #patientListens = 0;
  #allocated = -1;
  #isFinishing = false;

  constructor(library: EndPoint, number: number, workload: Workload) {
    this.beside = library;
    this.#number = number;
    this.#workload = workload;
  }

  start(io: ClientIo<WormMessage>): void {
    this.#io = io;
    for (let i = io.random.int(1, 2); i > 0; i--) this.#pause();
  }

  receive({ message }: Packet<WormMessage>): void {
    if (message.tag !== 'registerReturn') return;
    const onReturn = this.#open.get(message.id);
    this.#open.delete(message.id);
    if (message.result.is === 'captured') this.#workload.tokens.push(message.result.token);
    onReturn?.(message.result);
  }

  /** Stops the random calls, and takes a segment in a space of its own through its whole life cycle. */
  finish(): void {
    this.#isFinishing = true;
    const segment = firstSegmentOf(1 + this.#number);
    const address = addressOf(segment, 0);
    const value = Uint8Array.of(this.#number);
    const steps: readonly (readonly [Call, Result['is']])[] = [
      [{ op: 'alloc', segment, owner: value }, 'written'],
      [{ op: 'captureSegment', segment }, 'captured'],
      [{ op: 'write', address, value, token: null }, 'written'],
      [{ op: 'read', address }, 'written'],
      [{ op: 'trim', segment }, 'trimmed'],
      [{ op: 'read', address }, 'trimmed'],
    ];
    this.#insist([[{ op: 'listen', address, patient: true }, undefined]]);
    this.#insist(steps);
  }

  /** Repeats each call until it has the expected result, if there is one. */
  #insist([first, ...rest]: readonly (readonly [Call, Result['is'] | undefined])[]): void {
    if (first === undefined) return;
    const [call, expected] = first;
    this.waitingFor.add(call.op);
    this.#call(call, ({ is }) => {
      if (is !== (expected ?? is)) return this.#io.after(5, () => this.#insist([first, ...rest]));
      this.waitingFor.delete(call.op);
      this.#insist(rest);
    });
  }

  #call(call: Call, onReturn: (result: Result) => void): void {
    const id = this.#nextId++;
    this.#open.set(id, onReturn);
    // A paused library may have no room for the call.
    if (!this.#io.send(this.beside, { tag: 'registerCall', id, call }))
      this.#io.after(5, () => this.#call(call, onReturn));
  }

  #pause(): void {
    this.#io.after(this.#io.random.between(0, 6), () => {
      if (this.#isFinishing) return;
      const call = this.#writeWithFreshToken() ?? this.#randomCall();
      if (call.op !== 'listen' || !call.patient) return this.#call(call, () => this.#pause());
      this.#patientListens++;
      this.#call(call, () => this.#patientListens--);
      this.#pause();
    });
  }

  /** The latest token seldom covers a random address, so some writes go to the register that it was captured for. */
  #writeWithFreshToken(): Call | undefined {
    const { random } = this.#io;
    const address = this.#workload.tokens.at(-1)?.address;
    if (address === undefined || this.#workload.taken.has(address) || random.chance(0.5)) return undefined;
    return { op: 'write', address, value: Uint8Array.of(this.#number), token: this.#tokenFor(address, 'tokenWrite') };
  }

  #randomCall(): Call {
    const { random } = this.#io;
    const { segmentMs, offsets } = this.#workload;
    const segment = Math.floor(this.#io.nowMs() / segmentMs);
    const address = addressOf(segment, random.int(0, offsets - 1));
    const value = Uint8Array.of(this.#number);
    const choice = segment > this.#allocated && random.chance(0.7) ? 'alloc' : random.pick(choices);
    switch (choice) {
      case 'alloc':
        this.#allocated = segment;
        return { op: 'alloc', segment, owner: value };
      case 'owner':
      case 'captureSegment':
        return { op: choice, segment };
      case 'trim':
        return this.#randomTrim(segment);
      case 'capture':
      case 'read':
        return { op: choice, address };
      case 'oldRead':
        return { op: 'read', address: addressOf(Math.max(0, segment - random.int(1, 4)), random.int(0, offsets - 1)) };
      case 'listen':
        return { op: 'listen', address, patient: this.#patientListens < patientListensMax };
      default:
        return { op: 'write', address, value, token: choice === 'write' ? null : this.#tokenFor(address, choice) };
    }
  }

  /** A trim of the current segment races with the calls on it, but also ends them, so it comes late and seldom. */
  #randomTrim(current: number): Call {
    const { random, nowMs } = this.#io;
    const { segmentMs } = this.#workload;
    const isLate = nowMs() % segmentMs > 0.7 * segmentMs;
    const segment = current - (isLate && random.chance(0.4) ? 0 : random.pick([2, 4, 8]));
    return segment < 0 ? { op: 'owner', segment: current } : { op: 'trim', segment };
  }

  #tokenFor(address: number, choice: 'tokenWrite' | 'unsafeWrite'): Token | null {
    const { tokens, taken, misusesTokens } = this.#workload;
    const token = choice === 'unsafeWrite' ? unsafeToken : tokens.at(-1);
    if (token === undefined || (taken.has(address) && !misusesTokens)) return null;
    taken.add(address);
    return token.holder === null || token.holder === this.beside ? token : handOver(token, address, this.beside);
  }
}
