/** A primary of PostgreSQL and two standbys on loopback. A commit waits for the syncs of two servers. */
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import { type Figure, p99Of } from '../report/table.js';
import { familyCpuMs } from '../report/usage.js';

const programs = ['initdb', 'postgres', 'pg_basebackup', 'psql', 'pgbench'] as const;
type Program = (typeof programs)[number];

/** The directory of PostgreSQL's programs: `PG_BIN`, or else one on `PATH`. Throws if there is none. */
export const findPostgres = (): string => {
  const { PG_BIN, PATH = '' } = process.env;
  const candidates = PG_BIN ? [PG_BIN] : PATH.split(delimiter);
  const found = candidates.find((directory) => programs.every((name) => existsSync(join(directory, name))));
  if (found !== undefined) return found;
  throw new Error(
    `The comparison with PostgreSQL needs ${programs.join(', ')} in one directory, and did not find them in ` +
      `${PG_BIN || 'PATH'}. Install the package postgresql, and set PG_BIN, on Debian to /usr/lib/postgresql/VERSION/bin`,
  );
};

/** PostgreSQL refuses to run as root. */
const serversUser = (): { readonly uid: number; readonly gid: number } | undefined => {
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'nobody'], { encoding: 'utf8' }));
  return process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : undefined;
};

/** A closed loop of pgbench, with one connection for each client. */
export interface PostgresLoad {
  readonly script: string;
  readonly clients: number;
  readonly seconds: number;
}

/** Logging every latency would slow pgbench. */
const loggedShare = 0.1;

const setUpMsMax = 60_000;

export class PostgresCluster {
  readonly #bin = findPostgres();
  readonly #user = serversUser();
  readonly #ports: readonly number[];
  /** On the disk that Ironkeel's nodes use. */
  /** On the nodes' disk, but not in .ironkeel, which only its owner may enter. */
  readonly #directory = mkdtempSync(join(process.cwd(), '.ironkeel-postgres-'));
  readonly #servers: { readonly child: ChildProcess; readonly exited: Promise<unknown> }[] = [];
  #serversLog = '';

  private constructor(ports: readonly number[]) {
    this.#ports = ports;
  }

