/** Commands on several named keys. */
import type { Command, Outcome } from '../key-value/commands.js';
import { equalBytes } from '../spec/bytes.js';
import { type Args, databaseError, lower, syntaxError, wrongNumber } from './arguments.js';
import { isPresent, type KeyState, type Planner, plainReply } from './plans.js';
import { array, errorReply, integer, ok } from './resp-reply.js';

const counts = (outcome: Outcome): boolean => isPresent(outcome) || (outcome.tag === 'done' && outcome.done);

/** EXISTS and DEL: the number of keys that were found or deleted. */
export const planCount =
  (tag: 'length' | 'delete'): Planner =>
  (args) => ({
    commands: args.map((key) => ({ tag, key })),
    loose: true,
    reply: (outcomes) => integer(outcomes.filter(counts).length),
  });

/** MGET. */
export const planMget: Planner = (args) => ({
  commands: args.map((key) => ({ tag: 'get', key })),
  loose: true,
  reply: (outcomes) => array(outcomes.map(plainReply)),
});

const setsOf = (args: Args): readonly Command[] =>
  args.flatMap((key, i): Command[] =>
    i % 2 === 0 ? [{ tag: 'set', key, value: args[i + 1] as Uint8Array, when: 'always' }] : [],
  );

/** MSET. */
export const planMset: Planner = (args) =>
  args.length % 2 === 0 ? { commands: setsOf(args), loose: true, reply: () => ok } : wrongNumber('mset');

/** MSETNX. */
export const planMsetnx: Planner = (args) => {
  if (args.length % 2 !== 0) return wrongNumber('msetnx');
  const commands = setsOf(args);
  const expected = commands.map(({ key }) => ({ key, value: null }));
  return { commands, expected, otherwise: integer(0), reply: () => integer(1) };
};

/** The command that gives a key this value and TTL. A null TTL never ends. */
export const storing = (key: Uint8Array, value: Uint8Array, ttlMs: number | null, replaces: boolean): Command => {
  const when = replaces ? 'always' : 'absent';
  return ttlMs === null ? { tag: 'set', key, value, when } : { tag: 'setWithTtl', key, value, when, ttlMs };
};

/** RENAME, or RENAMENX unless `replaces`. The TTL moves with the value. */
export const planRename =
  (replaces: boolean): Planner =>
  (args) => {
    const [from, to] = args as [Uint8Array, Uint8Array];
    return {
      reads: replaces ? [from] : [from, to],
      decide: ([source, target]) => {
        const { value, ttlMs } = source as KeyState;
        if (value === null) return errorReply('ERR no such key');
        if (target?.value) return integer(0);
        if (equalBytes(from, to)) return ok;
        const commands: Command[] = [storing(to, value, ttlMs, true), { tag: 'delete', key: from }];
        return { commands, reply: () => (replaces ? ok : integer(1)) };
      },
    };
  };

/** COPY. The copy gets the TTL of the source. */
export const planCopy: Planner = (args) => {
  const [from, to] = args as [Uint8Array, Uint8Array];
  let replaces = false;
  for (let i = 2; i < args.length; i++) {
    const word = lower(args[i]);
    if (word === 'replace') replaces = true;
    else if (word === 'db' && i + 1 < args.length) {
      const error = databaseError(args[++i]);
      if (error !== undefined) return error;
    } else return syntaxError;
  }
  if (equalBytes(from, to)) return errorReply('ERR source and destination objects are the same');
  return {
    reads: [from],
    decide: ([source]) => {
      const { value, ttlMs } = source as KeyState;
      if (value === null) return integer(0);
      return { commands: [storing(to, value, ttlMs, replaces)], reply: ([outcome]) => plainReply(outcome) };
    },
  };
};
