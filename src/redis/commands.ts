/** The table of Redis commands that work on named keys. They can also run in transactions and scripts. */
import type { Command } from '../key-value/commands.js';
import type { Args } from './arguments.js';
import { planDelex, planDigest } from './comparisons.js';
import { planDump, planRestore, restoreExtraBytes } from './dump/commands.js';
import { planExpire, planTtl } from './expiry.js';
import { planCopy, planCount, planMget, planMset, planMsetnx, planRename } from './multi-key-commands.js';
import { answering, asking, isPresent, type Planner } from './plans.js';
import {
  planDecrby,
  planGetex,
  planGetrange,
  planIncrby,
  planIncrbyfloat,
  planSet,
  planSetex,
  planSetrange,
  planStep,
} from './string-commands.js';

/** The first key, the last key (from the end if negative) and the step between keys. The name is at position 0. */
export type KeyPositions = readonly [number, number, number];

/** A command's syntax and its translation into store commands. */
export interface KeyCommand {
  /** The number of words, including the name. A negative number is a minimum. */
  readonly arity: number;
  readonly writes: boolean;
  readonly keys: KeyPositions;
  readonly plan: Planner;
  /** The length of the value that the plan decompresses, which can be 88 times the size of the arguments. */
  readonly extraBytes?: (args: Args) => number;
}

/** Check this before planning: decompressing a pipeline of values only to refuse them stalls the node for seconds. */
export const expandsBeyond = (command: KeyCommand, args: Args, valueBytesMax: number): boolean =>
  command.extraBytes !== undefined && command.extraBytes(args) > valueBytesMax;

/** Whether the word at `place` is a key, in a command of this many words. */
export const isKeyAt = ({ keys: [from, to, step] }: Pick<KeyCommand, 'keys'>, words: number, place: number): boolean =>
  place >= from && place <= (to < 0 ? words + to : to) && (place - from) % step === 0;

/** The keys among the words of a command, which begin with its name. */
export const keysOf = (command: Pick<KeyCommand, 'keys'>, words: Args): Args =>
  words.filter((_, place) => isKeyAt(command, words.length, place));

const first = (args: Args): Uint8Array => args[0] as Uint8Array;
const second = (args: Args): Uint8Array => args[1] as Uint8Array;

const get = (args: Args): Command => ({ tag: 'get', key: first(args) });

const planType: Planner = (args) =>
  answering({ tag: 'length', key: first(args) }, (outcome) => ({
    tag: 'simple',
    text: isPresent(outcome) ? 'string' : 'none',
  }));

const one: KeyPositions = [1, 1, 1];
const two: KeyPositions = [1, 2, 1];
const every: KeyPositions = [1, -1, 1];
const pairs: KeyPositions = [1, -1, 2];

const reads = (arity: number, plan: Planner, keys = one): KeyCommand => ({ arity, writes: false, keys, plan });
const writes = (arity: number, plan: Planner, keys = one): KeyCommand => ({ arity, writes: true, keys, plan });

const restore: KeyCommand = { ...writes(-4, planRestore), extraBytes: restoreExtraBytes };

/** By name, in lower case. */
export const keyCommands: ReadonlyMap<string, KeyCommand> = new Map<string, KeyCommand>(
  Object.entries({
    get: reads(2, (a) => asking(get(a))),
    set: writes(-3, planSet),
    setnx: writes(3, (a) => asking({ tag: 'set', key: first(a), value: second(a), when: 'absent' })),
    setex: writes(4, planSetex('ex', 'setex')),
    psetex: writes(4, planSetex('px', 'psetex')),
    getset: writes(3, (a) => asking(get(a), { tag: 'set', key: first(a), value: second(a), when: 'always' })),
    getdel: writes(2, (a) => asking(get(a), { tag: 'delete', key: first(a) })),
    delex: writes(-2, planDelex),
    digest: reads(2, planDigest),
    getex: writes(-2, planGetex),
    append: writes(3, (a) => asking({ tag: 'append', key: first(a), value: second(a) })),
    strlen: reads(2, (a) => asking({ tag: 'length', key: first(a) })),
    getrange: reads(4, planGetrange),
    substr: reads(4, planGetrange),
    setrange: writes(4, planSetrange),
    incr: writes(2, planStep(1)),
    decr: writes(2, planStep(-1)),
    incrby: writes(3, planIncrby),
    decrby: writes(3, planDecrby),
    incrbyfloat: writes(3, planIncrbyfloat),
    expire: writes(-3, planExpire('ex', 'expire')),
    pexpire: writes(-3, planExpire('px', 'pexpire')),
    expireat: writes(-3, planExpire('exat', 'expireat')),
    pexpireat: writes(-3, planExpire('pxat', 'pexpireat')),
    persist: writes(2, (a) => asking({ tag: 'expire', key: first(a), ttlMs: null, when: 'ending' })),
    ttl: reads(2, planTtl(1000, 'now')),
    pttl: reads(2, planTtl(1, 'now')),
    expiretime: reads(2, planTtl(1000, 'epoch')),
    pexpiretime: reads(2, planTtl(1, 'epoch')),
    type: reads(2, planType),
    del: writes(-2, planCount('delete'), every),
    unlink: writes(-2, planCount('delete'), every),
    exists: reads(-2, planCount('length'), every),
    touch: reads(-2, planCount('length'), every),
    mget: reads(-2, planMget, every),
    mset: writes(-3, planMset, pairs),
    msetnx: writes(-3, planMsetnx, pairs),
    rename: writes(3, planRename(true), two),
    renamenx: writes(3, planRename(false), two),
    copy: writes(-3, planCopy, two),
    dump: reads(2, planDump),
    restore,
    // A node of Redis Cluster sends this name for MIGRATE.
    'restore-asking': restore,
  }),
);