  /** Calls `use` with a new cluster that has executed `schema`, and then deletes the cluster. */
  static async using<A>(schema: string, use: (postgres: PostgresCluster) => Promise<A>): Promise<A> {
    const ports = await freePorts(3);
    releasePorts(ports);
    const postgres = new PostgresCluster(ports);
    try {
      await postgres.#bootstrap(schema);
      return await use(postgres);
    } finally {
      // SIGQUIT is the immediate shutdown, in which a server still waits for its children.
      for (const { child } of postgres.#servers) child.kill('SIGQUIT');
      await Promise.all(postgres.#servers.map(({ exited }) => exited));
      rmSync(postgres.#directory, { recursive: true, force: true });
    }
  }

  /** The output of `sql` on the primary, with one line for each row. */
  query(sql: string): Promise<string> {
    return this.#run('psql', ['--no-psqlrc', '--quiet', '--no-align', '--tuples-only', '--command', sql]);
  }

  /** Measures the load after its first second, in which the backends start. `count` includes that second. */
  async load({ script, clients, seconds }: PostgresLoad): Promise<Figure & { readonly count: number }> {
    writeFileSync(join(this.#directory, 'load.sql'), script);
    const flags = [
      ...['--no-vacuum', '--protocol=prepared', '--file=load.sql', `--client=${clients}`],
      ...[`--time=${1 + Math.max(2, Math.round(seconds))}`, '--progress=1', '--log', `--sampling-rate=${loggedShare}`],
    ];
    const loading = promisify(execFile)(join(this.#bin, 'pgbench'), flags, this.#options());
    const marks: { readonly atSeconds: number; readonly count: number; readonly cpuMs: number }[] = [];
    createInterface(loading.child.stderr as NodeJS.ReadableStream).on('line', (line) => {
      const [, at, rate] = /^progress: ([\d.]+) s, ([\d.]+) tps/.exec(line) ?? [];
      if (at === undefined) return;
      const last = marks.at(-1) ?? { atSeconds: 0, count: 0 };
      const count = last.count + Number(rate) * (Number(at) - last.atSeconds);
      marks.push({ atSeconds: Number(at), count, cpuMs: this.#cpuMs() });
    });
    const { stdout } = await loading;
    const first = marks[0];
    const last = marks.at(-1);
    if (first === undefined || last === undefined || first === last || !/failed transactions: 0 /.test(stdout))
      throw new Error(`pgbench reported failures or no progress:\n${stdout}`);
    return {
      value: (last.count - first.count) / (last.atSeconds - first.atSeconds),
      cpuMicros: (1000 * (last.cpuMs - first.cpuMs)) / (last.count - first.count),
      p99Ms: p99Of(this.#takeLatenciesMs()),
      count: Number(/actually processed: (\d+)/.exec(stdout)?.[1]),
    };
  }

  #cpuMs(): number {
    return this.#servers.reduce((sum, { child }) => sum + familyCpuMs(child.pid), 0);
  }

  #takeLatenciesMs(): number[] {
    const logs = readdirSync(this.#directory).filter((name) => name.startsWith('pgbench_log.'));
    return logs.flatMap((name) => {
      const lines = readFileSync(join(this.#directory, name), 'utf8').trim().split('\n');
      rmSync(join(this.#directory, name));
      return lines.map((line) => Number(line.split(' ')[2]) / 1000);
    });
  }

  /** Inherits no variable, so that `PGOPTIONS` or `PGSERVICE` cannot change a setting or the server. */
  #options() {
    const env = { PGHOST: '127.0.0.1', PGPORT: String(this.#ports[0]), PGUSER: 'bench', PGDATABASE: 'postgres' };
    return { ...this.#user, cwd: this.#directory, env };
  }

  async #run(program: Program, flags: readonly string[]): Promise<string> {
    return (await promisify(execFile)(join(this.#bin, program), flags, this.#options())).stdout.trim();
  }

  #start(node: number): void {
    const flags = ['-D', `n${node}`, '-p', String(this.#ports[node]), '-h', '127.0.0.1', '-k', ''];
    const child = spawn(join(this.#bin, 'postgres'), flags, {
      ...this.#options(),
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    child.stderr.on('data', (text) => {
      this.#serversLog = `${this.#serversLog}${text}`.slice(-2000);
    });
    this.#servers.push({ child, exited: once(child, 'exit') });
  }

  async #awaitResult(sql: string, expected: string): Promise<void> {
    const deadlineMs = performance.now() + setUpMsMax;
    for (;;) {
      const result = await this.query(sql).catch(String);
      if (result === expected) return;
      if (performance.now() > deadlineMs || this.#servers.some(({ child }) => child.exitCode !== null))
        throw new Error(`"${sql}" returns "${result}", not "${expected}". The servers logged:\n${this.#serversLog}`);
      await sleep(100);
    }
  }

  async #bootstrap(schema: string): Promise<void> {
    if (this.#user !== undefined) chownSync(this.#directory, this.#user.uid, this.#user.gid);
    await this.#run('initdb', ['-D', 'n0', '--username=bench', '--auth=trust']).catch((cause) => {
      const advice = this.#user ? '. It runs as nobody, who must be able to reach that directory' : '';
      throw new Error(`initdb failed in ${this.#directory}${advice}`, { cause });
    });
    this.#start(0);
    await this.#awaitResult('select 1', '1');
    await this.query(schema);
    for (const node of [1, 2]) {
      await this.#run('pg_basebackup', ['-D', `n${node}`, '--write-recovery-conf', '--checkpoint=fast']);
      this.#start(node);
    }
    await this.query("alter system set synchronous_standby_names = 'ANY 1 (*)'");
    await this.query('select pg_reload_conf()');
    await this.#awaitResult("select count(*) from pg_stat_replication where sync_state = 'quorum'", '2');
  }
}
