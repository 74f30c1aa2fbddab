/** The steps of `member replace`, from each membership that it can meet. */
import { expect, it } from 'vitest';
import { mayBeHalfReplaced, nextStepOf } from '../../src/operations/admin/replacement.js';
import { endPoint } from '../../src/spec/endpoint.js';

const at = (id: string) => endPoint(`10.0.0.${id.charCodeAt(0)}:1`);

it.each([
  ['abc', '', 'abc', 'add'],
  ['abc', '', 'bc', 'add'],
  ['abc', '', 'ab', 'swap'],
  ['abc', 'd', 'abc', 'caughtUp'],
  ['ab', 'd', 'ab', 'caughtUp'],
  ['abcd', '', 'abcd', 'remove'],
  ['abcd', '', 'abd', 'remove'],
  ['abcd', '', 'bcd', 'remove'],
  ['abcd', '', 'abc', 'answers'],
  ['abcd', '', 'cd', 'removable'],
  ['abcd', 'e', 'abcd', 'removable'],
  ['abd', '', 'abd', 'done'],
])('d replaces c among %s, with "%s" awaited and %s answering: %s', (members, awaited, answered, expected) => {
  const told = {
    configuration: 1,
    members: [...members].map(at),
    awaited: [...awaited].map(at),
    answered: [...answered].map(at),
  };
  const step = nextStepOf(told, { add: { address: at('d'), key: '' }, remove: at('c') });
  expect(step.tag === 'wait' ? step.until : step.tag).toBe(expected);
});

it('takes four members of an original three for a half-finished replacement, but not three or five', () => {
  expect([3, 4, 5, 6].map((size) => mayBeHalfReplaced(size, 3))).toEqual([false, true, false, true]);
  expect(mayBeHalfReplaced(3, 2)).toBe(true);
});
