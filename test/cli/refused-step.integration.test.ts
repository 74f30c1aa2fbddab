import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ClusterConfig } from '../../src/operations/config/cluster-file.js';
import {
  InitViolation,
  type RefusedStep,
  type ServedNode,
  type ServeOptions,
  serveNode,
} from '../../src/operations/real-node/serve.js';
import { RsmClient } from '../../src/replication/client/client.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { violationWords } from '../../src/tools/status/violation-words.js';
import { ironrsmDefinition } from '../../systems/ironrsm/refinement/host.js';
import { Bench } from './command-line.js';

let bench: Bench;
let node: ServedNode | undefined;
beforeEach(() => {
  bench = new Bench();
  node = undefined;
});
afterEach(async () => {
  await node?.close();
  await bench.clean();
});

const configAt = (port: number, parameters: ClusterConfig['parameters'] = {}): ClusterConfig => ({
  cluster: 'test',
  system: 'ironrsm',
  application: 'counter',
  nodes: [{ id: 'a', address: endPoint(`127.0.0.1:${port}`) }],
  parameters,
  network: { datagramBytesMax: 8192, inboxMessagesMax: 1024 },
});

/** IronRSM with an application that cannot bear one operation. */
const brittle: typeof ironrsmDefinition = {
  ...ironrsmDefinition,
  constantsFor: async (cluster, side) => {
    const constants = await ironrsmDefinition.constantsFor(cluster, side);
    if (E.isLeft(constants)) return constants;
    const { app } = constants.right;
    const apply: typeof app.apply = (state, operation, timeMs) => {
      if (operation.length === 4) throw new Error('cannot bear four bytes');
      return app.apply(state, operation, timeMs);
    };
    return E.right({ ...constants.right, app: { ...app, apply } });
  },
};

const serve = (definition: typeof ironrsmDefinition, config: ClusterConfig, options: ServeOptions) =>
  serveNode(definition, { name: 'ironrsm', applications: ['counter'], parameters: {} }, config, options, undefined);

const quiet = {
  objection: () => undefined,
  onBirth: () => undefined,
  onExcluded: () => undefined,
  onReturning: () => undefined,
  onWaiting: () => undefined,
  onStateNotWritten: () => undefined,
};

describe('a node whose application throws', () => {
  it('stops, says which request it was, and answers nothing', async () => {
    const [port = 0] = await bench.ports(1);
    const config = configAt(port);
    const address = endPoint(`127.0.0.1:${port}`);
    const refusals: RefusedStep[] = [];
    const onRefused = (refused: RefusedStep): void => void refusals.push(refused);
    const served = await serve(brittle, config, { me: address, check: 'inline', onRefused, ...quiet });
    if (E.isLeft(served)) throw new Error(served.left);
    node = served.right;
    const client = await RsmClient.open({ cluster: 'test', replicas: [address] });
    if (E.isLeft(client)) throw new Error(client.left);
    expect(E.isRight(await client.right.request(new Uint8Array(3), { timeoutMs: 30_000 }))).toBe(true);
    const answer = await client.right.request(new Uint8Array(4), { timeoutMs: 500 });
    await client.right.close();
    expect(answer).toMatchObject(E.left({ tag: 'Timeout' }));
    await expect.poll(() => refusals.length, { timeout: 30_000 }).toBeGreaterThan(0);
    expect(refusals).toHaveLength(1);
    const [refused] = refusals;
    expect(refused?.violation.code).toBe('HOST_THREW');
    expect(refused && violationWords(refused.violation)).toMatch(
      /application counter failed on request 2 of session 0 of client 127\.0\.0\.1:\d+: cannot bear four bytes/,
    );
    expect(refused?.trace()).toContain('HOST_THREW');
    const { steps, stepsChecked, violations } = node.stats();
    expect({ steps, violations }).toEqual({ steps: stepsChecked + 1, violations: 1 });
  });
});

