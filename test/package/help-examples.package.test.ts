/** Every example of every `--help` works with the packed package, in a directory that has only the package's files. */
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { examplesOf } from '../../src/cli/help/help.js';
import { releasePorts } from '../../src/tools/processes/free-ports.js';
import { isCampaign } from '../campaign-size.js';
import { NatsServer, natsServerProgram } from '../cli/campaign/nats-server.js';
import { Bench, type Running } from '../cli/command-line.js';
import { loadProgram, pathOf, withDescendants, wordsOf } from '../cli/command-tree.js';
import { isInstalled } from '../etcd/processes.js';
import { unpackInto } from './packed.js';

const installation = new Bench();
const home = await unpackInto(installation.folder);
afterAll(() => installation.clean());

const checkoutProgram = fileURLToPath(new URL('../../bin/ironkeel.js', import.meta.url));

const examples = new Map(withDescendants(await loadProgram()).map((command) => [pathOf(command), examplesOf(command)]));

/** The commands that run until Ctrl-C, and what each prints once it works. */
const untilInterrupted: readonly (readonly [RegExp, string])[] = [
  [/ (dashboard .*|demo .*--keep|view [^ ]+)$/, 'http://127.0.0.1:'],
  [/^ironkeel dev /, 'Ready in'],
  [/ campaign work( --.*)?$/, 'Waiting for campaigns'],
];

/** These examples show a bug on purpose. */
const findsViolation = / (simulate lockserv|explore lockserv|replay two-holders)/;

/** These leave a cluster with which no other example would work. */
const changesMembers = /^ironkeel (member (add|remove|replace)|group remove)$/;

/** These take many seconds each, or need a cluster of their own, so only a campaign runs them. */
const isLong =
  /^ironkeel( demo| dev| new| plants| check| bench.*| campaign.*| member (remove|replace)| group remove)?$/;

/** One reader's directory and processes. A line that has run there already is skipped, because its effect remains. */
class Reader {
  readonly bench = new Bench();
  readonly env: Record<string, string> = { IRONKEEL_BOOTSTRAP: '' };
  program = join(home, 'bin/ironkeel.js');
  readonly #ports = new Map<string, number>();
  readonly #done = new Set<string>();
  readonly #starting: (() => Promise<void>)[] = [];
  /** Other commands in the background, which must end with their example. */
  readonly #background: (() => Promise<void>)[] = [];

