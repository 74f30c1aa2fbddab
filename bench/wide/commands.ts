/** The commands whose work grows with a store or a file. */
import { execFile } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Feature, inParts, range } from './measure.js';
import type { RedisClient } from './redis.js';

/** The executable file, and a running key-value store. The commands' files go beside its configuration. */
export interface CommandLine extends RedisClient {
  readonly bin: string;
  readonly configFile: string;
}

/** The output of a command. Throws if it fails. */
export const ironkeel = async ({ bin }: Pick<CommandLine, 'bin'>, ...words: string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, [bin, ...words], { maxBuffer: Infinity })).stdout;

/** A correct history in Jepsen's EDN. Each round is a list of overlapping operations, in the order of their effects. */
const lincheck = (
  model: string,
  round: (i: number) => readonly (readonly [f: string, argument: number | 'nil', result: number])[],
): Feature<CommandLine> => ({
  name: `lincheck, ${model}`,
  sizes: [1500, 30_000],
  unit: 'rounds',
  isInput: true,
  prepare: async (line, rounds) => {
    const file = join(dirname(line.configFile), 'history.edn');
    const linesOf = (i: number): string[] =>
      (['invoke', 'ok'] as const).flatMap((type) =>
        round(i).map(
          ([f, argument, result], process) =>
            `{:process ${process}, :type :${type}, :f :${f}, :value ${type === 'ok' ? result : argument}}`,
        ),
      );
    writeFileSync(file, range(rounds).flatMap(linesOf).join('\n'));
    return { run: () => ironkeel(line, 'lincheck', file, '--model', model) };
  },
});

/** The time of a backup is that of the node and the command. */
export const commandFeatures: readonly Feature<CommandLine>[] = [
  {
    name: 'snapshot save',
    sizes: [2000, 40_000],
    unit: 'keys of 1 KB',
    isInput: true,
    prepare: async (line, keys) => {
      const backup = join(dirname(line.configFile), 'backup');
      await line.redis.flushdb();
      await inParts(keys, 100, (part) => line.redis.mset(part.flatMap((i) => [`user:${i}`, 'u'.repeat(1000)])));
      return {
        before: async () => rmSync(backup, { recursive: true, force: true }),
        run: () => ironkeel(line, 'snapshot', 'save', '--config', line.configFile, backup),
      };
    },
  },
  lincheck('register', (i) => [
    ['write', i, i],
    ['read', 'nil', i],
  ]),
  lincheck('queue', (i) => [
    ['enqueue', i, i],
    ['dequeue', 'nil', i],
  ]),
];
