/** The rules by which a replica releases results, supplies its state and lets the members change. */
import { describe, expect, it } from 'vitest';
import { digestIn, encodeDigest } from '../../src/node/digest-message.js';
import { addressOf, client, running } from './replicas.js';

const request = { tag: 'request', session: 1, token: 1, seqno: 1, floor: 1, until: 9, value: new Uint8Array() };
const answer = { tag: 'answer', reader: 1, number: 1, value: new Uint8Array() };
const stateRequest = (opn: number) => ({ tag: 'stateRequest', opn, at: { tag: 'app', after: null } });
const join = { tag: 'join', configuration: 1, life: 9 };
const change = { tag: 'change', configuration: 1, add: null, remove: addressOf('c'), limits: null };

describe('a reply', () => {
  it.each([
    ['abc', 'a', 'b'],
    ['abcde', 'ab', 'e'],
  ])('of %s leaves once a majority has computed it', (ids, minority, last) => {
    const replicas = running(ids);
    replicas.write(minority, 7);
    replicas.run(3000);
    expect(replicas.acknowledged).toEqual([]);
    replicas.write(last, 7);
    replicas.run(0);
    expect(replicas.acknowledged).toEqual([1]);
  });

  it.each(['ab', 'bc'])('waits while the disks of %s have not synced it', (stalled) => {
    const replicas = running();
    replicas.stalled = stalled;
    replicas.write('abc', 7);
    replicas.run(3000);
    expect(replicas.acknowledged).toEqual([]);
    replicas.stalled = 'b';
    replicas.run(0);
    expect(replicas.acknowledged).toEqual([1]);
  });

  it('needs no sync of the leader, and no further round trip, if the followers keep up', () => {
    const replicas = running();
    const before = replicas.reports.length;
    replicas.write('bca', 7);
    expect(replicas.all.a.syncs).toEqual([]);
    replicas.run(0);
    expect(replicas.acknowledged).toEqual([1]);
    expect(replicas.reports.slice(before).map(({ from, to }) => from + to)).toEqual(['ba', 'ca']);
  });

  it('leaves although the reports of its batch were lost', () => {
    const replicas = running();
    replicas.cut = 'bc';
    replicas.write('abc', 7);
    replicas.run(5000);
    replicas.cut = '';
    replicas.run(100);
    expect(replicas.acknowledged).toEqual([1]);
  });

  it('waits for its batch even if that changed nothing on the leader', () => {
    const replicas = running();
    replicas.write('a', 1);
    replicas.write('bc', 7);
    replicas.run(1000);
    expect([replicas.acknowledged, replicas.stopped]).toEqual([[], 'a']);
  });

  it('to a read waits for the last write only', () => {
    const replicas = running();
    replicas.write('a', 7);
    replicas.step('a', {}, [answer]);
    replicas.run(500);
    expect(replicas.all.a.replies).toEqual([]);
    replicas.write('b', 7);
    replicas.run(0);
    replicas.step('a', { position: 2 }, [answer], true);
    expect(replicas.all.a.replies.map(({ tag }) => tag)).toEqual(['reply', 'answer', 'answer']);
  });

  it('is dropped if its replica installs a state', () => {
    const replicas = running();
    replicas.write('a', 6);
    replicas.write('bc', 7);
    replicas.write('bc', 8);
    replicas.step('a', { position: 2, history: replicas.all.b.now.history });
    replicas.run(1000);
    expect([replicas.acknowledged, replicas.stopped]).toEqual([[], '']);
    replicas.write('abc', 9);
    replicas.run(0);
    expect(replicas.acknowledged).toEqual([3]);
  });

  it('is dropped beyond the memory limit, and no further request is admitted', () => {
    const replicas = running('abc', {}, { heldBytesMax: 2500 });
    for (let digest = 2; digest < 12; digest++) replicas.write('a', digest, new Uint8Array(1000));
    expect(replicas.all.a.confirmation.status).toMatchObject({ heldReplies: 3 });
    expect(replicas.all.a.confirmation.admits(request, client)).toBe(false);
    for (let digest = 2; digest < 12; digest++) replicas.write('b', digest);
    replicas.run(100);
    expect(replicas.acknowledged).toEqual([1, 2, 3]);
    expect(replicas.all.a.confirmation.status.heldBytes).toBe(0);
    expect(replicas.all.a.confirmation.admits(request, client)).toBe(true);
  });
});

