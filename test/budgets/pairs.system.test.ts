/**
 * Every pair of Redis commands, repeated on one long value, is charged about the bytes that Redis would touch, and has
 * the replies that the commands have one by one.
 */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { payloadOf } from '../../src/checks/redis/model/payloads.js';
import { Budget, type Charges, overBudget, requestBudgetBytes } from '../../src/key-value/budget.js';
import type { Command } from '../../src/key-value/commands.js';
import { roomFor } from '../../src/key-value/growing.js';
import { keyCommands } from '../../src/redis/commands.js';
import { Draft } from '../../src/redis/draft.js';
import { repliesOf } from '../../src/redis/execution.js';
import { asOutcomeOf, narrowed } from '../../src/redis/partial-reads.js';
import type { Planned } from '../../src/redis/plans.js';
import type { Reply } from '../../src/redis/resp-reply.js';
import { kv, operationCodec, operationReplyCodec } from '../../src/replication/shared/applications/kv.js';
import { budgetAfter, requestBudget } from '../../src/replication/shared/budgets.js';
import { byText, draftOf } from '../../systems/ironkv/client/drafts.js';

const valueBytes = 6000;
const valueBytesMax = 2 ** 20;
const rounds = 6;

// PEXPIRETIME adds a TTL to the date, which must not advance between the two runs of a pair.
beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'] }));
afterEach(() => void vi.useRealTimers());

const linesIn = (text: string): string[] => text.trim().split(/,\s+/);

/** These touch the whole value of `k`, or remove it, so that a SETRANGE must fill it with zeros again. */
const whole = linesIn(`
  GET k, MGET k j, GETEX k PERSIST, GETRANGE k 0 -1, DUMP k, DIGEST k, COPY k j, COPY k j REPLACE, SET k v NX GET,
  SET k v IFDEQ 0123456789abcdef, GETSET k v, GETDEL k, RENAME k j, RENAMENX k j, RENAME j k, DEL k, PEXPIREAT k 1,
  SET k #, SET k # XX KEEPTTL, SETEX k 1000 #`);

/** `#` stands for a text that differs in each round, and `@` for an offset just before the end of the value. */
const short = linesIn(`
  APPEND k #, SETRANGE k 7 #, SETRANGE k @ ####, GETRANGE k 0 20, SUBSTR k -20 -1, GETRANGE k 5980 -1, EXPIRE k 1000,
  PEXPIRE k 1000000 GT, EXPIREAT k 1 XX, PERSIST k, TTL k, PTTL k, EXPIRETIME j, PEXPIRETIME j, STRLEN k, TYPE k,
  EXISTS k, TOUCH k, UNLINK j, INCR k, DECR k, INCRBY k 2, DECRBY k 2, INCRBYFLOAT k 0.5, SET k # NX, SET k # IFEQ v,
  DELEX k IFEQ v, SETNX k #, PSETEX j 1000000 #, MSET j #, MSETNX k #, RENAME k k, RESTORE k 0 PAYLOAD,
  RESTORE-ASKING j 0 PAYLOAD REPLACE`);

const lines = [...short, ...whole];

const planOf = (line: string, round: number): Planned => {
  const filled = line.replaceAll('#', `<${round}>`).replace('@', String(valueBytes - 4 + 8 * round));
  const [name, ...args] = filled.split(' ').map((word) => (word === 'PAYLOAD' ? payloadOf('v') : word));
  return keyCommands.get(String(name).toLowerCase())?.plan(args.map((arg) => Buffer.from(arg, 'latin1'))) as Planned;
};

const [k, j] = [Buffer.from('k'), Buffer.from('j')];
const value = new Uint8Array(Buffer.alloc(valueBytes, 'value'));
const observed = [
  { key: k, value, ttlMs: null },
  { key: j, value: null, ttlMs: null },
];
const stored = kv.apply(
  kv.upgraded(kv.initial, 9),
  operationCodec.encode({ tag: 'set', key: k, value, when: 'always' }),
);

const textOf = (reply: Reply): string => {
  if (reply.tag === 'array') return `[${reply.items?.map(textOf)}]`;
  return reply.tag === 'bulk' && reply.value !== null
    ? Buffer.from(reply.value).toString('latin1')
    : JSON.stringify(reply);
};

const oneByOne = (planned: readonly Planned[]): string[] => {
  const draft = new Draft(observed, valueBytesMax, new Budget(Infinity));
  return planned.map((one) => {
    draft.budget.endRuns();
    return textOf(draft.run(one));
  });
};

interface Charged {
  readonly replies: readonly Reply[];
  readonly spentBytes: number;
}

