/**
 * The write-once register, as its callers may rely on it (Shin et al., WormSpace, SoCC 2019). Each call takes effect at
 * one moment between its start and its return. This file is trusted: nothing checks it.
 */
import { defineObject, equalBytes } from '../../src/refinement/index.js';
import { firstSegmentOf, ownerKeyOf, spaceOf } from './shared/addresses.js';
import { type Call, callSchema, keyOfCall, type Result, resultSchema } from './shared/calls.js';
import { type Token, unsafeToken } from './shared/tokens.js';

/** One register: a data register, or the metadata register that holds a segment's owner. */
export interface Register {
  readonly content: 'empty' | 'trimmed' | Uint8Array;
  /** The values of writes that ended as `unknown`, in ascending order. One of them may still land. */
  readonly offered: readonly Uint8Array[];
}

type Outcome = readonly [Register, Result];

/** The spec promises nothing about tokens and reasons, so one of each stands for all. */
const anyToken: Token = { ...unsafeToken, ballot: 1 };
const captured: Result = { is: 'captured', token: anyToken };
const refused: Result = { is: 'refused', reason: 'busy' };
const unknown: Result = { is: 'unknown' };

const holding = (content: Register['content']): Register => ({ content, offered: [] });

const observed = ({ content }: Register): Result =>
  typeof content === 'string' ? { is: content } : { is: 'written', value: content };

const offering = (register: Register, value: Uint8Array): Register =>
  register.offered.some((other) => equalBytes(other, value))
    ? register
    : { content: 'empty', offered: [...register.offered, value].sort(Buffer.compare) };

const withoutEffect = (register: Register, ...results: readonly Result[]): readonly Outcome[] =>
  results.map((result) => [register, result]);

const writing = (register: Register, value: Uint8Array): readonly Outcome[] =>
  register.content === 'empty'
    ? [
        [holding(value), { is: 'written', value }],
        [offering(register, value), unknown],
        [register, refused],
      ]
    : withoutEffect(register, observed(register), unknown, refused);

const outcomes = (register: Register, call: Call): readonly Outcome[] => {
  const { content } = register;
  switch (call.op) {
    case 'alloc':
      return writing(register, call.owner);
    case 'write':
      return writing(register, call.value);
    case 'owner':
    case 'read':
      return withoutEffect(register, observed(register), unknown, refused);
    case 'listen':
      return withoutEffect(
        register,
        ...(content === 'empty' ? [] : [observed(register)]),
        ...(call.patient ? [] : [unknown]),
      );
    // A capture is neither a lock nor a fence: the register may be written already, and offered values stay offered.
    case 'capture':
      return withoutEffect(register, ...(content === 'empty' ? [] : [observed(register)]), captured, unknown, refused);
    case 'captureSegment':
      return withoutEffect(
        register,
        ...(content === 'trimmed' ? [observed(register)] : []),
        captured,
        unknown,
        refused,
      );
    case 'trim':
      return [[holding('trimmed'), { is: 'trimmed' }]];
  }
};

/** The object that WormSpace provides, and that the systems built on it use. */
export const registers = defineObject({
  name: 'register',
  call: callSchema,
  result: resultSchema,
  partOf: (call: Call) =>
    call.op === 'trim'
      ? { from: ownerKeyOf(firstSegmentOf(spaceOf(call.segment))), to: ownerKeyOf(call.segment + 1) }
      : keyOfCall(call),
  init: holding('empty'),
  outcomes,
  happens: ({ offered }: Register) => offered.map(holding),
  comparable: (result: Result) => (result.is === 'captured' ? captured : result.is === 'refused' ? refused : result),
});
