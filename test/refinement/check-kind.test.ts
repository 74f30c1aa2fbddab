/** The codes of violations: each that the sources can produce belongs to a check and stands in a test. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { checkOf, stopsNode } from '../../src/refinement/check-kind.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

const sources = (folder: string): readonly string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts') && !path.endsWith('check-kind.test.ts'))
    .map((path) => readFileSync(join(root, folder, path), 'utf8'));

const tests = sources('test').join('\n');

/** `violated('CODE'`, `code: 'CODE'` and default arguments `code = 'CODE'`. */
const codesIn = (...folders: readonly string[]): readonly string[] => {
  const pattern = /(?:violated\(\s*|code(?::| =) )'([A-Z][A-Z_]+)'/g;
  const found = folders.flatMap(sources).flatMap((text) => [...text.matchAll(pattern)].map((match) => match[1]));
  return [...new Set(found as string[])].sort();
};

const ofFramework = codesIn('src/refinement', 'src/checks', 'src/host');
const codes = [...new Set([...ofFramework, ...codesIn('systems')])].sort();

/** A canary's, which stands for whatever a system calls it. */
const ofSystems = 'REPLY_UNJUSTIFIED';

describe('the codes of violations', () => {
  it('are found in the sources', () => {
    expect(codes).toEqual(expect.arrayContaining(['HOST_THREW', 'INVARIANT', 'SENDS_MISMATCH', 'STATE_MISMATCH']));
  });

  it.each(codes)('include %s, which a test reports', (code) => {
    expect([`'${code}'`, `'${code} `, `/^${code}`].some((expected) => tests.includes(expected))).toBe(true);
  });

  it.each(ofFramework.filter((code) => code !== 'JUDGE_THREW' && code !== ofSystems))(
    'include %s, which belongs to a check',
    (code) => {
      expect(checkOf(code)).not.toBe('JUDGE');
    },
  );

  it('defined by a system belong to the check that reported them', () => {
    expect(checkOf(ofSystems, 'REF')).toBe('REF');
  });

  it('that are unknown count as a fault of the judge, not as a broken rule', () => {
    expect(checkOf('NO_SUCH_CODE')).toBe('JUDGE');
    expect(stopsNode('JUDGE')).toBe(false);
    expect((['RC', 'RED', 'SEC', 'HOST'] as const).every(stopsNode)).toBe(true);
    expect((['INV', 'REF'] as const).some(stopsNode)).toBe(false);
  });
});
