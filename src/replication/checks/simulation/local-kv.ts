/**
 * Runs commands on a single instance of the key-value application, to cover cases that cluster runs miss. Their clients
 * send no malformed command, rarely watch an expiring key, and seldom hold enough key versions for a state transfer in
 * several pieces.
 */
import { costlyCommands } from '../../../checks/key-value/costly.js';
import type { Random } from '../../../platform/random.js';
import { E } from '../../../spec/prelude.js';
import { type KvState, kv, stateKey } from '../../shared/applications/kv.js';
import {
  type KvKeyCommand,
  type KvOperation,
  operationCodec,
  valueBytesMax,
} from '../../shared/applications/kv-commands.js';
import { budgetAfter, budgetVersion } from '../../shared/budgets.js';
import { anyOperation } from './draw.js';
import type { KvModelCheck } from './kv-model.js';

const commands = 200;

/** More keys than one command's expiry sweep removes, so that `versions` finds expired keys that are still stored. */
const keys = Array.from({ length: 32 }, (_, i) => Uint8Array.of(i));

const watchOfExpiredKeys: readonly KvOperation[] = [
  {
    tag: 'all',
    expected: [],
    commands: keys.map((key) => ({ tag: 'setWithTtl', key, value: key, when: 'always', ttlMs: 1 })),
  },
  { tag: 'versions', keys },
];

/** Ends a transfer whose cursor does not advance. A correct transfer of these keys needs fewer pieces. */
const piecesMax = 100;

/** The copy that a state transfer makes. If the transfer fails, the model finds the copy incomplete. */
const transferred = (application: typeof kv, state: KvState, bytesMax: number): KvState => {
  let copy = application.initial;
  let piece = application.piece(state, null, bytesMax);
  for (let left = piecesMax; piece !== undefined && left > 0; left--) {
    const joined = application.join(copy, piece.bytes);
    if (E.isLeft(joined)) break;
    copy = joined.right;
    piece = piece.next === null ? undefined : application.piece(state, piece.next, bytesMax);
  }
  return copy;
};

/** Runs random commands, and passes each step to `model` for checking. */
export const runLocalKv = (random: Random, model: KvModelCheck, application: typeof kv = kv): void => {
  let before: KvState = application.upgraded(application.initial);
  if (random.chance(0.5)) before = application.quota.set(before, random.pick([600, 1e9]));
  let timeMs = 0;
  for (const command of [...Array.from({ length: commands }, () => anyOperation(random)), ...watchOfExpiredKeys]) {
    const whole = operationCodec.encode(command);
    const operation = random.chance(0.02) ? whole.subarray(0, -1) : whole;
    const from = random.chance(0.1) ? transferred(application, before, random.pick([1, 30])) : before;
    const { state: after, reply } = application.apply(from, operation, timeMs);
    model.observe({ before, after, operations: [operation], replies: [reply], timeMs });
    before = after;
    timeMs += random.pick([0, 1, 50]);
  }
};

/** Commits transactions just before, at and after the expiry of a key that they watch, and that is still stored. */
export const commitOnExpiringKeys = (model: KvModelCheck, application: typeof kv = kv): void => {
  const ttlMs = 100;
  const run = (before: KvState, command: KvOperation, timeMs: number): KvState => {
    const operation = operationCodec.encode(command);
    const { state: after, reply } = application.apply(before, operation, timeMs);
    model.observe({ before, after, operations: [operation], replies: [reply], timeMs });
    return after;
  };
  const sets = keys.map((key) => ({ tag: 'setWithTtl', key, value: key, when: 'always', ttlMs }) as const);
  const filled = run(application.upgraded(application.initial), { tag: 'all', expected: [], commands: sets }, 0);
  const watched = run(filled, { tag: 'versions', keys }, 0);
  // The sweep before a write removes only some of the expired keys, so it leaves one of these two.
  for (const key of [...keys.slice(0, 1), ...keys.slice(-1)]) {
    const versions = [{ key, version: watched.watched?.versions.get(stateKey(key)) ?? 0 }];
    for (const timeMs of [ttlMs - 1, ttlMs, ttlMs + 1]) {
      run(watched, { tag: 'allIf', versions, expected: [], commands: sets.slice(1, 2) }, timeMs);
      run(watched, { tag: 'all', expected: [{ key, value: key }], commands: sets.slice(1, 2) }, timeMs);
    }
  }
};

/** Edits a long value in place, undoes such edits, and exceeds a request's budget. A cluster's values are short. */
export const editLongValues = (model: KvModelCheck, application: typeof kv = kv): void => {
  const key = Uint8Array.of(0);
  const overwrite = (at: number, text: string) => ({ tag: 'overwrite', key, at, value: Buffer.from(text) }) as const;
  const append = (text: string) => ({ tag: 'append', key, value: Buffer.from(text) }) as const;
  const all = (...commands: KvKeyCommand[]): KvOperation => ({ tag: 'all', expected: [], commands });
  const requests: readonly (readonly KvOperation[])[] = [
    [overwrite(2000, 'a'), append('b'), all(overwrite(5, 'c'), { tag: 'get', key }, overwrite(5, 'd'), append('e'))],
    [all(append('f'), overwrite(6, 'g'), ...costlyCommands(valueBytesMax))],
    [append('h'), overwrite(7, 'i'), all(overwrite(8, 'j'), overwrite(9000, 'beyond the quota')), overwrite(2005, 'k')],
  ];
  let state = application.quota.set(application.upgraded(application.initial, budgetVersion), 4000);
  for (const request of requests) {
    const before = state;
    const budget = budgetAfter(0, budgetVersion);
    const operations = request.map((operation) => operationCodec.encode(operation));
    const replies = operations.map((operation) => {
      const applied = application.apply(state, operation, 0, budget);
      state = applied.state;
      return applied.reply;
    });
    model.observe({ before, after: state, operations, replies, timeMs: 0, hasBudget: true });
  }
};
