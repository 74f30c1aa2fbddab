/** Many states of a model of groups contain the same inner states. These are hashed once, and stepped once. */
import { hash } from 'node:crypto';
import { O } from '../../../../src/protocol/index.js';
import { toPlain } from '../../../../src/refinement/index.js';
import type { Inner } from '../../protocol/groups/entries.js';

const digests = new WeakMap<object, string>();

/** A short text that stands for a protocol value. */
export const digestOf = (value: unknown): string => {
  const isObject = typeof value === 'object' && value !== null;
  const digest = (isObject && digests.get(value)) || hash('md5', JSON.stringify(toPlain(value)), 'base64');
  if (isObject) digests.set(value, digest);
  return digest;
};

/** `protocol`, which takes each step from each state once. A step that changes nothing returns the same object. */
export const memoized = (protocol: Inner['protocol']): Inner['protocol'] => {
  const results = new Map<string, ReturnType<typeof protocol.step>>();
  return {
    ...protocol,
    step: (state, step) => {
      const before = digestOf(state);
      const key = `${before} ${digestOf(step)}`;
      const result = results.get(key) ?? protocol.step(state, step);
      results.set(key, result);
      return O.isSome(result) && digestOf(result.value.state) === before ? O.some({ ...result.value, state }) : result;
    },
  };
};
