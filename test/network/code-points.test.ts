/** The characters of generated texts. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { codePoints } from '../../src/checks/simulator/arbitrary.js';

it('texts are well-formed, cover every plane, and include known troublesome cases', async () => {
  const texts = await fc.sample(fc.string({ unit: codePoints, maxLength: 30 }), { seed: 5, numRuns: 5000 });
  expect(texts.filter((text) => /\p{Surrogate}/u.test(text))).toEqual([]);
  expect(new Set([...texts.join('')].map((char) => (char.codePointAt(0) as number) >> 16)).size).toBe(17);
  expect(texts.some((text) => text.includes('__proto__'))).toBe(true);
});
