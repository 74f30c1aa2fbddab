/** Hosts in network namespaces, joined by emulated links that lead nowhere else. This process is host 0. */
import { type ChildProcessByStdio, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { packageRoot } from '../../src/platform/package-root.js';
import { Program, tiedToParent } from './program.js';

/** Both directions between two sites. */
export interface Link {
  readonly rttMs: number;
  /** Default: 1,000. The queue holds 20 ms of it. */
  readonly mbit?: number;
  readonly lossPercent?: number;
  /** The share of packets that arrive 2 ms late. */
  readonly reorderPercent?: number;
}

const [queueMs, reorderMs] = [20, 2];

/** The counters since the network started. */
export interface Traffic {
  /** By source and target host, with IP headers and dropped packets. */
  readonly bytes: readonly (readonly number[])[];
  readonly packets: number;
  /** Those that the emulator itself delayed by more than 5 ms, because the machine was overloaded. */
  readonly latePackets: number;
}

const unshare = ['unshare', ...(process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']), '--net'];

/** Why this machine cannot emulate links; `undefined` if it can. */
export const whyNoLinks = (): string | undefined => {
  const device = 'ip tuntap add wan mode tun && ip link set wan up && ip route add 10.77.0.0/24 dev wan congctl cubic';
  const probe = `command -v cc && command -v nsenter && ${device}`;
  return spawnSync(...tiedToParent([...unshare, 'sh', '-c', probe])).status === 0
    ? undefined
    : 'Emulated links need Linux with /dev/net/tun, root or user namespaces, cc, iproute2 and util-linux.';
};

const isolatedVariable = 'IRONKEEL_BENCH_ISOLATED';

/** Call it first. It runs this program again in an empty network namespace, and returns only there. */
export const isolate = (): void => {
  if (process.env[isolatedVariable] !== undefined) {
    // Only an exit removes the data directories.
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));
    return;
  }
  const problem = whyNoLinks();
  if (problem !== undefined) {
    console.error(problem);
    process.exit(2);
  }
  const again = tiedToParent([...unshare, process.execPath, ...process.execArgv, ...process.argv.slice(1)], 'TERM');
  process.exit(spawnSync(...again, { stdio: 'inherit', env: { ...process.env, [isolatedVariable]: '1' } }).status ?? 1);
};

/** The IP address of a host. */
export const addressOf = (host: number): string => `10.77.0.${host + 1}`;

/** One network at a time. Each host starts at a site with its own number, and links start without delay or limit. */
export class EmulatedNetwork {
  readonly #directory: string;
  readonly #emulator: ChildProcessByStdio<Writable, Readable, null>;
  readonly #closed: Promise<unknown>;
  readonly #lines: AsyncIterator<string>;
  readonly #programs: Program[] = [];
  #namespaces: readonly string[] = [];

  private constructor(hosts: number, directory: string) {
    const executable = join(directory, 'emulator');
    execFileSync('cc', ['-O1', '-o', executable, join(packageRoot, 'bench', 'links', 'emulator.c')]);
    this.#directory = directory;
    this.#emulator = spawn(executable, [String(hosts)], { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#closed = once(this.#emulator, 'close');
    this.#lines = createInterface(this.#emulator.stdout)[Symbol.asyncIterator]();
  }

  /** Programs run in `directory`, which the caller removes. */
  static async start(hosts: number, directory: string): Promise<EmulatedNetwork> {
    if (process.env[isolatedVariable] === undefined || Object.keys(networkInterfaces()).some((name) => name !== 'lo'))
      throw new Error('this process already has a network: call isolate() first, and close the previous network');
    const network = new EmulatedNetwork(hosts, directory);
    network.#namespaces = (await network.#readLine()).split(' ');
    return network;
  }

  /** Sets the link between two sites. */
  async link(a: number, b: number, { rttMs, mbit = 1000, lossPercent = 0, reorderPercent = 0 }: Link): Promise<void> {
    const settings = [rttMs / 2, mbit * 125, queueMs, lossPercent / 100, reorderPercent / 100, reorderMs];
    await this.#ask('link', a, b, ...settings);
    await this.#ask('link', b, a, ...settings);
  }

  /** Sets the links between all sites. */
  async linkAll(link: Link): Promise<void> {
    for (let a = 0; a < this.#namespaces.length; a++) for (let b = 0; b < a; b++) await this.link(a, b, link);
  }

  /** Moves a host to a site. It then shares that site's links, and reaches its other hosts without delay. */
  async move(host: number, site: number): Promise<void> {
    await this.#ask('site', host, site);
  }

  /**
   * Makes `others` treat a host as a machine without power on their own subnet: their kernels hold its packets, and ask
   * for it by ARP in vain. Returns a function that plugs it in again.
   */
  async unplug(host: number, others: readonly number[]): Promise<() => Promise<void>> {
    const onEach = async (script: string): Promise<void> => {
      await Promise.all(others.map((other) => this.run(other, ['sh', '-ec', script]).succeeded()));
    };
    await onEach(`ip link add near${host} up type veth peer name far${host}; ip link set far${host} up
      ip route add ${addressOf(host)}/32 dev near${host}`);
    return () => onEach(`ip link delete near${host}`);
  }

  traffic(): Promise<Traffic> {
    return this.#ask('count');
  }

  /** Starts a program on a host. It ends with the network at the latest. */
  run(host: number, words: readonly string[]): Program {
    const program = new Program(['nsenter', `--net=${this.#namespaces[host]}`, ...words], this.#directory);
    this.#programs.push(program);
    return program;
  }

  async close(): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.stop('SIGKILL')));
    this.#emulator.kill();
    await this.#closed;
  }

  async #ask(...words: readonly (string | number)[]): Promise<Traffic> {
    this.#emulator.stdin.write(`${words.join(' ')}\n`);
    return JSON.parse(await this.#readLine()) as Traffic;
  }

  async #readLine(): Promise<string> {
    const line = await this.#lines.next();
    if (line.done === true) throw new Error('the link emulator has exited');
    return line.value;
  }
}
