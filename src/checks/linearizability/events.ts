/** Pairs the events of a Jepsen history into operations, in file order. */
import { TextError } from '../../platform/text/text-error.js';
import { Completions } from './completions.js';
import { type Edn, ednText, plainOf } from './edn.js';
import type { FailedOperation, RecordedHistory, RecordedOperation } from './history.js';
import { Spellings } from './spellings.js';
import { askingOps, type Call, type Value } from './value.js';

/** The values of `:type`. */
export const eventTypes = ['invoke', 'ok', 'fail', 'info'] as const;

/** One event of a client. */
export interface Event {
  readonly process: string;
  readonly type: (typeof eventTypes)[number];
  readonly f: string;
  /** The `:key` field of Porcupine's histories. */
  readonly key: Edn | undefined;
  readonly value: Edn;
  readonly line: number;
}

/** An event's key and value. */
interface KeyAndValue {
  readonly key: string | undefined;
  readonly value: Edn;
}

type Pair = readonly [Edn, Edn];

/** Jepsen writes an independent key and its value as an ordinary two-element vector. */
const pairOf = (value: Edn): Pair | undefined =>
  value.tag === 'vector' && value.items.length === 2 ? (value.items as unknown as Pair) : undefined;

/** Some tests write the `cas` of an independent key as `[key old new]`, and not as `[key [old new]]`. */
const isFlatCas = ({ f, value }: Event): boolean => f === 'cas' && value.tag === 'vector' && value.items.length === 3;

/** The key and the value of an event, if it can be read that way. */
const keyedPairOf = (event: Event): Pair | undefined => {
  const { value } = event;
  if (value.tag !== 'vector' || !isFlatCas(event)) return pairOf(value);
  return [value.items[0] as Edn, { ...value, items: value.items.slice(1) }];
};

/** Operations of a store, which name a key. */
const storeOps = new Set(['get', 'put', 'set', 'append', 'del', 'incr']);

/** Whether the value must be a [key value] pair: a store operation's pair, or `[k nil]` in anything but a write. */
const namesKey = ({ f, value }: Event): boolean => {
  const pair = pairOf(value);
  return pair !== undefined && (storeOps.has(f) || (pair[1].tag === 'nil' && f !== 'write'));
};

const mayNameKey = ({ f, value }: Event): boolean => {
  const pair = pairOf(value);
  return pair !== undefined && (f !== 'cas' || pairOf(pair[1]) !== undefined);
};

const notKeyed = ({ value, line }: Event): TextError =>
  new TextError(
    line,
    `the value ${ednText(value)} is not a [key value] pair like the others; use --no-keyed if the vectors are plain values`,
  );

const unkeyed = (event: Event, keyed: boolean, spellings: Spellings): KeyAndValue => {
  if (!keyed) return { key: event.key && spellings.key(event.key), value: event.value };
  const pair = keyedPairOf(event);
  if (pair === undefined) throw notKeyed(event);
  return { key: spellings.key(pair[0]), value: pair[1] };
};

/** The call of an invocation. Its value is the argument, a pair of arguments, or nil for none. */
const callOf = (f: string, { key, value }: KeyAndValue, spellings: Spellings): Call => {
  const plain = (form: Edn): Value => spellings.value(form);
  const named = key === undefined ? {} : { key };
  if (f === 'cas' && value.tag === 'vector') return { op: 'cas', ...named, args: value.items.map(plain) };
  // Jepsen gives the amount of an increment as the event's value.
  if (f === 'increment' && value.tag === 'number') return { op: 'add', ...named, args: [plain(value)] };
  // Knossos copies a read's result into its invocation, so that value is not an argument.
  if (askingOps.has(f)) return { op: f, ...named, args: [] };
  const takesNil = f === 'write';
  return { op: f, ...named, args: value.tag === 'nil' && !takesNil ? [] : [plain(value)] };
};

interface OpenCall {
  readonly index: number;
  readonly event: Event;
  readonly asked: KeyAndValue;
}

/** Pairs invocations with their completions. */
class Assembly {
  readonly #keyed: boolean;
  readonly #operations: (RecordedOperation | undefined)[] = [];
  readonly #failures: FailedOperation[] = [];
  readonly #open = new Map<string, OpenCall>();
  readonly #spellings = new Spellings();
  readonly #completions = new Completions();
  #time = 0;

  constructor(keyed: boolean) {
    this.#keyed = keyed;
  }

