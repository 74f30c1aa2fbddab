/** Applications from modules of the user's, among them such as break their contract. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RsmClient } from '../../src/replication/client/client.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';
import { beforeEffects } from '../service/releases.js';
import { Bench, logLines } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const broken = fileURLToPath(new URL('./applications/broken.mjs', import.meta.url));

const numbers = (n: number): string => Buffer.from([0, 0, 0, 0, 0, 0, 0, n]).toString('latin1');
const list = (n: number): string => Array.from({ length: n }, (_, i) => `${i + 1}`).join();

const differs = ['APPLICATION_DIFFERS', /depends only on its state/] as const;
const threw = (mistake: RegExp) => ['HOST_THREW', mistake] as const;

/** The application, what its `n`th answer is by rights, and the mistake that the node names. */
type Mistake = readonly [string, (n: number) => string | undefined, readonly [string, RegExp]];

const mistakes: readonly Mistake[] = [
  ['inPlace', list, threw(/modified its state or another argument in place/)],
  ['drawsAtLoad', () => undefined, differs],
  ['wipesRequest', list, threw(/modified the bytes of the request/)],
  ['answersLater', numbers, threw(/must not be asynchronous/)],
  ...campaignOnly<Mistake>(
    ['countsBeside', () => undefined, threw(/two calls with the same arguments/)],
    ['drawsIds', () => undefined, threw(/depends on crypto.randomUUID/)],
    ['bytesInPlace', () => undefined, threw(/wrote to a Uint8Array/)],
  ),
];

const ask = async (client: RsmClient, n: number): Promise<string | undefined> => {
  const answer = await client.request(Buffer.from(String(n)), { timeoutMs: 30_000 });
  return E.isRight(answer) ? Buffer.from(answer.right).toString('latin1') : undefined;
};

describe('an application that breaks its contract before the switch to effects', () => {
  it.each(mistakes)(
    '(%s) is stopped before a wrong reply is sent, and the error names the request and the mistake',
    async (name, right, [violation, mistake]) => {
      const config = await bench.cluster(1, `system: ironrsm\napplication: ${broken}#${name}\n`);
      const node = bench.startNode(config, 'a', ...beforeEffects);
      await node.printed('"event":"ready"');
      const address = endPoint(/"address":"([^"]+)"/.exec(node.stderr)?.[1] ?? '');
      const client = await RsmClient.open({ cluster: 'test', replicas: [address] });
      if (E.isLeft(client)) throw new Error(client.left);
      for (let n = 1; n <= 100; n++) {
        const answer = await Promise.race([ask(client.right, n), node.ended.then(() => undefined)]);
        if (answer === undefined) break;
        expect(answer).toBe(right(n));
      }
      await client.right.close();
      const { code, stderr } = await node.ended;
      const violations = logLines(stderr).filter(({ event }) => event === 'violation');
      expect(violations).toMatchObject([{ code: violation }]);
      expect(violations[0]?.message).toMatch(mistake);
      expect(violations[0]?.message).toMatch(/request \d+ of session 0|session: 0; seqno: \d+/);
      expect(code).toBe(1);
    },
  );
});

describe('an application with a fast path for batches, before the switch to effects', () => {
  it.each([
    ['manyRight', []],
    ['oneBuffer', []],
    ['manyForgets', ['STATE_MISMATCH']],
    ...campaignOnly<[string, string[]]>(['manyRepliesAlike', ['SENDS_MISMATCH']], ['manyLater', ['HOST_THREW']]),
    ['manySpoils', ['HOST_THREW']],
  ])('(%s) replies like apply, and its bugs cause only a log line', async (name, codes) => {
    const config = await bench.cluster(1, `system: ironrsm\napplication: ${broken}#${name}\n`);
    const node = bench.startNode(config, 'a', ...beforeEffects);
    await node.printed('"event":"ready"');
    const address = endPoint(/"address":"([^"]+)"/.exec(node.stderr)?.[1] ?? '');
    const client = await RsmClient.open({ cluster: 'test', replicas: [address], ordered: true });
    if (E.isLeft(client)) throw new Error(client.left);
    for (const from of [1, 11, 21]) {
      const together = Array.from({ length: 10 }, (_, i) => from + i);
      expect(await Promise.all(together.map((n) => ask(client.right, n)))).toEqual(together.map(numbers));
    }
    await client.right.close();
    node.child.kill('SIGTERM');
    const violations = logLines((await node.ended).stderr).filter(({ event }) => event === 'violation');
    expect(violations.map(({ code }) => code)).toEqual(codes);
  });
});

