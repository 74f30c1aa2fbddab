/** Codec properties: every message survives a round trip, and decoding never throws. */
import * as fc from 'fast-check';
import type { Codec } from '../../network/codec/codec.js';
import { equalValues } from '../../refinement/values/index.js';
import { equalBytes } from '../../spec/bytes.js';
import { E } from '../../spec/prelude.js';
import { Watchdog } from '../simulator/watchdog.js';
import { reportingErrors } from './property-report.js';
import { type SuiteBudget, type SuiteCase, SuiteFailure } from './suite-case.js';

/** Corrupted or truncated messages, and random bytes. */
const hostileBytes = <M>(codec: Codec<M>, messages: fc.Arbitrary<M>): fc.Arbitrary<Uint8Array> => {
  const near = fc
    .tuple(messages, fc.nat(), fc.integer({ min: 0, max: 255 }), fc.boolean())
    .map(([message, where, byte, cut]) => {
      const bytes = codec.encode(message).slice();
      const at = where % Math.max(1, bytes.length);
      if (cut) return bytes.subarray(0, at);
      bytes[at] = byte;
      return bytes;
    });
  return fc.oneof(near, fc.uint8Array({ maxLength: 256 }));
};

/** One step's time limit covers this many messages, which take about a tenth of a second. */
const runsPerLimit = 1_000;

/** The properties of `codec`, for `messages` drawn from its schema. */
export const codecCase = <M>(
  system: string,
  codec: Codec<M>,
  messages: fc.Arbitrary<M>,
  { seed, codecRuns, stepMsMax }: SuiteBudget,
): readonly SuiteCase[] => {
  const given = { seed, numRuns: codecRuns, ...reportingErrors };
  const comesBack = (message: M, bytes: Uint8Array): boolean => {
    const decoded = codec.decode(bytes);
    return E.isRight(decoded) && equalValues(decoded.right, message);
  };
  const msMax = stepMsMax * Math.max(1, codecRuns / runsPerLimit);
  /** Wraps `check`, so that a hang also fails the case. */
  const ending = (check: () => Promise<void>) => async (): Promise<void> => {
    let checked: Promise<void> | undefined;
    // fast-check runs a synchronous property to its end before it returns the promise.
    const once = (): IteratorResult<never, void> => {
      checked = check();
      return { done: true, value: undefined };
    };
    if (new Watchdog({ stepMsMax: msMax }).watch({ next: once }) !== undefined)
      throw new SuiteFailure(`the codec of ${system} is still running after ${msMax / 1000} s (seed ${seed})`);
    await checked;
  };
  return [
    {
      name: `every message of ${system} survives encoding and decoding`,
      run: ending(() =>
        fc.assert(
          fc.property(messages, (m) => comesBack(m, codec.encode(m))),
          given,
        ),
      ),
    },
    {
      name: `different messages of ${system} have different encodings`,
      run: ending(() =>
        fc.assert(
          fc.property(messages, messages, (a, b) => equalBytes(codec.encode(a), codec.encode(b)) === equalValues(a, b)),
          given,
        ),
      ),
    },
    {
      name: `the codec of ${system} rejects invalid bytes without throwing, and each message has one encoding`,
      run: ending(() =>
        fc.assert(
          fc.property(hostileBytes(codec, messages), (bytes) => {
            const decoded = codec.decode(bytes);
            return E.isLeft(decoded) || equalBytes(codec.encode(decoded.right), bytes);
          }),
          given,
        ),
      ),
    },
  ];
};
