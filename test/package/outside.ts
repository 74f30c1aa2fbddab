/** Folders outside the checkout, in which people use the packed package. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { isCampaign } from '../campaign-size.js';
import { LocalRegistry } from './local-registry.js';
import { packed } from './packed.js';

/** Starting npx takes longer than most commands. CI runs the installed program that npx would find. */
const withoutNpx = (line: string, cwd: string): string =>
  line.replace(/^npx (\w+)/, (words, name: string) =>
    isCampaign || !existsSync(join(cwd, 'node_modules/.bin', name)) ? words : `node_modules/.bin/${name}`,
  );

export interface Ended {
  readonly code: number;
  readonly said: string;
}

const isDev = (line: string): boolean => /^(npm run|npx ironkeel) dev\b/.test(line);

/** A node, or `ironkeel dev`, in a terminal of its own. */
class Terminal {
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;
  readonly #isDev: boolean;
  #said = '';

  constructor(line: string, cwd: string, env: NodeJS.ProcessEnv) {
    this.#isDev = isDev(line);
    const command = `${withoutNpx(line, cwd)} >&2`;
    this.#child = spawn('sh', ['-c', command], { cwd, env, stdio: ['pipe', 'ignore', 'pipe'] });
    this.#child.stderr?.on('data', (data: Buffer) => {
      this.#said += data.toString();
    });
    this.#ended = new Promise((resolve) => this.#child.once('close', resolve));
  }

  async ready(): Promise<void> {
    while (!this.#said.includes(this.#isDev ? 'Ready in' : '"event":"ready"')) {
      const { exitCode, signalCode } = this.#child;
      if (exitCode !== null || signalCode !== null) throw new Error(`ended before it was ready: ${this.#said}`);
      await Promise.race([this.#ended, new Promise((resolve) => this.#child.stderr?.once('data', resolve))]);
    }
  }

  /** Ctrl-C, for the node itself: `npx` and a shell stand between. */
  async interrupt(): Promise<void> {
    const pid = Number(/"pid":(\d+)/.exec(this.#said)?.[1]);
    if (this.#isDev) this.#child.stdin?.on('error', () => undefined).end('q');
    else if (Number.isNaN(pid)) this.#child.kill();
    else process.kill(pid, 'SIGINT');
    await this.#ended;
  }
}

/** An empty folder, the package in a file beside it, and npm, which asks this machine alone. */
export class Outside {
  readonly folder = mkdtempSync(join(tmpdir(), 'ironkeel-outside-'));
  readonly #registry: LocalRegistry;
  readonly packageFile: string;

  private constructor(registry: LocalRegistry, tarball: string) {
    this.#registry = registry;
    this.packageFile = join(this.folder, basename(tarball));
    copyFileSync(tarball, this.packageFile);
    registry.publish(this.packageFile);
  }

  static async make(): Promise<Outside> {
    const { path } = await packed();
    return new Outside(await LocalRegistry.start(), path);
  }

  /** What npm is told, so that it needs no network and leaves nothing behind. */
  get env(): NodeJS.ProcessEnv {
    const own = Object.entries(process.env).filter(
      ([name]) => !/^(npm_|NODE_OPTIONS|VITEST|TEST$|IRONKEEL_BOOTSTRAP)/i.test(name),
    );
    return {
      ...Object.fromEntries(own),
      npm_config_registry: this.#registry.url,
      npm_config_cache: join(this.folder, '.npm'),
      npm_config_audit: 'false',
      npm_config_fund: 'false',
      npm_config_update_notifier: 'false',
      npm_config_yes: 'true',
      // npm warns about settings in the user's .npmrc that it does not know.
      npm_config_loglevel: 'error',
      NODE_ENV: '',
    };
  }

  /** Runs a line of a shell in `folder`, below this one. */
  run(line: string, folder = '.'): Promise<Ended> {
    const cwd = join(this.folder, folder);
    return new Promise((resolve) => {
      execFile(
        'sh',
        ['-c', withoutNpx(line, cwd)],
        { cwd, env: this.env, maxBuffer: 1 << 26 },
        (error, stdout, stderr) => {
          resolve({ code: error === null ? 0 : Number(error.code ?? 1), said: `${stdout}${stderr}` });
        },
      );
    });
  }

  /**
   * Follows the lines of a document: nodes run in terminals of their own until `then` is done, all else runs one after
   * the other once these are ready. Only `init` comes first, and must succeed.
   */
  async follow(
    lines: readonly string[],
    folder: string,
    then: () => Promise<void> = async () => undefined,
  ): Promise<readonly Ended[]> {
    const isNode = (line: string): boolean => line.includes(' serve ') || isDev(line);
    const isInit = (line: string): boolean => line.includes('ironkeel init ');
    for (const line of lines.filter(isInit)) {
      const { code, said } = await this.run(line, folder);
      if (code !== 0) throw new Error(`${line} exited with ${code}: ${said}`);
    }
    const nodes = lines.filter(isNode).map((line) => new Terminal(line, join(this.folder, folder), this.env));
    const ended: Ended[] = [];
    try {
      await Promise.all(nodes.map((node) => node.ready()));
      for (const line of lines) if (!isNode(line) && !isInit(line)) ended.push(await this.run(line, folder));
      await then();
    } finally {
      for (const node of nodes) await node.interrupt();
    }
    return ended;
  }

  /** Has a cluster's file of the documents, whose ports are 7501 and so on, name `ports`. */
  usePorts(file: string, ports: readonly number[]): void {
    const text = readFileSync(file, 'utf8').replace(/750(\d)/g, (_, i: string) => String(ports[Number(i) - 1]));
    writeFileSync(file, text);
  }

  clean(): void {
    this.#registry.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
