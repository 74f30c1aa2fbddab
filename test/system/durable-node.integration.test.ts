/** A node that ended goes on from its folder, and from no other. */
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ClusterConfig } from '../../src/operations/config/cluster-file.js';
import { type ServedNode, serveNode, type TakenPart } from '../../src/operations/real-node/serve.js';
import { CounterClient } from '../../src/replication/client/client.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { RsmClient } from '../../systems/ironrsm/index.js';
import { ironrsmDefinition } from '../../systems/ironrsm/refinement/host.js';
import { parameterTable } from '../../systems/ironrsm/shared/configuration.js';
import { Bench } from '../cli/command-line.js';

let bench: Bench;
let config: ClusterConfig;
let dataDir: string;
let running: ServedNode | undefined;
/** Why states could not be written. */
let notWritten: string[];
beforeEach(async () => {
  bench = new Bench();
  notWritten = [];
  const [port = 0] = await bench.ports(1);
  dataDir = join(bench.folder, 'data');
  config = {
    cluster: 'test',
    system: 'ironrsm',
    application: 'counter',
    nodes: [{ id: 'a', address: endPoint(`127.0.0.1:${port}`) }],
    parameters: {},
    network: { datagramBytesMax: 8192, inboxMessagesMax: 1024 },
  };
});
afterEach(async () => {
  await running?.close();
  running = undefined;
  await bench.clean();
});

const me = () => config.nodes[0]?.address ?? endPoint('127.0.0.1:1');

/** Starts the node; `Left` says why it cannot start. */
const start = async (overrides: Partial<ClusterConfig> = {}): Promise<E.Either<string, TakenPart>> => {
  let begun: (taken: TakenPart) => void = () => undefined;
  const taken = new Promise<TakenPart>((resolve) => {
    begun = resolve;
  });
  const shape = { name: 'ironrsm', applications: ['counter'], parameters: parameterTable };
  const served = await serveNode(
    ironrsmDefinition,
    shape,
    { ...config, ...overrides },
    {
      ...{ me: me(), check: 'inline', dataDir, onBirth: begun },
      ...{
        objection: () => undefined,
        onExcluded: () => undefined,
        onReturning: () => undefined,
        onWaiting: () => undefined,
      },
      onStateNotWritten: (message) => notWritten.push(message),
      onRefused: ({ violation }) => expect(violation).toBeUndefined(),
    },
    undefined,
  );
  if (E.isLeft(served)) return served;
  running = served.right;
  return E.right(await taken);
};

/** Ends it as a crash does: its folder hears nothing of it. */
const crash = async (): Promise<void> => {
  const node = running;
  running = undefined;
  await node?.close();
};

/** Ends it cleanly. */
const end = async (): Promise<void> => {
  const node = running;
  running = undefined;
  if (node !== undefined) expect(E.isRight(node.halt())).toBe(true);
  await node?.close();
};

/** The count after `times` increments. */
const increment = async (times: number): Promise<number> => {
  const opened = await RsmClient.open({ cluster: 'test', replicas: [me()] });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const counter = new CounterClient(opened.right);
  let count = 0;
  for (let i = 0; i < times; i++) {
    const counted = await counter.increment({ timeoutMs: 30_000 });
    if (E.isLeft(counted)) throw new Error(counted.left.message);
    count = counted.right;
  }
  await opened.right.close();
  return count;
};

const journal = (): string => join(dataDir, readdirSync(dataDir).find((name) => name.endsWith('.journal')) as string);

/** Bytes of its records, without the zeros that follow them. */
const recordBytes = (): number => readFileSync(journal()).findLastIndex((byte) => byte !== 0) + 1;

