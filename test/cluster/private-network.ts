/**
 * Machines in network namespaces of a test's own, joined by a bridge that leads nowhere else. They resolve names by a
 * private hosts file only. Each namespace ends with the process that holds it.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const isRoot = process.getuid?.() === 0;
const unshare = ['unshare', ...(isRoot ? [] : ['--user', '--map-root-user']), '--net', '--mount'];

/** Whether this machine has the tools and the permissions. */
export const hasNamespaces = (): boolean => {
  const probe =
    'ip link add hub type bridge && ip link add p0 type veth peer name e0 && mount --bind /dev/null /etc/hosts && command -v nsenter';
  return spawnSync(unshare[0] as string, [...unshare.slice(1), 'sh', '-c', probe]).status === 0;
};

/** One machine. */
export interface Machine {
  /** The words that run a program on it. */
  readonly under: readonly string[];
  /** Runs a shell command on it. Its interface is `e0`. */
  sh(command: string): string;
}

/** The network of one test. */
export class PrivateNetwork {
  readonly #holders: ChildProcess[] = [];
  readonly #folder: string;
  #hub: Machine | undefined;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Replaces the hosts file of all machines, in place, so that their mounts see it. */
  publish(records: Readonly<Record<string, string>>): void {
    const lines = Object.entries(records).map(([name, address]) => `${address} ${name}\n`);
    writeFileSync(join(this.#folder, 'hosts'), `127.0.0.1 localhost\n::1 localhost\n${lines.join('')}`);
  }

  /** A new machine with `address`, which has a prefix length. Call `publish` first. */
  async machine(address: string): Promise<Machine> {
    this.#hub ??= await this.#newHub();
    const machine = await this.#hold([...this.#hub.under, 'unshare', '--net']);
    const [port, pid] = [`p${this.#holders.length}`, this.#holders.at(-1)?.pid];
    this.#hub.sh(`ip link add ${port} type veth peer name e0 netns ${pid} && ip link set ${port} master hub up`);
    machine.sh(`ip link set lo up && ip addr add ${address} dev e0 && ip link set e0 up`);
    return machine;
  }

  async close(): Promise<void> {
    await Promise.all(this.#holders.map((holder) => holder.kill('SIGKILL') && once(holder, 'exit')));
  }

  async #newHub(): Promise<Machine> {
    const hub = await this.#hold(unshare);
    writeFileSync(join(this.#folder, 'nsswitch.conf'), 'hosts: files\n');
    for (const file of ['hosts', 'nsswitch.conf']) hub.sh(`mount --bind '${join(this.#folder, file)}' /etc/${file}`);
    hub.sh('ip link add hub type bridge && ip link set hub up');
    return hub;
  }

  async #hold([program, ...words]: readonly string[]): Promise<Machine> {
    // It waits for its input, so it also ends if the test's process dies.
    const holder = spawn(program as string, [...words, 'sh', '-c', 'echo; exec cat'], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#holders.push(holder);
    await once(holder.stdout, 'data');
    const enter = [
      `--target=${holder.pid}`,
      ...(isRoot ? [] : ['--user', '--preserve-credentials']),
      '--net',
      '--mount',
    ];
    return {
      under: ['nsenter', ...enter],
      sh: (command) => execFileSync('nsenter', [...enter, 'sh', '-c', command], { encoding: 'utf8' }),
    };
  }
}
