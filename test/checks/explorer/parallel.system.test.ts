/** Explorations on several threads that go on from a file. Threads load JavaScript: this looks at the built package. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Exploration, ExploreOptions } from '../../../src/checks/explorer/index.js';

const built = new URL('../../../dist/src/checks/explorer/index.js', import.meta.url).href;
const { explore, exploreInParallel } = (await import(built)) as typeof import('../../../src/checks/explorer/index.js');

/** A grid of numbers or of objects; `bad` breaks its rule, and `jump` leads where no other step does. */
const grid = `
import { always, alwaysStep } from ${JSON.stringify(built)};
export const grid = (asNumbers, bad, badStep, jump) => {
  const of = (x, y) => (asNumbers ? 100 * x + y : { x, y });
  const at = (s) => (asNumbers ? [Math.floor(s / 100), s % 100] : [s.x, s.y]);
  const isBad = (s) => 100 * at(s)[0] + at(s)[1] === bad;
  return {
    name: 'grid',
    init: () => [of(0, 0)],
    actions: () => ['right', 'up'],
    next: (s, action) => {
      const [x, y] = at(s);
      if (100 * x + y === jump && action === 'up') return of(99, 99);
      if (action === 'right') return x < 40 ? of(x + 1, y) : undefined;
      return y < 40 ? of(x, y + 1) : undefined;
    },
    properties: [
      always('allowed', (s) => !isBad(s)),
      alwaysStep('allowed step', (s, action) => 100 * at(s)[0] + at(s)[1] !== badStep || action === 'up'),
    ],
  };
};
`;

describe('an exploration resumed from a checkpoint on two threads', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ironkeel-parallel-'));
    writeFileSync(join(folder, 'grid.mjs'), grid);
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  interface Grid {
    readonly bad?: number;
    readonly badStep?: number;
    readonly jump?: number;
  }

  const run = (asNumbers: boolean, { bad = -1, badStep = -1, jump = -1 }: Grid, options: ExploreOptions) => {
    const module = pathToFileURL(join(folder, 'grid.mjs')).href;
    return exploreInParallel({ module, name: 'grid', args: [asNumbers, bad, badStep, jump] }, 2, options);
  };

  const same = ({ seconds: _, actions, ...result }: Exploration) => ({
    ...result,
    // Which of two steps reached a state first depends on the threads.
    actions: actions.map(({ action, generated }) => ({ action, generated })),
  });

  const alone = async (asNumbers: boolean, options: ExploreOptions): Promise<Exploration> => {
    const module = (await import(pathToFileURL(join(folder, 'grid.mjs')).href)) as {
      readonly grid: (...args: readonly (number | boolean)[]) => Parameters<typeof explore>[0];
    };
    return explore(module.grid(asNumbers, -1, -1, -1), options);
  };

  describe.each([
    ['numbers', true],
    ['objects', false],
  ])('over states that are %s', (_, asNumbers) => {
    it('rechecks everything', async () => {
      const file = join(folder, 'checkpoint');
      await alone(asNumbers, { checkpoint: file, statesMax: 800 });
      expect(same(await run(asNumbers, {}, { resume: file }))).toEqual(same(await alone(asNumbers, {})));
      const state = await run(asNumbers, { bad: 302 }, { resume: file });
      expect(state).toMatchObject({ complete: false, found: [{ code: 'INVARIANT', rule: 'allowed' }] });
      expect(state.found[0]?.trace).toHaveLength(6);
      const step = await run(asNumbers, { badStep: 302 }, { resume: file });
      expect(step).toMatchObject({ complete: false, found: [{ code: 'STEP_INVARIANT', rule: 'allowed step' }] });
      expect(step.found[0]?.trace).toHaveLength(7);
      const elsewhere = await run(asNumbers, { jump: 302 }, { resume: file });
      expect(elsewhere).toMatchObject({ complete: false, found: [], fault: { kind: 'not-deterministic' } });
    });

    it("misses nothing if it stops again before finishing the checkpoint's last level", async () => {
      const [first, second] = [join(folder, 'first'), join(folder, 'second')];
      // One thread stops within a level.
      await alone(asNumbers, { checkpoint: first, statesMax: 790 });
      const stopped = await run(asNumbers, {}, { resume: first, checkpoint: second, timeLimitMs: 0 });
      expect(stopped).toMatchObject({ complete: false, stopped: 'time' });
      expect(await alone(asNumbers, { resume: second })).toMatchObject({ complete: true, distinct: 41 * 41 });
    });
  });
});