describe('a durable node that stopped', () => {
  it('recovers all its steps with the same incarnation ID, across repeated restarts', async () => {
    const first = await start();
    expect(await increment(3)).toBe(3);
    for (const count of [4, 5, 6]) {
      await end();
      expect(await start()).toEqual(first);
      expect(await increment(1)).toBe(count);
    }
    // What came before is in the state with which it began last.
    expect(readdirSync(dataDir).sort()).toEqual([
      'a.4.000001.journal',
      'clock.json',
      'disk-reserve',
      'high-water',
      'node.json',
      'peer-marks',
      'place',
      'state.4.1',
    ]);
  });

  it('recovers without a torn record, whose packets were never sent', async () => {
    await start();
    await increment(3);
    const length = recordBytes();
    const mark = readFileSync(join(dataDir, 'high-water'));
    await increment(1);
    await crash();
    // As if the power had failed before the last write was durable.
    truncateSync(journal(), length + 10);
    writeFileSync(join(dataDir, 'high-water'), mark);
    await start();
    expect(await increment(1)).toBe(4);
    await crash();
    // As some file systems leave it after a power failure.
    appendFileSync(journal(), new Uint8Array(100_000));
    await start();
    expect(await increment(1)).toBe(5);
  });

  it('refuses to start without a record that it had acknowledged, and changes nothing', async () => {
    await start();
    await increment(3);
    const length = recordBytes();
    await increment(1);
    await crash();
    truncateSync(journal(), length + 10);
    const names = readdirSync(dataDir);
    expect(await start()).toEqual(E.left(expect.stringMatching(/is damaged or truncated: it ends at step \d+/)));
    expect(readdirSync(dataDir)).toEqual(names);
  });

  it('reports a failed checkpoint, and recovers from its WAL', async () => {
    await start();
    await increment(3);
    const inTheWay = join(dataDir, 'state.1.2');
    mkdirSync(inTheWay);
    await end();
    expect(notWritten).toEqual([expect.stringMatching(/EISDIR/)]);
    rmSync(inTheWay, { recursive: true });
    await start();
    expect(await increment(1)).toBe(4);
  });

  it.each([
    ['changed', (bytes: Buffer, at: number) => bytes.fill((bytes[at] as number) ^ 1, at, at + 1)],
    ['wiped in part', (bytes: Buffer, at: number) => bytes.fill(0, at, at + 300)],
  ])('refuses WAL records that were %s, and leaves them unchanged', async (_, damage) => {
    await start();
    await increment(3);
    const at = recordBytes();
    await increment(3);
    await crash();
    const path = journal();
    const bytes = damage(readFileSync(path), at);
    writeFileSync(path, bytes);
    expect(await start()).toEqual(E.left(expect.stringMatching(/is damaged/)));
    expect(readFileSync(path)).toEqual(bytes);
  });
});

describe('a long-running durable node', () => {
  it('checkpoints periodically, and deletes the earlier WAL records', async () => {
    await start();
    const opened = await RsmClient.open({ cluster: 'test', replicas: [me()] });
    if (E.isLeft(opened)) throw new Error(opened.left);
    const long = new Uint8Array(60_000);
    let count = 0;
    while (!readdirSync(dataDir).includes('state.1.2') && count < 2000) {
      const answers = await Promise.all(Array.from({ length: 4 }, () => opened.right.request(long)));
      count += answers.filter(E.isRight).length;
    }
    await opened.right.close();
    // The node may have written further checkpoints by now.
    const stored = (): readonly string[] =>
      readdirSync(dataDir)
        .filter((name) => /^(a|state)\./.test(name))
        .sort();
    await expect
      .poll(stored, { timeout: 30_000 })
      .toEqual([expect.stringMatching(/^a\.1\.00000[2-9]\.journal$/), expect.stringMatching(/^state\.1\.[2-9]$/)]);
    await end();
    await start();
    expect(await increment(1)).toBe(count + 1);
  });
});

describe('a cluster configuration that changed between two starts', () => {
  it('may change node-local settings', async () => {
    await start({ parameters: { catchUpOpsMax: 7, retainOpsMax: 100 } });
    await increment(20);
    await crash();
    await start({ parameters: { retainOpsMax: 2, heartbeatPeriodMs: 20 } });
    expect(await increment(1)).toBe(21);
  });

  it('may not change cluster-wide settings', async () => {
    await start();
    await end();
    expect(await start({ parameters: { sessionWindow: 8 } })).toEqual(
      E.left(expect.stringMatching(/created with different values of sessionWindow, .*Restore them/)),
    );
  });
});

describe('a data directory', () => {
  it('is refused if no checkpoint leads to its WAL, even though older files would work', async () => {
    await start();
    await increment(1);
    await crash();
    const [path, older] = [journal(), readFileSync(journal())];
    await start();
    await increment(2);
    await crash();
    rmSync(join(dataDir, 'state.2.1'));
    writeFileSync(path, older);
    expect(await start()).toEqual(E.left(expect.stringMatching(/state\.2\.1 is missing/)));
  });

  it('is refused if an older checkpoint replaced the latest', async () => {
    await start();
    await increment(1);
    await end();
    const older = readFileSync(join(dataDir, 'state.1.2'));
    await start();
    await increment(1);
    await end();
    writeFileSync(join(dataDir, 'state.2.2'), older);
    expect(await start()).toEqual(E.left(expect.stringMatching(/state\.2\.2 was written as state\.1\.2/)));
  });

  it('of another cluster or program is refused in one sentence, and keeps its contents', async () => {
    await start();
    await end();
    const held = readdirSync(dataDir);
    expect(await start({ cluster: 'other' })).toEqual(E.left(expect.stringMatching(/belongs to the cluster "test"/)));
    expect(readdirSync(dataDir)).toEqual(held);
    rmSync(dataDir, { recursive: true });
    expect(E.isRight(await start())).toBe(true);
    await end();
    rmSync(join(dataDir, 'node.json'));
    expect(await start()).toEqual(E.left(expect.stringMatching(/is not empty, and is not an Ironkeel data directory/)));
    appendFileSync(join(dataDir, 'node.json'), '{');
    expect(E.isLeft(await start())).toBe(true);
  });
});