  async prepare(): Promise<void> {
    const { folder } = this.bench;
    for (const name of ['examples', 'systems']) cpSync(join(home, name), join(folder, name), { recursive: true });
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(home, join(folder, 'node_modules/ironkeel'));
    for (const name of readdirSync(join(folder, 'examples')).filter((file) => file.endsWith('.yaml'))) {
      const path = join(folder, 'examples', name);
      writeFileSync(path, await this.#onFreePorts(readFileSync(path, 'utf8'), /(?<=127\.0\.0\.1:)\d+/g));
    }
  }

  async follow(lines: readonly string[]): Promise<void> {
    for (const line of lines.filter((one) => !this.#done.has(one))) {
      this.#done.add(line);
      if (line.startsWith('# In a source checkout')) this.program = checkoutProgram;
      if (!line.endsWith(' &')) await this.#started();
      if (!line.startsWith('#')) await this.#run(line);
    }
    await this.#started();
    for (const hasEnded of this.#background.splice(0)) await hasEnded();
  }

  async #started(): Promise<void> {
    await Promise.all(this.#starting.splice(0).map((isUp) => isUp()));
  }

  async #run(line: string): Promise<void> {
    const command = await this.#onFreePorts(line.replace(/ &$/, ''), /(?<=--(resp|listen|port) )\d+/g, true);
    const options = { program: this.program, cwd: this.bench.folder, env: this.env };
    const running = this.bench.startWith(options, wordsOf(command).slice(1));
    const [, sign] = untilInterrupted.find(([pattern]) => pattern.test(line)) ?? [];
    if (/ serve .*&$/.test(line)) this.#starting.push(() => nodeStarted(running, line));
    else if (line.endsWith(' &')) this.#background.push(() => expectEnd(running, line));
    else if (sign === undefined) await expectEnd(running, line);
    else {
      await running.printed(sign);
      running.child.kill('SIGINT');
      expect([0, 130], line).toContain((await running.ended).code);
    }
  }

  async #onFreePorts(text: string, pattern: RegExp, isTcp = false): Promise<string> {
    for (const port of text.match(pattern) ?? []) {
      if (this.#ports.has(port)) continue;
      const free = await this.bench.ports(1);
      // A port is reserved by listening on it with TCP, which would block a gateway or a page.
      if (isTcp) releasePorts(free);
      this.#ports.set(port, free[0] as number);
    }
    return text.replace(pattern, (port) => String(this.#ports.get(port)));
  }
}

const nodeStarted = async (node: Running, line: string): Promise<void> => {
  const events = line.includes('--join') ? ['returning', 'waiting'] : ['ready'];
  await Promise.any(events.map((event) => node.printed(`"event":"${event}"`))).catch(() => {
    throw new Error(`${line} ended: ${node.stderr}`);
  });
};

/** `resolve` refuses, because the cluster of the examples is healthy. */
const exitCodeOf = (line: string): number =>
  line.startsWith('ironkeel resolve') ? 2 : Number(findsViolation.test(line));

const expectEnd = async (running: Running, line: string): Promise<void> => {
  const { code, stdout, stderr } = await running.ended;
  expect(code, `${line}\n${stdout.slice(-2000)}${stderr.slice(-2000)}`).toBe(exitCodeOf(line));
};

/** The commands whose examples come first, as the comments of `command` say, and then `command` itself. */
const chainOf = (command: string): readonly string[] => {
  const [, earlier] = /from "(.*?) --help"/.exec(examples.get(command)?.join() ?? '') ?? [];
  return earlier === undefined ? [command] : [...chainOf(earlier), command];
};

const isOnNats = (command: string): boolean => command.startsWith('ironkeel campaign');

/** The commands that share a reader, and with it a cluster or a saved counterexample. */
const sessions = new Map<string, string[]>();
const distinct = new Map([...examples].map(([command, lines]) => [lines.join('\n'), command]));
for (const command of distinct.values()) {
  const [first = command] = chainOf(command);
  const startsNodes = examples.get(first)?.some((line) => / (init|serve --config) /.test(line));
  const isAlone = changesMembers.test(command) || isOnNats(command);
  const name = isAlone ? command : startsNodes ? first : 'ironkeel';
  sessions.set(name, [...(sessions.get(name) ?? []), command]);
}

const lacksProgram = (command: string): boolean =>
  isOnNats(command)
    ? natsServerProgram === undefined
    : command === 'ironkeel bench compare' && !['redis-server', 'redis-benchmark'].every(isInstalled);

describe.each([...sessions])('in the directory of "%s --help"', (_, commands) => {
  const reader = new Reader();
  beforeAll(() => reader.prepare());
  afterAll(() => reader.bench.clean());

  for (const command of commands)
    it.skipIf(lacksProgram(command) || (isLong.test(command) && !isCampaign))(
      `the examples of "${command}" work`,
      async () => {
        if (isOnNats(command)) {
          const server = await NatsServer.start(reader.bench);
          onTestFinished(() => server.kill());
          reader.env.NATS_URL = server.url;
        }
        for (const one of chainOf(command)) await reader.follow(examples.get(one) ?? []);
      },
    );
});

it('an example that names a file outside the package fails', async () => {
  const reader = new Reader();
  onTestFinished(() => reader.bench.clean());
  await reader.prepare();
  await expect(reader.follow(['ironkeel config check test/cluster.yaml'])).rejects.toThrow('test/cluster.yaml');
});
