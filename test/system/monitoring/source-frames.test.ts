/** The stack of a bundled service in a node's log. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { withSourceFrames } from '../../../src/tools/status/source-frames.js';

it('names the source line, unless the map is newer than the process', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const map = { version: 3, sources: ['system.ts'], names: [], mappings: ';AASA' };
  writeFileSync(join(directory, 'service.mjs.map'), JSON.stringify(map));
  const stack = `Error\n    at apply (file://${directory}/service.mjs:2:1)\n    at /other.js:2:1`;
  expect(withSourceFrames(stack)).toBe(stack);
  const start = vi.spyOn(performance, 'timeOrigin', 'get').mockReturnValue(Infinity);
  onTestFinished(() => start.mockRestore());
  expect(withSourceFrames(stack)).toBe(`Error\n    at apply (${directory}/system.ts:10:1)\n    at /other.js:2:1`);
});
