/**
 * Generates Redis commands, transactions and scripts up to the limits of a store. As in swarm testing, a large episode
 * has few kinds of commands and one shape. In a mix of all kinds, some command would soon delete the large value.
 */
import type { Random } from '../../../src/platform/random.js';
import type { Words } from '../../redis/pipelined-client.js';
import { type Burst, connections, SequenceGenerator } from '../../redis/random-commands.js';
import { type Episode, inChunks, mebibyte, type Scale, sizeNear, sizeUpTo, textOf, times } from './subject.js';

/** A store's limits, as docs/redis.md and docs/configuration.md give them. */
export interface StoreLimits {
  readonly valueBytes: number;
  readonly requestBytes: number;
  /** Of one transaction. */
  readonly commands: number;
  /** Of one MSET or DEL. */
  readonly keys: number;
}

/** Those of the application `kv`. */
export const kvLimits: StoreLimits = { valueBytes: mebibyte, requestBytes: 1_114_112, commands: 65_536, keys: 65_535 };

/** Those of IronKV. */
export const ironkvLimits: StoreLimits = {
  valueBytes: 16 * mebibyte,
  requestBytes: 32 * mebibyte,
  commands: 1024,
  keys: 16_384,
};

const keyBytesMax = 4096;
const argumentsMax = 65_536;

/** Of a repetition. */
const keyCountMax = 1024;

/** A script has five seconds, which a busy machine must not use up. */
const scriptCommandsMax = 2000;

/** An old build may copy the whole value for each command. Copies cost this much less than bytes that are sent. */
const copyShare = 1 / 64;

const burst = (commands: readonly Words[]): Burst => ({ connection: 0, commands });

const resets: readonly Burst[] = times(connections, (connection) => ({ connection, commands: [['RESET']] }));

const episodeOf = (name: string, requests: readonly Burst[], keys: readonly string[]): Episode<Burst> => {
  const reads = keys.flatMap((key) => ['GET', 'TTL'].map((command) => [command, key]));
  return { name, requests: [burst([['FLUSHALL']]), ...requests, ...resets], reads: [burst([['DBSIZE'], ...reads])] };
};

const keysOf = (random: Random, count: number, bytesMax: number): string[] => {
  const length = random.chance(0.8) ? 0 : sizeUpTo(random, keyBytesMax, bytesMax / count);
  return times(count, (i) => `{tag}${i}:`.padEnd(length, 'k'));
};

const someOf = (keys: readonly string[]): string[] => [...new Set([keys[0], keys.at(-1)])] as string[];

const linesOf = (...lines: readonly string[]): Words[] => lines.map((line) => line.split(' '));

/** The commands of each kind. KEY and OTHER stand for keys. Only the kind `whole` sends or returns a whole value. */
const templatesOf = (random: Random, value: string, pieceBytes: number) => {
  const offset = (): number => random.pick([0, random.int(0, value.length), Math.max(0, value.length - 2)]);
  const piece = textOf(random, pieceBytes);
  const start = offset();
  return {
    edit: [
      ['APPEND', 'KEY', piece],
      ['SETRANGE', 'KEY', String(offset()), piece],
    ],
    read: linesOf(
      `GETRANGE KEY ${start} ${start + pieceBytes}`,
      `GETRANGE KEY -${pieceBytes} -1`,
      'STRLEN KEY',
      'EXISTS KEY OTHER',
      'TYPE KEY',
    ),
    ttl: linesOf('EXPIRE KEY 100000', 'PEXPIRE KEY 200000000 GT', 'PERSIST KEY'),
    other: linesOf('INCR KEY', 'INCRBYFLOAT KEY 0.5', 'INCR OTHER', 'SET KEY short NX', 'SET KEY short', 'DEL KEY'),
    whole: [
      ...linesOf('GET KEY', 'MGET KEY OTHER', 'GETEX KEY EX 300000', 'GETRANGE KEY 0 -1', 'DUMP KEY', 'GETDEL KEY'),
      ...linesOf('COPY KEY OTHER REPLACE', 'RENAME KEY OTHER', 'RENAME OTHER KEY'),
      ['SET', 'KEY', value],
      ['GETSET', 'KEY', value],
    ],
  };
};

/** Most episodes have an edit, because no other command's cost depends on the commands around it. */
const kindsOf = (random: Random): (keyof ReturnType<typeof templatesOf>)[] => {
  const kinds = ['edit', 'read', 'ttl', 'other', 'whole'] as const;
  const first = random.chance(0.7) ? 'edit' : random.pick(kinds);
  const others = kinds.filter((kind) => kind !== first);
  return [first, random.pick(others), ...(random.chance(0.2) ? [random.pick(kinds)] : [])];
};

/** Costs multiply, and independent sizes would rarely be large together. A shape says which ones are. */
const shapes = ['one long value', 'one long value', 'one long value', 'many values', 'many commands', 'any'] as const;

/** Runs the commands in ARGV, each behind its length, in rounds over KEYS. Returns the end of each reply. */
const loopScript = `
local results = {}
for round = 0, ARGV[1] - 1 do
  local names = { KEY = KEYS[2 + round % (#KEYS - 1)], OTHER = KEYS[1] }
  local at = 2
  while at <= #ARGV do
    local words = {}
    for i = 1, ARGV[at] do words[i] = names[ARGV[at + i]] or ARGV[at + i] end
    at = at + #words + 1
    local reply = redis.pcall(unpack(words))
    if type(reply) == 'table' then reply = reply.err or reply.ok or #reply end
    results[#results + 1] = type(reply) == 'string' and #reply .. ' ' .. reply:sub(-40) or reply
  end
end
return results`;

