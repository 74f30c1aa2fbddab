/** Plain Sets of one connection that leave as one request (README.md, "The gateway of the Redis protocol"). */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { closedError } from '../../src/client/failure.js';
import type { Settlement } from '../../systems/ironkv/client/outcome.js';
import { followedRunMin, runBytesMax, SetRuns } from '../../systems/ironkv/client/set-runs.js';
import { type Command, partsOf, wireMax } from '../../systems/ironkv/shared/commands.js';
import { bytes, get, set, textOf } from './host-cluster.js';

const done: Settlement = { tag: 'outcome', outcome: { tag: 'done', done: true } };
const apart: Settlement = { tag: 'outcome', outcome: { tag: 'failed', error: 'KEYS_APART' } };
const lost: Settlement = { tag: 'failed', error: closedError(true) };

const endOfTurn = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));
const sets = (count: number, value = 'v'): Command[] => Array.from({ length: count }, (_, n) => set(`k${n}`, value));

/** Runs before a session that a test answers. Keys that begin with `far` are another host's. */
const world = () => {
  const sent: { readonly command: Command; readonly settled: (settlement: Settlement) => void }[] = [];
  const told: (readonly [Command, Settlement])[] = [];
  const session = { request: (command: Command, settled: (s: Settlement) => void) => sent.push({ command, settled }) };
  const runs = new SetRuns({ ...session, close: () => undefined }, (key) => !textOf(key).startsWith('far'));
  const ask = (...commands: readonly Command[]): void => {
    for (const command of commands) runs.request(command, (settlement) => told.push([command, settlement]));
  };
  return { runs, sent, told, ask, sizes: () => sent.map(({ command }) => partsOf(command).length) };
};

describe('the Sets of a connection', () => {
  it.each<readonly [string, readonly Command[], readonly number[]]>([
    ['leave as one request at the end of the turn', sets(3), [3]],
    ['leave as they are where there is one', sets(1), [1]],
    ['do not make what follows wait where they are few', [...sets(2), get('a')], [1, 1, 1]],
    ['make what follows wait where they are many', [...sets(followedRunMin), get('a')], [followedRunMin]],
    ['begin no run behind what is unsettled', [get('a'), ...sets(2)], [1, 1, 1]],
    ['are no run with a key of another host', [set('a', ''), set('far', '')], [1, 1]],
    [
      'are no run with one that has a condition',
      [set('a', ''), { tag: 'set', key: bytes('b'), value: bytes(''), when: 'absent' }],
      [1, 1],
    ],
    ['are as many as a message takes', sets(wireMax.together + 1), [wireMax.together]],
    ['are as many as fit a bound of bytes', sets(20, 'v'.repeat(runBytesMax / 10)), [9]],
  ])('%s', async (_, commands, sizes) => {
    const w = world();
    w.ask(...commands);
    await endOfTurn();
    expect(w.sizes()).toEqual(sizes);
  });

  it.each([done, lost])('each end as their run does: $tag', async (settlement) => {
    const { ask, sent, told } = world();
    ask(...sets(3));
    await endOfTurn();
    sent[0]?.settled(settlement);
    expect(told).toEqual(sets(3).map((command) => [command, settlement]));
  });

  it('are not sent once it is closed', async () => {
    const { ask, runs, sent } = world();
    ask(...sets(3));
    runs.close();
    await endOfTurn();
    expect(sent).toEqual([]);
  });

  it('are executed once and in order with all else, wherever their keys turn out to be apart', async () => {
    const event = fc.oneof(
      fc.array(fc.constantFrom('set', 'set', 'set', 'set', 'set', 'set', 'get', 'far'), { maxLength: 24, size: 'max' }),
      fc.constantFrom('turn', 'answer', 'apart', 'askAgain'),
    );
    let runsApart = 0;
    const holds = fc.asyncProperty(fc.array(event, { maxLength: 30, size: 'max' }), async (events) => {
      const { runs, sent } = world();
      const [asked, executed, told]: [string[], string[], string[]] = [[], [], []];
      let asksAgain = false;
      const ask = (kind: string): void => {
        const key = `${kind}${asked.length}`;
        asked.push(key);
        runs.request(kind === 'get' ? get(key) : set(key, ''), () => {
          told.push(key);
          if (asksAgain) ask('set');
        });
      };
      // A host executes all that has come, before any of its answers is heard.
      const answer = (isApart: boolean): void => {
        const answers = sent.splice(0).map(({ command, settled }) => {
          const fails = isApart && command.tag === 'together';
          if (fails) runsApart++;
          else executed.push(...partsOf(command).map(({ key }) => textOf(key)));
          return () => settled(fails ? apart : done);
        });
        for (const tell of answers) tell();
      };
      for (const one of events) {
        asksAgain = one === 'askAgain';
        if (typeof one !== 'string') one.forEach(ask);
        else if (one === 'turn') await endOfTurn();
        else answer(one === 'apart');
      }
      asksAgain = false;
      for (await endOfTurn(); sent.length > 0; await endOfTurn()) answer(false);
      expect(executed).toEqual(asked);
      expect(told).toEqual(asked);
    });
    await fc.assert(holds, { numRuns: 300 });
    expect(runsApart).toBeGreaterThan(0);
  });
});
