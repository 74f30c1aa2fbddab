/** A user's service as a subject of a comparison. Each build runs it, and calls it with its own client library. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { onTestFinished } from 'vitest';
import { parse } from 'yaml';
import type { Random } from '../../../src/platform/random.js';
import type { ProcessCluster } from '../../../src/tools/processes/process-cluster.js';
import { type Episode, inChunks, type Scale, type Session, type Subject, sizeUpTo, textOf, times } from './subject.js';

/** A request's name and arguments. */
type Call = readonly [string, ...unknown[]];

const requestBytesMax = 1_114_112;

/** Copies the program into a package, whose own name then resolves to that build. Returns the service's module. */
const installedIn = (root: string): string => {
  mkdirSync(join(root, '.ironkeel'), { recursive: true });
  const directory = mkdtempSync(join(root, '.ironkeel', 'compared-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  cpSync(new URL('service', import.meta.url), directory, { recursive: true });
  return join(directory, 'shelf.mjs');
};

const open = async ({ configFile }: ProcessCluster): Promise<Session<Call>> => {
  const { application } = parse(readFileSync(configFile, 'utf8'));
  const child = fork(join(dirname(application), 'client.mjs'), [configFile], {
    serialization: 'advanced',
    execArgv: [],
  });
  const exited = once(child, 'exit');
  const next = async (): Promise<unknown> => {
    const [message] = await Promise.race([once(child, 'message'), exited]);
    if (!child.connected) throw new Error('the client exited');
    return message;
  };
  await next();
  return {
    send: (call) => {
      child.send(call);
      return next();
    },
    close: async () => {
      child.kill('SIGKILL');
      await exited;
    },
  };
};

/** Characters that encodings and logs treat specially. */
const oddParts = [
  '\uFEFF',
  '\0',
  '\n',
  '\r\n',
  '\n    at ',
  '"',
  '\\',
  '%s',
  'é',
  '\u2028',
  '😀',
  '\uFFFD',
  '(/a.js:1:1)',
];

const oddText = (random: Random, bytesMax: number): string => {
  const odd = (): string => times(random.int(0, 3), () => random.pick(oddParts)).join('');
  const length = random.chance(0.4) ? random.int(0, 20) : sizeUpTo(random, requestBytesMax, bytesMax);
  return `${odd()}${textOf(random, length)}${odd()}`;
};

const itemOf = (random: Random, bytesMax: number): object => {
  const large = random.pick(['text', 'bytes', 'numbers', 'none']);
  const bytesOf = (field: string): number => (field === large ? sizeUpTo(random, requestBytesMax, bytesMax) : 9);
  const numbers = [0, -1, 0.1, 2 ** 53, -1e308, 5e-324];
  return {
    text: oddText(random, bytesOf('text')),
    bytes: new Uint8Array(Buffer.from(textOf(random, bytesOf('bytes')), 'latin1')),
    numbers: times(Math.floor(bytesOf('numbers') / 9), () => random.pick(numbers)),
    note: random.chance(0.3) ? null : random.pick([true, '', '\uFEFF']),
  };
};

const episode = (random: Random, scale: Scale): Episode<Call> => {
  const bytesMax = scale.bytesMax / 16;
  const keys = times(3, () => oddText(random, bytesMax));
  const call = (): Call =>
    random.pick<() => Call>([
      () => ['put', random.pick(keys), itemOf(random, bytesMax)],
      () => ['put', random.pick(keys), itemOf(random, bytesMax)],
      () => ['putAll', times(sizeUpTo(random, 200_000, scale.countMax / 4), String), itemOf(random, 9)],
      () => ['remove', random.pick(keys)],
      () => ['get', random.pick(keys)],
      () => ['fail', random.pick(['refuses', 'throws', 'misreplies']), oddText(random, bytesMax)],
    ])();
  return {
    name: `requests on keys of ${keys.map(({ length }) => length).join(', ')} characters`,
    requests: times(8, call),
    reads: [['lengths'], ...keys.map((key): Call => ['get', key])],
  };
};

/**
 * Release 0.9.0 did not know that a failed request changed nothing. An entry in changes.ts would end the comparison of
 * each episode at its first failure.
 */
const sinceRelease = (reply) =>
  reply?.tag === 'Failed' && reply.known === 'unknown' ? { ...reply, known: 'not executed' } : reply;

/** The service on an engine. */
export const serviceOn = (system: string): Subject<Call> => ({
  options: (root) => ({ system, application: installedIn(root) }),
  open,
  episode,
  firstDifference: (exchanges) =>
    exchanges.find(
      ({ expected, actual }) => ![expected, sinceRelease(expected)].some((one) => isDeepStrictEqual(one, actual)),
    ),
  filling: (count) => {
    const item = { text: 'v'.repeat(100), bytes: new Uint8Array(), numbers: [], note: null };
    const requests = inChunks(times(count, String), 500).map((keys): Call => ['putAll', keys, item]);
    return { name: `${count} entries`, requests, reads: [['lengths']] };
  },
});
