/** How nodes arrive at a quota, and how it travels. */
import { expect, it } from 'vitest';
import { maxMemoryOption } from '../../src/cli/commands/serve/max-memory.js';
import { codecOf } from '../../src/network/codec/message-codec.js';
import { eqOf, guardOf, schema, withOptional } from '../../src/network/codec/schema.js';
import { MemoryQuota } from '../../src/node/memory-quota.js';
import { asVolumeLimit } from '../../src/node/storage/volume-limit.js';
import { memoryBudget } from '../../src/operations/config/memory-limit.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

/** What nodes with these limits offer in the end. The first one leads, and `null` is a node that is down. */
const offers = (limits: readonly (number | null)[], limitBytes: number, hasLeader = true): readonly number[] => {
  const members = limits.map((_, i) => endPoint(`127.0.0.1:${i + 1}`));
  const offered: number[] = [];
  const nodes: (MemoryQuota | undefined)[] = members.map((me, i) =>
    limits[i] == null
      ? undefined
      : new MemoryQuota({
          me,
          birth: 1,
          limit: { bytes: limits[i], isDefault: false },
          health: () => ({
            members,
            memory: { limitBytes },
            ...(hasLeader && { leader: { view: '1', address: members[0] } }),
          }),
          send: (target, bytes) => nodes[members.indexOf(target)]?.receive(me, bytes),
          offer: (bytes) => offered.push(bytes),
        }),
  );
  for (let tick = 0; tick < 20; tick++) {
    if (tick === 10) offered.length = 0;
    for (const node of nodes) node?.tick();
  }
  return offered;
};

it('has the leader offer the lowest limit of the replicas, until that is the quota', () => {
  expect([10, 20, 99].map((quota) => offers([40, 20, 30], quota))).toEqual([[20], [], [20]]);
});

it('lowers the quota but does not raise it while the limit of a replica is unknown', () => {
  expect([10, 99].map((quota) => offers([40, null, 30], quota))).toEqual([[], [30]]);
});

it('gives each host of a sharded store its own limit', () => {
  expect(offers([40, 20], 10, false)).toEqual([40, 20]);
});

const MiB = 2 ** 20;

it('derives the default from the old generation of the heap, or from the container', () => {
  const mebibytes = (heap: number, nodeOptions: string, container = Infinity): number =>
    Math.floor(
      memoryBudget({ heapLimitBytes: heap * MiB, nodeOptions, containerBytes: container * MiB }).storeBytes / MiB,
    );
  expect(mebibytes(448, '--max-old-space-size=64 --max_old_space_size=256')).toBe(41);
  expect([mebibytes(4192, ''), mebibytes(80, '--max-old-space-size=32')]).toEqual([809, 1]);
  expect([512, 65_536].map((container) => mebibytes(4192, '', container))).toEqual([41, 809]);
});

it.each([
  [128, 256, 16],
  [246, 492, 67],
  [256, 512, 72],
  [4096, 512, 72],
  [512, 1024, 160],
  [640, 1024, 200],
  [4096, 1024, 200],
  [2048, 4096, 640],
])('gives a shared store with a heap of %i MiB in a container of %i a quota of %i', (heap, container, quota) => {
  const limits = {
    heapLimitBytes: Infinity,
    nodeOptions: `--max-old-space-size=${heap}`,
    containerBytes: container * MiB,
  };
  expect(memoryBudget(limits).sharedStoreBytes).toBe(quota * MiB);
});

/**
 * The quota after a newly started leader has run for a while. Like the real ones, the store counts only under a quota.
 */
const settled = (limit: number, used: number, before?: number, isDefault = true, volume?: number): number => {
  let quota = before;
  const node = new MemoryQuota({
    me: endPoint('127.0.0.1:1'),
    birth: 1,
    limit: { bytes: limit * MiB, isDefault, volumeBytes: volume && asVolumeLimit(volume * MiB) },
    health: () => ({ memory: quota === undefined ? {} : { limitBytes: quota * MiB, usedBytes: used * MiB } }),
    send: () => undefined,
    offer: (bytes) => {
      quota = bytes / MiB;
    },
  });
  for (let tick = 0; tick < 50; tick++) node.tick();
  return quota ?? 0;
};