describe('replicas that differ', () => {
  it.each([
    ['abc', 'a', []],
    ['abc', 'c', [1]],
    ['abcde', 'ab', []],
    ['abcde', 'de', [1]],
  ])('of %s stop if they are the minority %s', (ids, minority, acknowledged) => {
    const replicas = running(ids);
    for (const id of ids) replicas.write(id, minority.includes(id) ? 6 : 7);
    replicas.run(500);
    expect([replicas.stopped, replicas.acknowledged]).toEqual([minority, acknowledged]);
    expect(replicas.all[minority[0]].violations[0].evidence.message).toMatch(/^STATE_DIFFERS: after 1 batches/);
  });

  it('keep running without a majority, name the request, and admit no further one', () => {
    const replicas = running();
    replicas.write('abc', 2);
    replicas.run(0);
    for (const [i, id] of [...'abc'].entries()) replicas.write(id, 6 + i);
    replicas.run(5000);
    expect([replicas.stopped, replicas.acknowledged]).toEqual(['', [1]]);
    expect(replicas.all.a.confirmation.status).toMatchObject({
      isDisputed: true,
      differences: [...'bc'].map((id) => ({ peer: addressOf(id), batch: 2, lastBatch: 2, request: 'write2' })),
    });
    expect(replicas.all.a.confirmation.admits(request, client)).toBe(false);
  });

  it('are decided by a member that returns', () => {
    const replicas = running();
    replicas.write('a', 7);
    replicas.write('b', 6);
    replicas.run(3000);
    replicas.write('c', 7);
    replicas.run(500);
    expect([replicas.stopped, replicas.acknowledged]).toEqual(['b', [1]]);
    expect(replicas.all.a.confirmation.status.isDisputed).toBe(false);
  });
});

describe('a report', () => {
  const lastFrom = (replicas, id: string) => digestIn(replicas.reports.findLast(({ from }) => from === id).bytes);

  it.each([
    ['of another cluster', 'b', (m) => ({ ...m, birth: 6 })],
    ['of another incarnation', 'b', (m) => ({ ...m, report: { ...m.report, life: 9 } })],
    ['that names another sender', 'c', (m) => m],
    ['of a node that is no member', 'd', (m) => ({ ...m, report: { ...m.report, from: addressOf('d') } })],
    ['with another digest', 'b', (m) => ({ ...m, digest: 8 })],
    ['of an earlier batch', 'b', (m) => ({ ...m, position: 0, digest: 1 })],
    ['without a history', 'b', ({ report: _, ...m }) => m],
  ])('%s confirms nothing', (_, source, altered) => {
    const replicas = running();
    replicas.cut = 'bc';
    replicas.write('ab', 7);
    replicas.run(50);
    const real = lastFrom(replicas, 'b');
    replicas.all.a.confirmation.receive(addressOf(source), encodeDigest(altered(real)));
    replicas.run(500);
    expect([replicas.acknowledged, replicas.stopped]).toEqual([[], '']);
    replicas.all.a.confirmation.receive(addressOf('b'), encodeDigest(real));
    expect(replicas.acknowledged).toEqual([1]);
  });

  it('counts once, however often it arrives', () => {
    const replicas = running('abcde');
    replicas.write('ab', 7);
    replicas.run(50);
    for (const { from, bytes } of [...replicas.reports, ...replicas.reports])
      for (const source of [from, 'c', 'd']) replicas.all.a.confirmation.receive(addressOf(source), bytes);
    replicas.run(500);
    expect(replicas.acknowledged).toEqual([]);
  });

  it('of a history that its sender has replaced starts no dispute', () => {
    const replicas = running();
    replicas.cut = 'b';
    replicas.write('b', 6);
    replicas.write('ac', 7);
    replicas.write('ac', 8);
    replicas.run(50);
    const stale = encodeDigest(lastFrom(replicas, 'b'));
    replicas.step('b', { position: 2, history: replicas.all.a.now.history });
    replicas.cut = '';
    replicas.run(500);
    replicas.all.a.confirmation.receive(addressOf('b'), stale);
    replicas.run(2000);
    expect([replicas.stopped, replicas.all.a.confirmation.status.differences]).toEqual(['', []]);
  });
});

describe('a state', () => {
  const suppliedAfter = (replicas, ms: number, to = 'c') => {
    const message = stateRequest(replicas.all.a.now.position);
    const isAdmitted = replicas.all.a.confirmation.admits(message, addressOf(to));
    replicas.run(ms);
    return isAdmitted || replicas.all.a.delivered.includes(message);
  };

  it('is supplied as soon as it is confirmed', () => {
    const replicas = running();
    replicas.write('ab', 7);
    expect(suppliedAfter(replicas, 5)).toBe(true);
  });

  it('is not supplied by a disputed replica', () => {
    const replicas = running();
    replicas.write('a', 6);
    replicas.write('b', 7);
    expect([suppliedAfter(replicas, 10_000), suppliedAfter(replicas, 10_000)]).toEqual([false, false]);
  });

  it('is not supplied to a replica that holds another history, or does not say which', () => {
    const replicas = running();
    replicas.cut = 'a';
    replicas.write('bc', 7);
    replicas.write('a', 6);
    replicas.write('a', 5);
    expect(suppliedAfter(replicas, 5000)).toBe(false);
    // The only replica that knows of the confirmation is gone.
    replicas.start('c', replicas.all.c.now);
    replicas.cut = 'b';
    expect(suppliedAfter(replicas, 5000)).toBe(false);
  });

  it('is supplied unconfirmed, after a while, to the only member that could confirm it', () => {
    const replicas = running();
    replicas.start('c', { history: undefined }, { isWanted: false });
    replicas.start('a', { position: 9, history: { digest: 7, request: 'write9' } });
    replicas.cut = 'bc';
    expect(suppliedAfter(replicas, 200)).toBe(false);
    replicas.cut = 'b';
    expect([suppliedAfter(replicas, 500), suppliedAfter(replicas, 500)]).toEqual([false, true]);
  });
});

