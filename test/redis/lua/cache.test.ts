/** The bounds of a gateway's script cache. */
import { expect, it } from 'vitest';
import { type Script, ScriptCache } from '../../../src/redis/lua/cache.js';

const script = (sha: string, bytes = 1): Script => ({ sha, source: new Uint8Array(bytes), declaresWrites: undefined });

const kept = (cache: ScriptCache, shas: string): string => [...shas].filter((sha) => cache.get(sha)).join('');

it('evicts the least recently used script when it holds too many', () => {
  const cache = new ScriptCache({ cachedScriptsMax: 3, cachedBytesMax: 100 });
  for (const sha of 'abc') cache.add(script(sha), 'eval');
  cache.get('a');
  cache.add(script('d'), 'eval');
  expect(kept(cache, 'abcd')).toBe('acd');
});

it('evicts scripts when they are too large together, and counts a script that is added again once', () => {
  const cache = new ScriptCache({ cachedScriptsMax: 100, cachedBytesMax: 100 });
  for (const sha of 'abbbb') cache.add(script(sha, 40), 'eval');
  expect(kept(cache, 'ab')).toBe('ab');
  cache.add(script('c', 40), 'eval');
  expect(kept(cache, 'abc')).toBe('bc');
});

it('keeps scripts from SCRIPT LOAD as long as there are others to evict', () => {
  const cache = new ScriptCache({ cachedScriptsMax: 3, cachedBytesMax: 100 });
  cache.add(script('a'), 'load');
  for (const sha of 'abcdef') cache.add(script(sha), 'eval');
  expect(kept(cache, 'abcdef')).toBe('aef');
  for (const sha of 'xyz') cache.add(script(sha), 'load');
  expect(kept(cache, 'aefxyz')).toBe('xyz');
});
