/** Gets and Sets of one connection that leave as one request (README.md, "The gateway of the Redis protocol"). */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { closedError } from '../../src/client/failure.js';
import type { Settlement } from '../../systems/ironkv/client/outcome.js';
import { followedRunMin, guessBytesMax, Runs, runBytesMax, singlesPerMiss } from '../../systems/ironkv/client/runs.js';
import { type Command, partsOf, wireMax } from '../../systems/ironkv/shared/commands.js';
import { bytes, get, set, textOf } from './host-cluster.js';

const done: Settlement = { tag: 'outcome', outcome: { tag: 'done', done: true } };
const apart: Settlement = { tag: 'outcome', outcome: { tag: 'failed', error: 'KEYS_APART' } };
const notSo: Settlement = { tag: 'outcome', outcome: { tag: 'done', done: false } };
const lost: Settlement = { tag: 'failed', error: closedError(true) };

const endOfTurn = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));
const sets = (count: number, value = 'v'): Command[] => Array.from({ length: count }, (_, n) => set(`k${n}`, value));
const gets = (count: number): Command[] => Array.from({ length: count }, (_, n) => get(`k${n}`));
const ttl = (key: string): Command => ({ tag: 'ttl', key: bytes(key) });
const found = (value: string | undefined): Settlement => ({
  tag: 'outcome',
  outcome: { tag: 'value', value: value === undefined ? null : bytes(value) },
});

/** Runs before a session that a test answers. Keys that begin with `far` are another host's. */
const world = (
  valueAt = (key: string) =>
    key === 'long' ? new Uint8Array(guessBytesMax + 1) : (undefined as Uint8Array | undefined),
) => {
  const sent: { readonly command: Command; readonly settled: (settlement: Settlement) => void }[] = [];
  const told: (readonly [Command, Settlement])[] = [];
  const session = { request: (command: Command, settled: (s: Settlement) => void) => sent.push({ command, settled }) };
  const runs = new Runs(
    { ...session, close: () => undefined },
    { owns: (key) => !textOf(key).startsWith('far'), valueAt },
  );
  const ask = (...commands: readonly Command[]): void => {
    for (const command of commands) runs.request(command, (settlement) => told.push([command, settlement]));
  };
  return { runs, sent, told, ask, sizes: () => sent.map(({ command }) => partsOf(command).length) };
};

