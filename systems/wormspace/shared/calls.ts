/** The calls of a register and their results (README.md, "Calls"). */
import { objectSchema, type Schema, schema, type TypeOf } from '../../../src/host/index.js';
import { addressMax, keyOf, ownerKeyOf, segmentMax, segmentOf } from './addresses.js';
import { type Token, tokenSchema } from './tokens.js';

/** The largest value that a message can carry. The parameter `registerBytesMax` sets a cluster's own limit. */
export const valueBytesLimit = 16 * 1024 * 1024;

/** What a caller can ask for. */
export type Call =
  | { readonly op: 'alloc'; readonly segment: number; readonly owner: Uint8Array }
  | { readonly op: 'owner'; readonly segment: number }
  | { readonly op: 'trim'; readonly segment: number }
  | { readonly op: 'captureSegment'; readonly segment: number }
  | { readonly op: 'capture'; readonly address: number }
  | { readonly op: 'write'; readonly address: number; readonly value: Uint8Array; readonly token: Token | null }
  | { readonly op: 'read'; readonly address: number }
  | { readonly op: 'listen'; readonly address: number; readonly patient: boolean };

const refusals = ['unallocated', 'tooLarge', 'tokenSpent', 'tokenStale', 'tokenMismatch', 'busy'] as const;

/** Why a call had no effect. */
export type Refusal = (typeof refusals)[number];

/** How a call can end. */
export type Result =
  | { readonly is: 'written'; readonly value: Uint8Array }
  | { readonly is: 'empty' }
  | { readonly is: 'captured'; readonly token: Token }
  | { readonly is: 'trimmed' }
  | { readonly is: 'unknown' }
  | { readonly is: 'refused'; readonly reason: Refusal };

/** The schema of a call on the registers, for systems that carry calls in their own messages. */
export const callSchema: Schema<Call> = schema((S) => {
  const segment = S.int(0, segmentMax);
  const address = S.int(0, addressMax);
  const value = S.bytes(valueBytesLimit);
  return S.sum('op')({
    alloc: S.struct({ op: S.literal('alloc'), segment, owner: value }),
    owner: S.struct({ op: S.literal('owner'), segment }),
    trim: S.struct({ op: S.literal('trim'), segment }),
    captureSegment: S.struct({ op: S.literal('captureSegment'), segment }),
    capture: S.struct({ op: S.literal('capture'), address }),
    write: S.struct({ op: S.literal('write'), address, value, token: S.nullable(tokenSchema(S)) }),
    read: S.struct({ op: S.literal('read'), address }),
    listen: S.struct({ op: S.literal('listen'), address, patient: S.boolean }),
  });
});

/** The schema of a call's result. */
export const resultSchema: Schema<Result> = schema((S) =>
  S.sum('is')({
    written: S.struct({ is: S.literal('written'), value: S.bytes(valueBytesLimit) }),
    empty: S.struct({ is: S.literal('empty') }),
    captured: S.struct({ is: S.literal('captured'), token: tokenSchema(S) }),
    trimmed: S.struct({ is: S.literal('trimmed') }),
    unknown: S.struct({ is: S.literal('unknown') }),
    refused: S.struct({ is: S.literal('refused'), reason: S.literal(...refusals) }),
  }),
);

/** The messages `registerCall` and `registerReturn`. A system that uses the registers joins this to its own schema. */
export const registerSchema = objectSchema('register', callSchema, resultSchema);

/** A call or a return. */
export type RegisterMessage = TypeOf<typeof registerSchema>;

/** The segment that a call names. */
export const segmentOfCall = (call: Call): number => ('segment' in call ? call.segment : segmentOf(call.address));

/** The key of the register that a call names. For a call on a segment, that is its metadata register. */
export const keyOfCall = (call: Call): number => ('segment' in call ? ownerKeyOf(call.segment) : keyOf(call.address));
