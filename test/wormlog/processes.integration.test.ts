import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkLinearizability, E, HistoryRecorder, type Model, O } from '../../src/index.js';
import { LogClient, wormlog } from '../../systems/wormlog/index.js';
import { sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { must, startWithRoles } from '../layers/processes.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** The state is the lowest position that is still free. Appends and tails may skip positions. */
const positions: Model<number, 'append' | 'tail', number> = {
  name: 'log positions',
  init: 0,
  step: (end, op, position = end) => (position < end ? O.none : O.some(position + Number(op === 'append'))),
  stateKey: (end) => end,
  describe: (op, position) => `${op} -> ${position}`,
  describeState: String,
};

/** On an overloaded machine, the default timers would make the sequencers depose each other all the time. */
const timers = { retryMs: '1s', heartbeatMs: 500, takeoverMs: '5s', registerResendMs: '1s' };

const roles = { a: ['server'], b: ['server', 'sequencer'], c: ['server', 'sequencer'] };

it.each(sized(['paxos'], ['paxos', 'chain']))(
  'loses no append on %s when a server and the sequencer are killed',
  async (registers) => {
    const { cluster, config, run } = await startWithRoles(bench, wormlog, roles, {
      registers,
      segmentLength: 16,
      registerBytesMax: 100,
      ...timers,
    });
    const history = new HistoryRecorder<'append' | 'tail', number>(() => Number(process.hrtime.bigint() % 2n ** 52n));
    const acknowledged = new Map<number, string>();
    const options = { timeoutMs: Infinity, batchEntriesMax: 1 };
    const clients = [must(await LogClient.open(config, options)), must(await LogClient.open(config, options))];
    const [reader] = clients as [LogClient];
    let isRunning = true;
    const load = Promise.all(
      [...clients, ...clients].map(async (client, worker) => {
        for (let i = 0; isRunning; i++) {
          const id = history.call(String(worker), i % 5 === 4 ? 'tail' : 'append');
          const position =
            i % 5 === 4 ? must(await client.tail()) : must(await client.append(Buffer.from(`${worker} ${i}`))).position;
          history.returned(id, position);
          if (i % 5 !== 4) acknowledged.set(position, `${worker} ${i}`);
          await new Promise((resolve) => setTimeout(resolve, sized(100, 5)));
        }
      }),
    );
    const goesOn = async (): Promise<void> => {
      const before = acknowledged.size;
      await Promise.race([
        load,
        expect.poll(() => acknowledged.size, { timeout: 240_000 }).toBeGreaterThan(before + sized(20, 200)),
      ]);
    };
    const activeSequencer = async (): Promise<string> => {
      const rows = (await run('status')).rows as readonly { id: string; sequencer?: string }[];
      return rows.find(({ sequencer }) => sequencer === 'serving')?.id ?? activeSequencer();
    };
    try {
      await goesOn();
      for (const victim of [async () => 'a', activeSequencer]) {
        const id = await victim();
        await cluster.node(id).end('SIGKILL');
        await goesOn();
        await cluster.restart(cluster.node(id));
        await goesOn();
      }
      isRunning = false;
      await load;
      expect(checkLinearizability(positions, history.operations())).toMatchObject({ answer: 'linearizable' });

      const tail = must(await reader.tail());
      const found = new Map<number, string>();
      const readEvery = async (_: unknown, first: number): Promise<void> => {
        for (let position = first; position < tail; position += 32)
          for (const entry of must(await reader.fill(position))) found.set(position, String(entry));
      };
      await Promise.all(Array.from({ length: 32 }, readEvery));
      expect(found).toEqual(acknowledged);

      const { value: position } = await run('client', 'append', 'hello');
      expect(await run('client', 'read', String(position))).toMatchObject({ entries: [{ value: 'hello' }] });
      expect(await run('client', 'trim', '40')).toMatchObject({ value: 32 });
      expect(await run('client', 'read', '31')).toMatchObject({
        code: 2,
        stderr: expect.stringContaining('was trimmed'),
      });
      expect(await reader.read(10 ** 9)).toMatchObject({ right: null });
      expect(await reader.fill(10 ** 9)).toMatchObject({ left: { tag: 'BeyondTail', known: 'not executed' } });
      expect(await reader.trim(10 ** 9)).toMatchObject({ left: { tag: 'BeyondTail' } });
      expect(await reader.read(-1)).toMatchObject({ left: { tag: 'BadArgument' } });
      expect(await reader.append(new Uint8Array(96))).toMatchObject({ left: { tag: 'ValueTooLarge' } });
      const fewer = { ...config, nodes: config.nodes.slice(1) };
      // If the nodes reply late, the first request fails with CONFIGURATION_DIFFERS instead.
      const opened = await LogClient.open(fewer, options);
      if (E.isRight(opened)) clients.push(opened.right);
      expect(JSON.stringify(E.isLeft(opened) ? opened : await opened.right.tail())).toContain(
        'differs from the cluster',
      );
    } finally {
      isRunning = false;
      load.catch(() => undefined);
      await Promise.all(clients.map((client) => client.close()));
    }
  },
);
