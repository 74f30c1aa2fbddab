/**
 * A user's program in test/upgrade/programs/RELEASE/NAME: its source, `cluster.yaml` and `requests.txt`. A data
 * directory belongs to its node's address, so programs run one at a time, on ports below those of `freePorts`.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { packageRoot } from '../../src/platform/package-root.js';

const programs = join(packageRoot, 'test', 'upgrade', 'programs');

/** What `ironkeel client` did for one request. */
export interface Reply {
  readonly code: number | null;
  readonly stdout: string;
}

/** For each of the restarts that follow the recorded kill, the replies of the program's own release. */
export const repliesFile = 'replies.json';

/** The programs that were written for a release. */
export const programsOf = (release: string): readonly { readonly name: string; readonly source: string }[] =>
  readdirSync(join(programs, release)).map((name) => ({ name, source: join(programs, release, name) }));

/** Single quotes keep words together, as in a shell. */
const wordsOf = (line: string): readonly string[] =>
  [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);

/** The commands that start the nodes of the program in `directory`, and those that send its requests. */
export const commandsOf = (directory: string): Readonly<Record<'nodes' | 'requests', readonly string[][]>> => {
  const config = join(directory, 'cluster.yaml');
  const { nodes } = parse(readFileSync(config, 'utf8')) as { readonly nodes: readonly { readonly id: string }[] };
  const lines = readFileSync(join(directory, 'requests.txt'), 'utf8').trim().split('\n');
  const serve = ['serve', '--config', config, '--trace-dir', directory];
  return {
    nodes: nodes.map(({ id }) => [...serve, '--node', id, '--data-dir', join(directory, 'data', id)]),
    requests: lines.map((line) => ['client', '--config', config, '--timeout', '120000', ...wordsOf(line)]),
  };
};