describe('host code that throws between its steps', () => {
  it('causes one log line for each query, and the node keeps running', async () => {
    const [port = 0] = await bench.ports(1);
    const address = endPoint(`127.0.0.1:${port}`);
    const throwing = (what: string) => (): never => {
      throw new Error(`a bug in ${what}`);
    };
    const definition = {
      ...ironrsmDefinition,
      health: { ...ironrsmDefinition.health, host: throwing('health') },
      counters: throwing('counters'),
      handOver: throwing('handOver'),
    };
    const lines: string[] = [];
    const onHostThrew = (message: string): void => void lines.push(message.split('\n')[0] as string);
    const options = { me: address, check: 'inline', onRefused: () => undefined, onHostThrew, ...quiet } as const;
    const served = await serve(definition, configAt(port), options);
    if (E.isLeft(served)) throw new Error(served.left);
    node = served.right;
    const client = await RsmClient.open({ cluster: 'test', replicas: [address] });
    if (E.isLeft(client)) throw new Error(client.left);
    for (let i = 0; i < 2; i++) {
      expect(E.isRight(await client.right.request(new Uint8Array(3), { timeoutMs: 30_000 }))).toBe(true);
      // The judge's state tells what the host cannot.
      expect([node.observed().health?.members, node.stats().host, node.handOver()]).toEqual([[address], {}, false]);
    }
    await client.right.close();
    expect(lines).toEqual(['health', 'counters', 'handOver'].map((what) => `Error: a bug in ${what}`));
  });
});

describe('a request above the limit of the cluster', () => {
  it('is refused by the replicas with a specific error, and does not affect the next request', async () => {
    const [port = 0] = await bench.ports(1);
    const address = endPoint(`127.0.0.1:${port}`);
    const onRefused = (refused: RefusedStep): void => expect(refused.violation).toBeUndefined();
    const config = configAt(port, { requestBytesMax: 100_000 });
    const served = await serve(ironrsmDefinition, config, {
      me: address,
      check: 'inline',
      onRefused,
      ...quiet,
    });
    if (E.isLeft(served)) throw new Error(served.left);
    node = served.right;
    const client = await RsmClient.open({ cluster: 'test', replicas: [address] });
    if (E.isLeft(client)) throw new Error(client.left);
    const large = await client.right.request(new Uint8Array(200_000));
    expect(large).toMatchObject(E.left({ tag: 'TooLarge' }));
    expect(E.isRight(await client.right.request(new Uint8Array(60_000)))).toBe(true);
    // The bound is one on the request, whose one operation has four bytes more.
    const [fits, tooLarge] = [new Uint8Array(99_996), new Uint8Array(99_997)];
    expect(E.isRight(await client.right.request(fits))).toBe(true);
    expect(await client.right.request(tooLarge)).toMatchObject(E.left({ tag: 'TooLarge' }));
    await client.right.close();
    expect(node.stats().violations).toBe(0);
  });
});

describe("a node whose initial state differs from the protocol's", () => {
  it('does not start', async () => {
    const [port = 0] = await bench.ports(1);
    const wrong: typeof ironrsmDefinition = {
      ...ironrsmDefinition,
      createHost: (constants, me) => {
        const host = ironrsmDefinition.createHost(constants, me);
        host.acceptor.truncationPoint = 7;
        return host;
      },
    };
    const options = {
      me: endPoint(`127.0.0.1:${port}`),
      check: 'inline',
      onRefused: () => undefined,
      ...quiet,
    } as const;
    await expect(serve(wrong, configAt(port), options)).rejects.toThrow(InitViolation);
  });
});

describe("a violation's message", () => {
  it('names the rule, the code, the component and both values', () => {
    const evidence = { component: 'executor', where: 'opsComplete', host: '4', protocol: '3', stack: 'at …' };
    expect(violationWords({ code: 'STATE_MISMATCH', rule: 'the states agree', evidence })).toBe(
      'the rule "the states agree" is broken (STATE_MISMATCH): in executor at opsComplete the host has 4 and the protocol 3',
    );
  });
});

describe('an internal error', () => {
  it('ends the program with exit code 3', async () => {
    const { code, stderr } = await bench.startWith({ env: { TMPDIR: '/nowhere' } }, ['demo']).ended;
    expect(code).toBe(3);
    expect(stderr).toMatch(/^ironkeel: internal error: Error: ENOENT/);
  });
});
