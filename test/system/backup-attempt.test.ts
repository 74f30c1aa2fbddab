/** Which replicas send their data for a backup, and which data a restore then loads. */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';
import { E, type EndPoint, endPoint, PersistentMap } from '../../src/index.js';
import { encodeSnapshot, readSnapshot, writeSnapshot } from '../../src/node/storage/state-file.js';
import { BackupAttempt } from '../../src/operations/backup/backup-attempt.js';
import { CopyServer } from '../../src/operations/backup/copy-server.js';
import { loadOneCopy } from '../../src/operations/backup/one-copy.js';
import { headWith, type SnapshotFacts } from '../../src/operations/backup/snapshot-file.js';

const replicas = { executedPath: ['executed'], dataPaths: [['data']] };
const nodes = [...'abc'].map((id, i) => ({ id, address: endPoint(`127.0.0.1:${i + 1}`) }));
const common = { system: 's', cluster: 'c', application: null, nodes, parameters: {}, terms: [], birth: 1 };
const factsOf = (node: string): SnapshotFacts => ({ ...common, node, holds: '', savedAt: '' });
const stateOf = (id: string, executed: number) => ({
  executed,
  data: PersistentMap.of([[id, 1]]),
  log: PersistentMap.of([[id, 2]]),
});

/** The positions of each node's log and files. A node without a log is of an earlier release; null is damage. */
const backUp = async (inLogs: readonly number[], inFiles: readonly (number | null)[]) => {
  const draft = mkdtempSync(join(tmpdir(), 'ironkeel-attempt-'));
  let receive: (source: EndPoint, bytes: Uint8Array) => void;
  const servers = nodes.map(({ id, address }, i) => {
    mkdirSync(join(draft, id));
    writeSnapshot(systemDisk, join(draft, id, 'state.1.1'), headWith(factsOf(id)), stateOf(id, inFiles[i] ?? 0));
    const head = headWith({ ...factsOf(id), dataIn: { file: '', digest: '' } });
    const log = () =>
      inLogs[i] === undefined ? undefined : encodeSnapshot(head, { ...stateOf(id, inLogs[i]), data: null }, 10_000);
    const transport = {
      sendAside: (_: unknown, bytes: Uint8Array) => receive(address, bytes),
      keyHeardFrom: () => undefined,
    };
    return new CopyServer(transport, () => ({ nodes: [] }), join(draft, id), {
      log,
      isBusy: () => false,
      pause: () => () => true,
    });
  });
  onTestFinished(() => {
    for (const server of servers) server.close();
    rmSync(draft, { recursive: true });
  });
  let replayed = '';
  const attempt = new BackupAttempt({
    draft,
    replicas,
    timeoutMs: 60_000,
    inTurn: false,
    socket: {
      sendAside: (target, bytes) =>
        servers[nodes.findIndex(({ address }) => address === target)]?.receive(endPoint('127.0.0.1:9'), bytes),
      onAside: (callback) => {
        receive = callback;
      },
    },
    save: async (directory, path, { onStored }) => {
      const id = directory.at(-'a.copy'.length) as string;
      const executed = inFiles['abc'.indexOf(id)];
      replayed += id;
      if (executed == null) return E.left('damaged');
      copyFileSync(join(directory, 'state.1.1'), path);
      onStored(stateOf(id, executed));
      return E.right({ facts: factsOf(id), bytes: 0 });
    },
  });
  return { files: await attempt.run(nodes), replayed, skipped: attempt.skipped.map(({ node }) => node).join('') };
};

it.each([
  ['the most advanced replica', [5, 7, 6], [9, 9, 9], 'b', '', 'b'],
  ['the next replica if that one is damaged', [5, 7, 6], [9, null, 9], 'bc', 'b', 'c'],
  ['another replica if the files are behind a log', [5, 7, 6], [9, 5, 6], 'bc', '', 'c'],
  ['every node of an earlier release', [], [5, 7, 6], 'abc', '', 'b'],
])('a backup replays %s', async (_, inLogs, inFiles, replayed, skipped, holder) => {
  const made = await backUp(inLogs, inFiles);
  expect(made).toMatchObject({ replayed, skipped, files: { length: 3 - skipped.length } });
  const loaded = loadOneCopy(made.files, replicas, {});
  if (E.isLeft(loaded)) throw new Error(loaded.left);
  for (const { facts, state } of loaded.right) {
    const { data, log } = state as ReturnType<typeof stateOf>;
    expect([...data.keys(), ...log.keys()]).toEqual([holder, facts.node]);
  }
});

it('a restore refuses logs without data, and a file that changes after its check', async () => {
  const { files } = await backUp([7, 6, 5], [7, 7, 7]);
  expect(loadOneCopy(files.slice(1), replicas, {})).toEqual(E.left(expect.stringContaining('has only a log')));
  copyFileSync(files[1].path, files[2].path);
  expect(loadOneCopy(files, replicas, {})).toEqual(E.left(expect.stringContaining('was replaced')));
});

it('a reader leaves omitted maps empty, and a node does not encode a long log', async () => {
  const { files } = await backUp([], [1, 1, 1]);
  const read = readSnapshot(systemDisk, files[0].path, undefined, undefined, replicas.dataPaths);
  expect(E.map(({ state }) => [state.data.size, state.log.size])(read)).toEqual(E.right([0, 1]));
  expect(encodeSnapshot({}, stateOf('a', 1), 10)).toBeUndefined();
});
