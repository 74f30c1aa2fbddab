/** The simulator counts what leaves a node, so it notices a main loop that sends the packets of a refused step. */
import { afterAll, expect, it, vi } from 'vitest';
import { Recorder } from '../../../src/checks/counterexamples/recorder.js';
import { execute } from '../../../src/checks/counterexamples/scheduled-run.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import type { LoopParts } from '../../../src/host/main-loop.js';
import type { LockTypes } from '../../lock/lock.js';
import { firstSeed, greedyLock, run } from '../../refinement/broken-systems.js';

// Test files share a process: the simulator must be loaded again to see the mock, and once more to forget it.
const late = vi.hoisted(() => {
  vi.resetModules();
  return { releases: false };
});
afterAll(() => {
  vi.doUnmock('../../../src/host/main-loop.js');
  vi.resetModules();
});

vi.mock('../../../src/host/main-loop.js', async (original) => {
  const { MainLoop } = await original<typeof import('../../../src/host/main-loop.js')>();
  return {
    MainLoop: class<M, W> extends MainLoop<M, W> {
      constructor(parts: LoopParts<M, W>) {
        super({
          ...parts,
          onViolation: (violation, record) => {
            parts.onViolation(violation, record);
            if (!late.releases) return;
            for (const event of record?.events ?? [])
              if (event.tag === 'send') parts.transport.send(event.target, event.bytes);
            parts.transport.flush();
          },
        });
      }
    },
  };
});

it.each([false, true])(
  'packets that escape from a rejected step are detected as they leave the node: %s',
  async (releases) => {
    late.releases = releases;
    const seed = await firstSeed((options) => simulate(greedyLock, options));
    const recorder = new Recorder<LockTypes>();
    const { found } = await simulate(recorder.watch(greedyLock), run(seed));
    expect(found).toMatchObject({ check: 'RC', stoppedBeforeRelease: !releases });
    const again = execute(greedyLock, recorder.cluster, recorder.schedule);
    expect(again.found).toMatchObject({ check: 'RC', stoppedBeforeRelease: !releases });
  },
);
