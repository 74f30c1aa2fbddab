/** Why a call of `WormSpaceClient` failed. */
import type { BadArgument, Closed, Known, Timeout, ValueTooLarge } from '../../../src/client/index.js';
import { type Call, type Refusal, segmentOfCall } from '../shared/calls.js';

/** The library refused the call, or its segment is trimmed. */
export interface RegisterRefused {
  readonly tag: 'Unallocated' | 'Trimmed' | 'TokenSpent' | 'TokenStale' | 'TokenMismatch';
  readonly message: string;
  /** `unknown` only for a write that met a trim: its value may have landed, and have been read, before the trim. */
  readonly known: Known;
}

/** The judge refused a step of the library, which has stopped. */
export interface LibraryViolation {
  readonly tag: 'Violation';
  readonly message: string;
  readonly known: 'unknown';
}

/** Every failure of a call. `known` says whether it had an effect. */
export type RegisterFailure = RegisterRefused | LibraryViolation | ValueTooLarge | BadArgument | Timeout | Closed;

const placeOf = (call: Call): string =>
  'address' in call ? `address ${call.address} is in segment ${segmentOfCall(call)}, which` : `segment ${call.segment}`;

export const trimmed = (call: Call, mayHaveLanded: boolean): RegisterRefused => ({
  tag: 'Trimmed',
  known: mayHaveLanded ? 'unknown' : 'not executed',
  message: `TRIMMED: ${placeOf(call)} has been trimmed; use a higher segment`,
});

export const refused = (call: Call, reason: Exclude<Refusal, 'busy' | 'tooLarge'>): RegisterRefused => {
  const address = 'address' in call ? call.address : 0;
  const failures = {
    unallocated: ['Unallocated', `UNALLOCATED: ${placeOf(call)} is not allocated; alloc the segment first`],
    tokenSpent: ['TokenSpent', `TOKEN_SPENT: the token was already used for address ${address}; write without it`],
    tokenStale: [
      'TokenStale',
      `TOKEN_STALE: the token for address ${address} was captured before a restart or by another client; capture again, or pass it on with handOver`,
    ],
    tokenMismatch: [
      'TokenMismatch',
      `TOKEN_MISMATCH: the token was not issued for address ${address} and this client; capture the address`,
    ],
  } as const;
  const [tag, message] = failures[reason];
  return { tag, message, known: 'not executed' };
};

export const tooLarge = (bytes: number, bytesMax: number): ValueTooLarge => ({
  tag: 'ValueTooLarge',
  known: 'not executed',
  message: `VALUE_TOO_LARGE: the value has ${bytes} bytes, but registerBytesMax is ${bytesMax}; shorten the value, or raise the limit on every node`,
});