const resolved = (planned: readonly Planned[], charges: Charges) => {
  const draft = new Draft(observed, valueBytesMax, new Budget(Infinity, charges));
  const plans = planned.map((one) => draft.resolve(one));
  return { plans, commands: plans.flatMap(({ commands }) => commands), spentBytes: draft.budget.spentBytes };
};

const itemsOf = (reply: Reply): readonly Reply[] => (reply.tag === 'array' && reply.items) || [];

const places: Record<string, (planned: readonly Planned[], charges: Charges) => Charged> = {
  'a script': (planned, charges) => {
    const draft = new Draft(observed, valueBytesMax, new Budget(Infinity, charges));
    return { replies: planned.map((one) => draft.run(one)), spentBytes: draft.budget.spentBytes };
  },
  'a transaction on kv': (planned, charges) => {
    const { plans, commands, spentBytes } = resolved(planned, charges);
    const budget = requestBudget(requestBudgetBytes, charges);
    const sent = charges === 'touched' ? commands.map(narrowed) : commands;
    const { reply } = kv.apply(
      stored.state,
      operationCodec.encode({ tag: 'all', expected: [], commands: sent }),
      0,
      budget,
    );
    const { replies } = operationReplyCodec.decode(reply).right;
    const outcomes = replies.map((outcome, i) => asOutcomeOf(commands[i], outcome));
    return {
      replies: itemsOf(repliesOf(plans, outcomes, Infinity)),
      spentBytes: Math.max(spentBytes, budget.spentBytes),
    };
  },
  "a transaction in IronKV's gateway": (planned, charges) => {
    const { plans, commands, spentBytes } = resolved(planned, charges);
    const held = new Map(
      observed.map((one) => [String(one.key), { value: one.value ?? undefined, endsAtMs: Infinity }]),
    );
    const { outcomes } = draftOf(held, byText(observed), commands, valueBytesMax);
    return { replies: itemsOf(repliesOf(plans, outcomes, Infinity)), spentBytes };
  },
};

/** A command may cause one more copy of a value that it touches as a whole. */
const chargeMaxOf = (line: string): number => 300 + (whole.includes(line) ? 3 * roomFor(valueBytes) : 0);

/** The pairs that cost too much, or get other replies. The first copy of the value is allowed. */
const faultsAt = (place: (typeof places)[string], charges: Charges, firsts = lines): string[] =>
  firsts.flatMap((first) =>
    lines.flatMap((second) => {
      const planned = Array.from({ length: rounds }, (_, round) => [
        planOf(first, round),
        planOf(second, round),
      ]).flat();
      const { replies, spentBytes } = place(planned, charges);
      const bytesMax = roomFor(valueBytes + 100) + rounds * (chargeMaxOf(first) + chargeMaxOf(second));
      const expected = oneByOne(planned);
      const isSame = expected.every((text, i) => text === textOf(replies[i] as Reply));
      return [...(spentBytes > bytesMax ? ['charge'] : []), ...(isSame ? [] : ['replies'])].map(
        (what) => `${first}, ${second}: ${what}`,
      );
    }),
  );

it('the pairs cover every command on keys', () =>
  expect(new Set(lines.map((line) => line.split(' ')[0]?.toLowerCase()))).toEqual(new Set(keyCommands.keys())));

describe.each(Object.entries(places))('in %s', (_, place) => {
  it('every pair of commands is charged what Redis would touch, and replies as the commands do alone', () => {
    expect(faultsAt(place, 'touched')).toEqual([]);
    expect(Buffer.from(value).equals(Buffer.alloc(valueBytes, 'value'))).toBe(true);
  });

  it('that check fails with the charges of older logs', () =>
    expect(faultsAt(place, 'whole', ['EXPIRE k 1000'])).toContain('EXPIRE k 1000, APPEND k #: charge'));
});

describe('a log of protocol version 8', () => {
  const replyAt = (version: number, commands: readonly Command[]): unknown => {
    const operation = operationCodec.encode({ tag: 'all', expected: [], commands });
    return operationReplyCodec.decode(kv.apply(stored.state, operation, 0, budgetAfter(0, version)).reply).right;
  };

  it('still refuses edits that alternate with TTLs', () => {
    const round = [planOf('APPEND k #', 0), planOf('EXPIRE k 1000', 0)].flatMap(({ commands }) => commands);
    const commands = Array<Command[]>(3000).fill(round).flat();
    expect(replyAt(8, commands)).toEqual(overBudget);
    expect(replyAt(9, commands)).toMatchObject({ tag: 'all' });
  });

  it('takes a range in a transaction for malformed, as its release does', () => {
    const commands = [{ tag: 'get', key: k, range: { start: 0, end: 1 } }] as const;
    expect(replyAt(8, commands)).toEqual({ tag: 'refused', error: 'MALFORMED' });
    expect(replyAt(9, commands)).toMatchObject({ replies: [{ value: { length: 2 } }] });
  });
});
