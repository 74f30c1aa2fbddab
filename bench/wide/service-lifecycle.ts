/** What an operator or a developer does with a whole service (players.mjs). */
import { deepStrictEqual, match } from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { packageRoot } from '../../src/platform/package-root.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { ironkeel } from './commands.js';
import { type Feature, range, type Trial } from './measure.js';
import type { Players } from './service-clients.js';

/** The module that a cluster names as its application. A restart loads its latest version. */
export class PlayersModule implements Disposable {
  readonly file = join(mkdtempSync(join(tmpdir(), 'ironkeel-players-')), 'service.mjs');
  version = 0;

  constructor() {
    this.writeNextVersion();
  }

  writeNextVersion(): void {
    const players = pathToFileURL(join(packageRoot, 'bench', 'wide', 'players.mjs'));
    writeFileSync(this.file, `import { atVersion } from '${players}';\nexport default atVersion(${++this.version});\n`);
  }

  [Symbol.dispose](): void {
    rmSync(dirname(this.file), { recursive: true });
  }
}

/** A cluster of one node, and the executable file. */
export interface Deployment {
  readonly cluster: ProcessCluster;
  readonly module: PlayersModule;
  readonly bin: string;
  readonly players: Players;
}

const onRecords = (name: string, prepare: Feature<Deployment>['prepare']): Feature<Deployment> => ({
  name,
  sizes: [5000, 100_000],
  unit: 'records',
  isInput: true,
  prepare: async (deployment, count) => {
    await deployment.players.call('reset', { inMap: count, inArray: 0 });
    return prepare(deployment, count);
  },
});

const fileOf = ({ cluster }: Deployment, name: string): string => join(dirname(cluster.configFile), name);

const backedUp = (deployment: Deployment): Required<Omit<Trial, 'end'>> => ({
  before: async () => rmSync(fileOf(deployment, 'backup'), { recursive: true, force: true }),
  run: () =>
    ironkeel(deployment, 'snapshot', 'save', '--config', deployment.cluster.configFile, fileOf(deployment, 'backup')),
});

const countIn = (text: string, part: string): number => text.split(part).length - 1;

const exported = async (deployment: Deployment, count: number): Promise<Trial> => {
  const { before, run } = backedUp(deployment);
  await before();
  await run(0);
  const lines = (): Promise<string> => ironkeel(deployment, 'inspect', fileOf(deployment, 'backup'), '--export', '-');
  return { run: async () => deepStrictEqual(countIn(await lines(), '"path":"byId"'), count) };
};

const versionWaitMsMax = 120_000;

/** From the start after SIGKILL until the latest version answers. */
const restarted = ({ cluster, module, players }: Deployment, count: number, migrates: boolean): Trial => ({
  before: async () => {
    await cluster.nodes[0]?.end('SIGKILL');
    if (migrates) module.writeNextVersion();
  },
  run: async () => {
    await cluster.restart(cluster.nodes[0] as NodeProcess);
    const deadlineMs = performance.now() + versionWaitMsMax;
    while ((await players.call('version')) !== module.version) {
      if (performance.now() > deadlineMs) throw new Error(`version ${module.version} did not become active`);
      await sleep(50);
    }
    deepStrictEqual(await players.call('size'), count);
  },
});

const printedEvents = async (deployment: Deployment, count: number): Promise<Trial> => {
  const { players, cluster } = deployment;
  const after = String(await players.skipEvents());
  await players.call('announce', { count });
  const lines = (): Promise<string> => ironkeel(deployment, 'events', '--config', cluster.configFile, '--after', after);
  return { run: async () => deepStrictEqual(countIn(await lines(), '\n'), count), end: players.skipEvents };
};

/** A bank with `count` kinds of payment, each of which must conserve the money. */
const bankText = (count: number): string => `import { PersistentMap, S, service } from 'ironkeel';
const payment = (limit) => ({
  args: { from: S.text(8), to: S.text(8), amount: S.int(1, limit) },
  apply: (accounts, { from, to, amount }) => {
    const left = (accounts.get(from) ?? 0) - amount;
    if (left < 0) return { error: 'too little' };
    const debited = accounts.set(from, left);
    return [debited.set(to, (debited.get(to) ?? 0) + amount), 'ok'];
  },
});
export default service({
  name: 'bank',
  init: PersistentMap.of([['bank', 1000]]),
  requests: { ${range(count).map((i) => `pay${i}: payment(${10 + i})`)} },
  invariants: { conserved: (accounts) => [...accounts.values()].reduce((a, b) => a + b, 0) === 1000 },
});`;

const proved = async (deployment: Deployment, count: number): Promise<Trial> => {
  const file = fileOf(deployment, `bank-${count}.mjs`);
  writeFileSync(file, bankText(count));
  return { run: async () => match(await ironkeel(deployment, 'prove', file), /PROVED/) };
};

/** A time includes that of the command, or of the node's start. */
export const lifecycleFeatures: readonly Feature<Deployment>[] = [
  onRecords('snapshot save', async (deployment) => backedUp(deployment)),
  onRecords('export', exported),
  onRecords('restart', async (deployment, count) => restarted(deployment, count, false)),
  onRecords('restart with a migration', async (deployment, count) => restarted(deployment, count, true)),
  { name: 'ironkeel events', sizes: [1000, 20_000], unit: 'events', isInput: true, prepare: printedEvents },
  { name: 'prove', sizes: [2, 20], unit: 'requests', isInput: true, prepare: proved },
];