  add(event: Event): void {
    const { process, type, f, line } = event;
    const open = this.#open.get(process);
    this.#time++;
    if (type === 'invoke') {
      if (open !== undefined)
        throw new TextError(line, `process ${process} calls again before its call of line ${open.event.line} returned`);
      const asked = unkeyed(event, this.#keyed, this.#spellings);
      this.#open.set(process, { index: this.#operations.length, event, asked });
      const call = callOf(f, asked, this.#spellings);
      this.#operations.push({ client: process, call, calledAt: this.#time, answer: undefined, line });
      return;
    }
    // Jepsen records the faults that it injects as :info events of processes that have a name instead of a number.
    if (open === undefined && type === 'info' && !/^-?\d+$/.test(process)) return;
    if (open === undefined) throw new TextError(line, `process ${process} returns without a call`);
    if (open.event.f !== f)
      throw new TextError(line, `process ${process} returns from ${f}, but had called ${open.event.f}`);
    this.#open.delete(process);
    if (type === 'fail') this.#fail(open);
    if (type === 'ok') this.#answer(open, event);
  }

  end(): RecordedHistory {
    this.#completions.settle(this.#operations);
    const operations = this.#operations.filter((o) => o !== undefined);
    const failures = this.#failures;
    return { model: undefined, operations, failed: failures.length, failures, absentReadsEmpty: true };
  }

  #fail({ index }: OpenCall): void {
    const { client, call, calledAt, line } = this.#operations[index] as RecordedOperation;
    this.#failures.push({ client, call, calledAt, returnedAt: this.#time, line });
    this.#operations[index] = undefined;
  }

  #answer({ index, asked }: OpenCall, event: Event): void {
    const operation = this.#operations[index] as RecordedOperation;
    const told = unkeyed(event, this.#keyed, this.#spellings);
    if (asked.key !== told.key)
      throw new TextError(event.line, `the reply is for key ${told.key}, but the call was for ${asked.key}`);
    const completion = { index, asked: asked.value, told: told.value };
    const result = event.f === 'cas' ? plainOf(told.value) : this.#spellings.value(told.value);
    this.#operations[index] = this.#completions.answered(operation, completion, this.#time, result);
  }
}

/** Whether `event` shows that values are [key value] pairs, or that they are not (docs/lincheck.md, "Keys"). */
const keyedBy = (event: Event, stated: boolean | undefined): boolean | undefined => {
  if (event.key !== undefined) return false;
  if (stated !== undefined || event.type !== 'invoke') return stated;
  if (namesKey(event) || isFlatCas(event)) return true;
  return mayNameKey(event) ? undefined : false;
};

/** Builds a history from a stream of events. Events are held back only until it is known whether they name keys. */
export class EventHistory {
  readonly #stated: boolean | undefined;
  readonly #heldBack: Event[] = [];
  #assembly: Assembly | undefined;
  /** The call from which it was concluded that the values name no keys. */
  #unkeyedCall: Event | undefined;

  /** `keyed` says whether every value is a [key value] pair; `undefined` detects it. */
  constructor(keyed: boolean | undefined) {
    this.#stated = keyed;
  }

  /** Throws a `TextError` if the event does not fit the earlier ones. */
  add(event: Event): void {
    if (this.#assembly === undefined) {
      this.#heldBack.push(event);
      const keyed = keyedBy(event, this.#stated);
      if (keyed === undefined) return;
      if (!keyed && this.#stated === undefined && event.key === undefined) this.#unkeyedCall = event;
      this.#start(keyed);
      return;
    }
    // If a later call names a key after all, the earlier call lacks one.
    if (this.#unkeyedCall !== undefined && keyedBy(event, undefined) === true) throw notKeyed(this.#unkeyedCall);
    this.#assembly.add(event);
  }

  /** Throws a `TextError` if it is still unclear whether the values name keys. */
  end(): RecordedHistory {
    // Writes alone are linearizable either way.
    const other = this.#heldBack.find(({ type, f }) => type === 'invoke' && f !== 'write');
    if (other !== undefined)
      throw new TextError(
        other.line,
        'every value is a two-element vector, which could be a [key value] pair or a plain value: use --keyed or --no-keyed',
      );
    return (this.#assembly ?? this.#start(false)).end();
  }

  #start(keyed: boolean): Assembly {
    const assembly = new Assembly(keyed);
    this.#assembly = assembly;
    for (const event of this.#heldBack.splice(0)) assembly.add(event);
    return assembly;
  }
}
