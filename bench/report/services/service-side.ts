/** Transfers on a service with three durable nodes and default settings, through the library or HTTP. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from '../../../src/cluster/connect/connection.js';
import { connect, moveCursor, readCursor } from '../../../src/index.js';
import { packageRoot } from '../../../src/platform/package-root.js';
import { findLeader } from '../../../src/replication/tools/leader.js';
import { diskOf } from '../../../src/tools/bench/disk.js';
import { ProcessCluster } from '../../../src/tools/processes/process-cluster.js';
import { inParts, range } from '../../wide/measure.js';
import { httpPortOf, usingCluster } from '../loads.js';
import { tracing } from '../recompilations.js';
import { type Figure, p99Of } from '../table.js';
import { cpuMsOf } from '../usage.js';
import { openHttp } from './http-connection.js';
import { accountCount, amount, nextTransfer, openingBalance, type Transfers } from './transfers.js';

/** How the clients reach the service: each through a connection of the library, all through one, or each over HTTP. */
export type Access = 'connections' | 'shared' | 'http';

interface Accounts extends Connection {
  open(args: { readonly account: string; readonly balance?: number }): Promise<unknown>;
  transfer(args: { readonly from: string; readonly to: string; readonly amount: number | bigint }): Promise<unknown>;
  balance(args: { readonly account: string }): Promise<number | { readonly balance: bigint }>;
}

/** What differs between the two services. */
interface Subject {
  readonly module: string;
  readonly amount: number | bigint;
  open(client: Accounts, accounts: readonly string[]): Promise<unknown>;
  /** Gets the number of transfers since its last call. */
  afterRound?(client: Accounts, count: number): Promise<void>;
}

const names = range(accountCount).map((id) => `account${id}`);

const forAll = (accounts: readonly string[], call: (account: string, id: number) => Promise<unknown>): Promise<void> =>
  inParts(accounts.length, 100, (ids) => Promise.all(ids.map((id) => call(accounts[id] as string, id))));

/** Acknowledges the ledger's events, which would fill the quota otherwise, and returns their number. */
const skipEvents = async (client: Accounts): Promise<number> => {
  const { lastId, lag } = await readCursor(client, 'webhooks');
  await moveCursor(client, 'webhooks', lastId);
  return lag;
};

const subjects: Readonly<Record<'bank' | 'ledger', Subject>> = {
  bank: {
    module: 'bench/report/services/bank.mjs',
    amount,
    open: (client, accounts) => forAll(accounts, (account) => client.open({ account, balance: openingBalance })),
  },
  ledger: {
    module: 'examples/ledger/ledger.ts',
    amount: BigInt(amount),
    open: async (client, accounts) => {
      await forAll(['bank', ...accounts], (account) => client.open({ account }));
      await forAll(accounts, (to) => client.transfer({ from: 'bank', to, amount: BigInt(openingBalance) }));
      await skipEvents(client);
    },
    afterRound: async (client, count) => {
      const events = await skipEvents(client);
      if (events !== count) throw new Error(`The ledger emitted ${events} events for ${count} transfers`);
    },
  },
};

type Send = (from: string, to: string) => Promise<unknown>;

/** New clients first find the leader and open sessions. */
const warmUpMs = 400;

/** Runs one closed loop for each of `senders`, and applies each acknowledged transfer to `balances`. */
const measureLoops = async (
  senders: readonly Send[],
  load: Transfers,
  balances: number[],
  cpuMs: () => number,
): Promise<Figure & { readonly count: number }> => {
  const latenciesMs: number[] = [];
  let isOver = false;
  const loop = async (send: Send): Promise<void> => {
    while (!isOver) {
      const [payer, payee] = nextTransfer(load);
      const sentMs = performance.now();
      await send(names[payer] as string, names[payee] as string);
      latenciesMs.push(performance.now() - sentMs);
      balances[payer] = (balances[payer] as number) - amount;
      balances[payee] = (balances[payee] as number) + amount;
    }
  };
  const loops = Promise.all(senders.map(loop));
  const markAfter = async (ms: number) => {
    await Promise.race([sleep(ms), loops]);
    return { atMs: performance.now(), count: latenciesMs.length, cpuMs: cpuMs() };
  };
  try {
    const first = await markAfter(warmUpMs);
    const last = await markAfter(1000 * load.seconds);
    isOver = true;
    await loops;
    return {
      value: (1000 * (last.count - first.count)) / (last.atMs - first.atMs),
      cpuMicros: (1000 * (last.cpuMs - first.cpuMs)) / (last.count - first.count),
      p99Ms: p99Of(latenciesMs.slice(first.count, last.count)),
      count: latenciesMs.length,
    };
  } finally {
    isOver = true;
  }
};

const checkBalances = (client: Accounts, expected: readonly number[]): Promise<void> =>
  forAll(names, async (account, id) => {
    const reply = await client.balance({ account });
    const found = typeof reply === 'number' ? reply : Number(reply.balance);
    if (found !== expected[id])
      throw new Error(`${account} has ${found}, but its acknowledged transfers leave ${expected[id]}`);
  });

/** Measures one round. Throws if a transfer fails, or if a balance is wrong afterwards. */
export type MeasureService = (access: Access, load: Transfers) => Promise<Figure>;

const usingClients = async <A>(
  subject: Subject,
  cluster: ProcessCluster,
  use: (measure: MeasureService) => Promise<A>,
): Promise<A> => {
  await using opened = new AsyncDisposableStack();
  const newClient = async (): Promise<Accounts> =>
    opened.adopt((await connect(cluster.configFile, { timeoutMs: 60_000 })) as Accounts, (client) => client.close());
  const shared = await newClient();
  const others: Accounts[] = [];
  await subject.open(shared, names);
  const balances = names.map(() => openingBalance);
  const jsonAmount = typeof subject.amount === 'bigint' ? `"${amount}"` : amount;
  const cpuMs = (): number => cluster.nodes.reduce((sum, { pid }) => sum + cpuMsOf(pid), 0);
  return await use(async (access, load) => {
    using sockets = new DisposableStack();
    // PostgreSQL's clients connect to the primary too.
    const port = access === 'http' ? httpPortOf(await findLeader(cluster)) : undefined;
    const senderAt = async (i: number): Promise<Send> => {
      if (port !== undefined) {
        const { post } = sockets.adopt(await openHttp(port), (connection) => connection.close());
        return (from, to) => post('/requests/transfer', `{"from":"${from}","to":"${to}","amount":${jsonAmount}}`);
      }
      if (access === 'connections') others[i] ??= await newClient();
      const client = access === 'shared' ? shared : (others[i] as Accounts);
      return (from, to) => client.transfer({ from, to, amount: subject.amount });
    };
    const senders: Send[] = [];
    for (const i of range(load.clients)) senders.push(await senderAt(i));
    const { count, ...figure } = await measureLoops(senders, load, balances, cpuMs);
    await checkBalances(shared, balances);
    await subject.afterRound?.(shared, count);
    return figure;
  });
};

/** Calls `use` with a new cluster of this service, whose accounts are open. */
export const usingService = <A>(name: 'bank' | 'ledger', use: (measure: MeasureService) => Promise<A>): Promise<A> => {
  const starting = ProcessCluster.start({
    name: 'report',
    system: 'ironrsm',
    application: join(packageRoot, subjects[name].module),
    nodes: 3,
    check: 'inline',
    serveFlags: () => ['--http', '0'],
    ...diskOf(true).cluster,
    ...tracing,
  });
  return usingCluster(starting, (cluster) => usingClients(subjects[name], cluster, use));
};