describe('the Gets and Sets of a connection', () => {
  it.each<readonly [string, readonly Command[], readonly number[]]>([
    ['are sent as one request at the end of the turn', sets(3), [3]],
    ['are sent as one request even if they are mixed', [get('a'), ...sets(2), get('b')], [4]],
    ['are not batched if a value is too long to guess', [get('a'), get('long')], [1, 1]],
    ['are batched up to the byte limit, with each Get counted at its maximum size', gets(100), [63]],
    ['are sent unchanged if there is only one', sets(1), [1]],
    ['do not delay later commands if there are few', [...sets(2), ttl('a')], [1, 1, 1]],
    ['delay later commands if there are many', [...sets(followedRunMin), ttl('a')], [followedRunMin]],
    ['are not batched behind a pending request', [ttl('a'), ...sets(2)], [1, 1, 1]],
    ['are not batched with a key of another host', [set('a', ''), set('far', '')], [1, 1]],
    [
      'are not batched with a conditional Set',
      [set('a', ''), { tag: 'set', key: bytes('b'), value: bytes(''), when: 'absent' }],
      [1, 1],
    ],
    ['are batched up to the command limit of a message', sets(wireMax.together + 1), [wireMax.together]],
    ['are batched up to the byte limit', sets(20, 'v'.repeat(runBytesMax / 10)), [9]],
  ])('%s', async (_, commands, sizes) => {
    const w = world();
    w.ask(...commands);
    await endOfTurn();
    expect(w.sizes()).toEqual(sizes);
  });

  it.each([done, lost])('each get the outcome of their run: $tag', async (settlement) => {
    const { ask, sent, told } = world();
    ask(...sets(3));
    await endOfTurn();
    sent[0]?.settled(settlement);
    expect(told).toEqual(sets(3).map((command) => [command, settlement]));
  });

  it.each([
    ['succeeds', [done]],
    ['is lost', [lost]],
    ['is resent as single commands', [apart, ...sets(followedRunMin).map(() => done)]],
  ])(
    'are all settled only once their run %s, and the commands queued behind it have settled',
    async (_, settlements) => {
      const { runs, ask, sent } = world();
      await runs.allSettled();
      ask(...sets(followedRunMin), ttl('a'));
      let isSettled = false;
      void runs.allSettled().then(() => {
        isSettled = true;
      });
      for (const [i, settlement] of [...settlements, lost].entries()) {
        await new Promise(setImmediate);
        expect(isSettled).toBe(false);
        sent[i]?.settled(settlement);
      }
      await new Promise(setImmediate);
      expect(isSettled).toBe(true);
    },
  );

  it('return no guessed value if their run is lost', async () => {
    const { ask, sent, told } = world();
    ask(...gets(2));
    await endOfTurn();
    sent[0]?.settled(lost);
    expect(told).toEqual(gets(2).map((command) => [command, lost]));
  });

  it('wait for at most one run if nothing is answered', async () => {
    const { ask, sent, told } = world();
    ask(...gets(1000));
    for (const _ of ['the run', 'all that waited']) for (const { settled } of sent.splice(0)) settled(lost);
    await endOfTurn();
    expect([told.length, sent.length]).toEqual([1000, 0]);
  });

  it('are each inspected only a few times, however many wait', async () => {
    const { ask, sent, told } = world();
    let looks = 0;
    const watched = new Proxy(get('k'), { get: (command, name) => ++looks && Reflect.get(command, name) });
    ask(...new Array<Command>(10_000).fill(watched));
    for (; sent.length > 0; await endOfTurn()) sent.shift()?.settled(done);
    expect(told).toHaveLength(10_000);
    expect(looks).toBeLessThan(20 * 10_000);
  });

  it('return the confirmed value, even if the host has since overwritten its bytes', async () => {
    const held = bytes('old');
    const { ask, sent, told } = world(() => held);
    ask(...gets(2));
    await endOfTurn();
    held.set(bytes('new'));
    sent[0]?.settled(done);
    expect(told).toEqual(gets(2).map((command) => [command, found('old')]));
  });

  it('guess nothing for a while after a wrong guess', async () => {
    const { ask, sent, sizes } = world();
    const round = async (answer: Settlement): Promise<readonly number[]> => {
      ask(...gets(2));
      await endOfTurn();
      const left = sizes();
      while (sent.length > 0) sent.shift()?.settled(answer);
      return left;
    };
    expect(await round(notSo)).toEqual([2]);
    for (let n = 0; n < singlesPerMiss; n++) expect(await round(found(undefined))).toEqual([1, 1]);
    expect(await round(done)).toEqual([2]);
  });

  it('return the same replies as sequential execution, however wrong the guesses are', async () => {
    const key = fc.constantFrom('a', 'b', 'c');
    const asked = fc.record({ key, value: fc.option(fc.constantFrom('', '1', '2'), { freq: 2, nil: undefined }) });
    const turn = fc.record({ asked: fc.array(asked, { maxLength: 12 }), lies: fc.boolean(), other: fc.option(key) });
    const ends = new Set<Settlement>();
    const holds = fc.property(fc.array(turn, { maxLength: 8 }), async (turns) => {
      const [table, model] = [new Map<string, string>(), new Map<string, string>()];
      const executed = (command: Command): Settlement => {
        if (command.tag === 'get') return found(table.get(textOf(command.key)));
        if (command.tag === 'set') table.set(textOf(command.key), textOf(command.value));
        if (command.tag !== 'together') return done;
        const isSo = command.expected.every(
          (e) => table.get(textOf(e.key)) === (e.value ? textOf(e.value) : undefined),
        );
        if (isSo) command.commands.forEach(executed);
        ends.add(isSo ? done : notSo);
        return isSo ? done : notSo;
      };
      let lying = false;
      const { ask, sent, told } = world((at) => {
        const value = lying ? '1' : table.get(at);
        return value === undefined ? undefined : bytes(value);
      });
      for (const { asked: list, lies, other } of turns) {
        lying = lies;
        ask(...list.map(({ key: at, value }) => (value === undefined ? get(at) : set(at, value))));
        await endOfTurn();
        // Somebody else writes between the guess and the step.
        if (other !== null) for (const one of [table, model]) one.set(other, 'other');
        for (let next = sent.shift(); next !== undefined; next = sent.shift()) next.settled(executed(next.command));
        const right = list.map(({ key: at, value }) =>
          value === undefined ? found(model.get(at)) : model.set(at, value) && done,
        );
        expect([told.splice(0).map(([, settlement]) => settlement), table]).toEqual([right, model]);
      }
    });
    await fc.assert(holds, { numRuns: 300 });
    expect(ends.size).toBe(2);
  });

  it('are not sent once it is closed', async () => {
    const { ask, runs, sent } = world();
    ask(...sets(3));
    runs.close();
    await endOfTurn();
    expect(sent).toEqual([]);
  });

  it('execute once and in order with other commands, even if their keys turn out to be on different hosts', async () => {
    const event = fc.oneof(
      fc.array(fc.constantFrom('set', 'set', 'set', 'set', 'set', 'set', 'ttl', 'far'), { maxLength: 24, size: 'max' }),
      fc.constantFrom('turn', 'answer', 'apart', 'askAgain'),
    );
    let runsApart = 0;
    const holds = fc.property(fc.array(event, { maxLength: 30, size: 'max' }), async (events) => {
      const { runs, sent } = world();
      const [asked, executed, told]: [string[], string[], string[]] = [[], [], []];
      let asksAgain = false;
      const ask = (kind: string): void => {
        const key = `${kind}${asked.length}`;
        asked.push(key);
        runs.request(kind === 'ttl' ? ttl(key) : set(key, ''), () => {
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
