/** When a call counts as too slow or too large, and what a crash proves about it. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { CallMeter } from '../../src/operations/limiter/call-meter.js';
import { CrashNote } from '../../src/operations/limiter/crash-note.js';

describe('the meter of a call', () => {
  const metered = (live: number) => {
    const now = { cpuMs: 7000, live, garbage: 0, collections: 0 };
    const collectGarbage = () =>
      Object.assign(now, { garbage: 0, cpuMs: now.cpuMs + 900, collections: now.collections + 1 });
    const gauges = {
      cpuMs: () => now.cpuMs,
      heapBytes: () => now.live + now.garbage,
      heapBytesMax: 1000,
      collectGarbage,
    };
    const meter = new CallMeter(gauges, 1000);
    expect(meter.exceeded()).toBeUndefined();
    return { now, meter };
  };

  it('ends a call that waits for long without using the CPU', () => {
    const { meter } = metered(100);
    const verdicts = Array.from({ length: 750 }, () => meter.exceeded());
    expect(verdicts.indexOf('time')).toBe(749);
  });

  it('otherwise counts only CPU time', () => {
    const { now, meter } = metered(100);
    for (let looks = 0; looks < 700; looks++) expect(meter.exceeded()).toBeUndefined();
    now.cpuMs += 1001;
    expect(meter.exceeded()).toBe('time');
  });

  it('blames a call neither for garbage nor for the time to collect it', () => {
    const { now, meter } = metered(100);
    for (let i = 0; i < 3; i++) {
      now.garbage = 800;
      expect(meter.exceeded()).toBeUndefined();
    }
    expect(now.collections).toBe(3);
  });

  it.each([
    [100, 600, undefined],
    [100, 700, 'memory'],
    [950, 990, undefined],
  ])('with a heap that grows from %i to %i of 1000 finds %s', (from, to, cause) => {
    const { now, meter } = metered(from);
    now.live = to;
    expect(meter.exceeded()).toBe(cause);
  });
});

describe('the crash note', () => {
  const call = { key: 'k', name: 'add', kind: 'request', position: 12 } as const;
  const processes = () => {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
    const notes: CrashNote[] = [];
    onTestFinished(() => {
      for (const note of notes) note.close();
      rmSync(directory, { recursive: true });
    });
    return { directory, start: () => notes[notes.push(new CrashNote(directory)) - 1] };
  };

  it('convicts a call at the second crash, and keeps that verdict across restarts', () => {
    const { start } = processes();
    start().write(call);
    const second = start();
    expect([second.lastCrash, second.causeOf('k')]).toEqual([{ call, cause: undefined }, undefined]);
    second.write(call);
    expect(start().lastCrash).toEqual({ call, cause: 'crash' });
    const fourth = start();
    expect([fourth.lastCrash, fourth.causeOf('k')]).toEqual([undefined, 'crash']);
  });

  it('convicts no call that returns between two kills', () => {
    const { start } = processes();
    for (let kills = 0; kills < 5; kills++) {
      const note = start();
      expect(note.causeOf('k')).toBeUndefined();
      note.clear('k');
      note.write(call);
    }
  });

  it('spares the retries of a call in the log their rehearsal, and then passes its verdict on to them', () => {
    const { start } = processes();
    const logged = { ...call, rehearsalKey: 'r' };
    start().write(logged);
    const second = start();
    expect([second.awaitsRepetition('r'), second.awaitsRepetition('other'), second.causeOf('r')]).toEqual([
      true,
      false,
      undefined,
    ]);
    second.write(logged);
    const third = start();
    expect([third.awaitsRepetition('r'), third.causeOf('r')]).toEqual([false, 'crash']);
  });

  it('convicts at once a call for which the process chose to end', () => {
    const { start } = processes();
    start().write(call, 'time');
    expect(start().causeOf('k')).toBe('time');
  });

  it.each(['', '\0\0\0', '{"running":{"call":7},"crashes":[]}\n', '{"running":nu'])(
    'ignores the content %j',
    (text) => {
      const { directory, start } = processes();
      writeFileSync(join(directory, 'crash-note'), text);
      expect(start().lastCrash).toBeUndefined();
    },
  );

  it('is gone after a clean stop', () => {
    const { directory, start } = processes();
    const note = start();
    note.write(call);
    note.write(undefined);
    note.close();
    expect(readdirSync(directory)).toEqual([]);
  });
});