describe.each([
  ['a replacement', join, addressOf('c')],
  ['a removal', change, client],
])('%s', (_, message, source) => {
  const passes = (replicas) => {
    const isAdmitted = replicas.all.a.confirmation.admits(message, source);
    replicas.run(3000);
    return isAdmitted || replicas.all.a.delivered.includes(message);
  };

  it('passes if the remaining members agree', () => {
    const replicas = running();
    replicas.write('abc', 7);
    replicas.cut = 'c';
    expect(passes(replicas)).toBe(true);
  });

  it('waits while they differ, because the lost member may have confirmed either history', () => {
    const replicas = running();
    replicas.cut = 'c';
    replicas.write('a', 6);
    replicas.write('b', 7);
    expect(passes(replicas)).toBe(false);
  });

  it('waits until this replica has reached what another one may have confirmed', () => {
    const replicas = running();
    replicas.cut = 'ac';
    replicas.write('bc', 7);
    replicas.run(10);
    replicas.cut = 'c';
    expect(passes(replicas)).toBe(false);
    replicas.write('a', 7);
    expect(passes(replicas)).toBe(true);
  });

  it('is not let through by reports from before it', () => {
    const replicas = running();
    replicas.cut = 'bc';
    replicas.all.a.confirmation.admits(message, source);
    for (const { from, bytes } of [...replicas.reports]) replicas.all.a.confirmation.receive(addressOf(from), bytes);
    expect(passes(replicas)).toBe(false);
  });
});

describe('a removal during a dispute', () => {
  const decided = (waitMs: number, message = change) => {
    const replicas = running();
    replicas.cut = 'c';
    replicas.write('a', 7);
    replicas.write('b', 6);
    replicas.run(100);
    replicas.all.a.confirmation.admits(message, client);
    replicas.run(waitMs);
    replicas.cut = '';
    replicas.write('c', 7);
    replicas.run(500);
    return [replicas.stopped, replicas.all.a.delivered];
  };
  const ofOutvoted = { ...change, remove: addressOf('b') };

  it('does not take effect long after its sender has given up', () =>
    expect(decided(5000, ofOutvoted)).toEqual(['b', []]));
  it('does not leave the outvoted replica needed for a majority', () => expect(decided(100)).toEqual(['b', []]));
  it('may remove the outvoted replica', () => expect(decided(100, ofOutvoted)).toEqual(['b', [ofOutvoted]]));

  it('is not let through because an earlier command was', () => {
    const replicas = running();
    replicas.all.a.confirmation.admits(ofOutvoted, client);
    replicas.run(2000);
    replicas.cut = 'c';
    replicas.write('a', 7);
    replicas.write('b', 6);
    replicas.run(100);
    expect(replicas.all.a.confirmation.admits(ofOutvoted, client)).toBe(false);
  });
});

describe('the setting', () => {
  const at = (version: number | undefined) => ({
    history: undefined,
    isNew: true,
    membership: { ...running().all.a.now.membership, version },
  });
  const commandsOf = (replicas) => [
    ...new Set(replicas.all.a.offered.map(({ command, values }) => `${command} ${values}`)),
  ];

  it('keeps requests out of a new cluster until its history has begun', () => {
    const replicas = running('abc', at(undefined));
    replicas.run(60_000);
    expect([replicas.all.b.confirmation.admits(request, client), commandsOf(replicas)]).toEqual([false, []]);
    replicas.step('a', at(7));
    replicas.run(100);
    expect([replicas.all.a.confirmation.admits(request, client), commandsOf(replicas)]).toEqual([
      false,
      ['switch 0,1'],
    ]);
    replicas.write('a', 1);
    expect(replicas.all.a.confirmation.admits(request, client)).toBe(true);
  });

  it.each([
    ['has agreed on an earlier version', at(6), ''],
    ['has served before', { ...at(undefined), isNew: false }, ''],
    ['has a member that is held back', at(undefined), 'c'],
  ])('does not hold up a cluster that %s', (_, start, held) => {
    const replicas = running('abc', start);
    if (held) replicas.start(held, start, { isWanted: false });
    replicas.run(300);
    expect(replicas.all.a.confirmation.admits(request, client)).toBe(true);
  });

  it('is not reported as turned off while the history outlasts the switch to effects', () => {
    const replicas = running('abc', { logsEffects: true });
    expect(replicas.all.a.confirmation.status).toMatchObject({ isOn: true, isWanted: true });
    replicas.step('a', { history: undefined });
    expect(replicas.all.a.confirmation.status).toMatchObject({ isOn: false, isWanted: false });
  });

  it('ends the history only once no member that reports still wants it', () => {
    const replicas = running();
    for (const id of 'ab') replicas.start(id, {}, { isWanted: false });
    replicas.run(5000);
    expect(commandsOf(replicas)).toEqual([]);
    replicas.start('c', {}, { isWanted: false });
    replicas.run(1500);
    expect(commandsOf(replicas)).toEqual(['switch 0,0']);
  });
});