it('leaves room above the data of an existing store, and later leaders keep that quota', () => {
  const first = settled(40, 50);
  expect(first).toBeCloseTo(75);
  for (const used of [0, 30, 50, 75]) expect(settled(40, used, first)).toBe(first);
  expect([settled(100, 50, first), settled(40, 20)]).toEqual([100, 40]);
});

it('does not raise the default quota of a store that has filled it', () => {
  expect([40, 41].map((used) => settled(40, used, 40))).toEqual([40, 40]);
});

it('lowers a quota to a smaller default only as far as the data allows, and to --max-memory always', () => {
  expect([settled(40, 10, 800), Math.floor(settled(40, 60, 800)), settled(40, 60, 70)]).toEqual([40, 90, 70]);
  expect([undefined, settled(40, 50)].map((before) => settled(40, 50, before, false))).toEqual([40, 40]);
});

it('keeps any quota within the volume, and restores it once the volume has room', () => {
  for (const isDefault of [true, false]) expect(settled(40, 10, undefined, isDefault, 3)).toBeCloseTo(3);
  expect(settled(40, 10, undefined, true, 60)).toBe(40);
  const lowered = settled(40, 50, undefined, true, 60);
  expect([lowered, settled(40, 50, lowered, true, 500)].map(Math.floor)).toEqual([60, 75]);
});

it('takes a size for --max-memory, and explains anything else', () => {
  const parse = (text: string): unknown => maxMemoryOption().parseArg?.(text, undefined);
  expect(parse('1.5GiB')).toBe(1.5 * 2 ** 30);
  expect(parse('1.2GiB')).toBe(1_288_490_188);
  for (const text of ['512Mi', '512mb', '512 MB', '0.5gib', '524288Ki', '536_870_912', '536870912B'])
    expect(parse(text)).toBe(512 * MiB);
  for (const text of ['0', '4096', '512m', '100000.000', '1,5GiB', '', '-1', '99999999999GiB'])
    expect(() => parse(text)).toThrow('such as 512MiB');
});

it('keeps the bytes of a message that gains an optional field', () => {
  const before = codecOf(schema((S) => S.sum('tag')({ m: S.struct({ tag: S.literal('m'), a: S.nat }) })));
  const extended = schema((S) => S.sum('tag')({ m: withOptional(S, { tag: S.literal('m'), a: S.nat }, 'b', S.nat) }));
  const { encode, decode } = codecOf(extended);
  const [short, long] = [
    { tag: 'm', a: 1 },
    { tag: 'm', a: 1, b: 0 },
  ] as const;
  expect(encode(short)).toEqual(before.encode(short));
  for (const message of [short, long]) expect(decode(encode(message))).toStrictEqual(E.right(message));
  expect(E.isLeft(decode(Uint8Array.of(0x94, 0, 1, 0, 0)))).toBe(true);
  expect([short, long, { ...short, c: 0 }].map((m) => guardOf(extended).is(m))).toEqual([true, true, false]);
  expect([short, { ...long }, { ...long, b: 1 }].map((m) => eqOf(extended).equals(m, long))).toEqual([
    false,
    true,
    false,
  ]);
});

it.each([
  [30, [[50, 30]]],
  [50, []],
])('tells a joiner with a limit of %i once if the store does not fit', (bytes, expected) => {
  const [a, b] = [endPoint('127.0.0.1:1'), endPoint('127.0.0.1:2')];
  const warnings: number[][] = [];
  const same = { birth: 1, limit: { bytes, isDefault: true }, offer: () => undefined };
  const health = () => ({
    members: [a],
    joining: [b],
    leader: { view: '1', address: a },
    memory: { usedBytes: 50, limitBytes: 99 },
  });
  const member: MemoryQuota = new MemoryQuota({ ...same, me: a, health, send: (_, sent) => joiner.receive(a, sent) });
  const joiner: MemoryQuota = new MemoryQuota({
    ...same,
    me: b,
    health: () => undefined,
    send: (_, sent) => member.receive(b, sent),
    joinsVia: () => [a],
    onStoreTooLarge: (...sizes) => warnings.push(sizes),
  });
  for (let tick = 0; tick < 3; tick++) joiner.tick();
  expect(warnings).toEqual(expected);
  expect(member.statusOf(health())?.smallJoiners ?? []).toEqual(expected.map(() => ({ node: b, bytes })));
});