const other = '{tag}other';

const repetition = (random: Random, limits: StoreLimits, { bytesMax, countMax }: Scale): Episode<Burst> => {
  const form = random.pick(['pipeline', 'transaction', 'transaction', 'watched transaction', 'script', 'script']);
  const shape = random.pick(shapes);
  const size = shape === 'any' ? sizeUpTo : sizeNear;
  const valueBytes = {
    'one long value': () => sizeNear(random, limits.valueBytes, bytesMax / 4),
    'many values': () => sizeNear(random, limits.valueBytes, bytesMax / random.pick([16, 128, keyCountMax])),
    'many commands': () => sizeUpTo(random, 4096),
    any: () => sizeUpTo(random, limits.valueBytes, bytesMax / 4),
  }[shape]();
  const pieceBytes = random.chance(shape === 'any' ? 0.2 : 0.95) ? random.int(1, 20) : sizeUpTo(random, valueBytes);
  const value = textOf(random, valueBytes);
  const templates = templatesOf(random, value, pieceBytes);
  const kinds = kindsOf(random);
  const motif = kinds.map((kind) => random.pick(templates[kind]));
  const bytesEach = kinds.includes('whole') ? valueBytes : pieceBytes + valueBytes * copyShare;
  const limit = { pipeline: 1024, script: scriptCommandsMax }[form] ?? limits.commands;
  const commandCount = size(random, limit, Math.min(countMax, bytesMax / bytesEach));
  const rounds = Math.max(1, Math.floor(commandCount / motif.length));
  const hasOneKey = shape !== 'many values' && (shape === 'one long value' || random.chance(0.5));
  const keyCount = hasOneKey ? 1 : size(random, Math.min(rounds, keyCountMax), bytesMax / valueBytes);
  const keys = keysOf(random, keyCount, (keyCount * bytesMax) / rounds / 8);
  const commands = times(rounds, (round) =>
    motif.map((words) =>
      words.map((word) => (word === 'KEY' ? keys[round % keyCount] : word === 'OTHER' ? other : word)),
    ),
  ).flat() as Words[];
  const argv = motif.flatMap((words) => [String(words.length), ...words]);
  const script = ['EVAL', loopScript, String(keyCount + 1), other, ...keys, String(rounds), ...argv];
  const watch = form === 'watched transaction' ? [['WATCH', ...keys]] : [];
  const sent = { pipeline: commands, script: [script] }[form] ?? [...watch, ['MULTI'], ...commands, ['EXEC']];
  const shown = motif.map((words) =>
    words.map((word) => (word.length > 9 ? `<${word.length} bytes>` : word)).join(' '),
  );
  return episodeOf(
    `a ${form} of ${rounds} times ${JSON.stringify(shown)} on ${keyCount} values of ${valueBytes} bytes`,
    [burst(keys.map((key) => ['SET', key, value])), burst(sent)],
    [...someOf(keys), other],
  );
};

const manyKeys = (random: Random, limits: StoreLimits, { bytesMax, countMax }: Scale): Episode<Burst> => {
  const count = sizeUpTo(random, limits.keys, countMax);
  const totalBytes = sizeUpTo(random, limits.requestBytes, bytesMax);
  const keys = keysOf(random, count, totalBytes);
  const value = textOf(random, Math.min(limits.valueBytes, Math.floor(totalBytes / count)));
  const pairs = keys.slice(0, argumentsMax / 2 - 1).flatMap((key) => [key, value]);
  const names = times(3, () => random.pick(['MSET', 'MSETNX', 'MGET', 'EXISTS', 'DEL', 'WATCH']));
  const commands = ['MSET', ...names].map((name) => [
    name,
    ...(name.startsWith('MSET') ? pairs : keys.slice(0, argumentsMax - 1)),
  ]);
  return episodeOf(
    `MSET and ${names} of ${count} keys of ${keys[0]?.length} bytes, with values of ${value.length}`,
    commands.map((words) => burst([words])),
    someOf(keys),
  );
};

const smallCommands = (random: Random): Episode<Burst> =>
  episodeOf('small commands on three connections', new SequenceGenerator(random, Date.now()).bursts(150), [...'abcn']);

/** One episode, which starts by emptying the store. */
export const redisEpisode = (random: Random, limits: StoreLimits, scale: Scale): Episode<Burst> => {
  const kind = random.next();
  if (kind < 0.1) return smallCommands(random);
  return (kind < 0.2 ? manyKeys : repetition)(random, limits, scale);
};

/** Stores keys of 20 bytes with values of 100. */
export const redisFilling = (count: number): Episode<Burst> => {
  const keys = times(count, (i) => `key:${String(i).padStart(16, '0')}`);
  const writes = inChunks(keys, 500).map((chunk) => ['MSET', ...chunk.flatMap((key) => [key, key.repeat(5)])]);
  return episodeOf(`${count} keys`, inChunks(writes, 4).map(burst), someOf(keys));
};