describe('an application that keeps its contract', () => {
  it('is replicated like the built-in applications, using the example', async () => {
    const module = fileURLToPath(new URL('../../examples/accounts.mjs', import.meta.url));
    const config = await bench.cluster(1, `system: ironrsm\napplication: ${module}\n`);
    const nodes = await bench.serveAll(config, ['a']);
    const told = async (request: string): Promise<string> =>
      (await bench.run('client', '--config', config, '--timeout', '60000', 'request', request)).stdout.trim();
    expect(await told('deposit ann 10')).toBe('10');
    expect(await told('transfer ann bob 7')).toBe('done');
    expect(await told('transfer ann bob 7')).toBe('ann has 3');
    expect(await told('balance bob')).toBe('7');
    expect(await told('borrow')).toContain('not understood');
    for (const { child } of nodes) child.kill('SIGTERM');
    for (const { ended } of nodes) expect((await ended).code).toBe(0);
  });

  it('is refused at startup, in one sentence, if it is not an application', async () => {
    for (const [name, why] of [
      ['nativeMap', /has an invalid initial state: state is a Map.* Use PersistentMap\.\n/],
      ['nothing', /is not an application: expected an object with name, initial and apply\.\n/],
    ] as const) {
      const config = await bench.cluster(1, `system: ironrsm\napplication: ${broken}#${name}\n`);
      const { code, stderr } = await bench.startNode(config, 'a').ended;
      expect({ code, stderr }).toMatchObject({ code: 2, stderr: expect.stringMatching(why) as unknown });
    }
  });
});

describe("a user's application under simulation", () => {
  const counting = (count: string): string =>
    `let calls = 0;
     const bytes = (n) => new TextEncoder().encode(String(n));
     export default { name: 'counting', initial: 0, requests: ['a', 'b'],
       apply: (n) => ({ state: n + 1, reply: bytes(${count}) }) };
     export const mute = { name: 'mute', initial: 0, apply: (n) => ({ state: n, reply: bytes(n) }) };`;
  const simulate = (module: string, ...flags: readonly string[]) =>
    bench.run('simulate', 'ironrsm', '--application', module, '--seed', '1', '--runs', '1', '--jobs', '1', ...flags);

  it("passes if it is pure, including its clients' histories", async () => {
    const { code, stdout } = await simulate(bench.file('right.ts', counting('n + 1')));
    expect(stdout).toContain('\n0 violations');
    expect(code).toBe(0);
  });

  it.runIf(isCampaign)('is caught, saved and replayed if it keeps hidden state', async () => {
    const file = join(bench.folder, 'found.json');
    const flags = ['--out', file, '--shrink-limit', sized('1', '30')];
    const { code, stdout } = await simulate(bench.file('beside.ts', counting('++calls')), ...flags);
    expect(stdout).toMatch(/VIOLATION \(host failure\) .*apply is not deterministic/);
    expect(code).toBe(1);
    expect(await bench.run('replay', file)).toMatchObject({ code: 1, stdout: expect.stringContaining('reproduced') });
  });

  it('is refused in one sentence if it defines no client workload', async () => {
    const { code, stderr } = await simulate(`${bench.file('right.ts', counting('n'))}#mute`);
    expect(stderr).toMatch(
      /^ironkeel: .*#mute cannot be simulated: list the requests that clients may send, as in .*\n$/,
    );
    expect(code).toBe(2);
  });
});
