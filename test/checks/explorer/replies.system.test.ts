/** The model checker holds replies to the clients' model, and does not pass a search in which nothing happened. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ClientRequests } from '../../../src/checks/explorer/client-requests.js';
import { explore, randomWalks } from '../../../src/checks/explorer/index.js';
import { scopeLines } from '../../../src/cli/commands/explore/scope-lines.js';
import { seqNum } from '../../../src/define/transformers/index.js';
import { E, type ExplorationEntry, endPoint, type System } from '../../../src/index.js';
import { readingLocally, redirecting, registerClients, registerWith } from '../sample-services.js';

const modelOf = (system: System) => (system.explorations[system.name] as ExplorationEntry).make(2, 4, 0);
const explored = async (system: System) => explore(await modelOf(system));

describe('the default model of a service', () => {
  it('completes requests at a node other than the first, and lists its checks', async () => {
    const result = await explored(registerWith(redirecting));
    expect(result).toMatchObject({ complete: true, found: [] });
    expect(scopeLines(result)).toEqual([
      'checked: replies are linearizable (register)',
      'not checked: refinement (the system has no spec of packets)',
    ]);
  });

  it('finds a read that is wrong only because it follows a write, also inside a transformer', async () => {
    const stale = registerWith(readingLocally);
    for (const system of [stale, seqNum(stale)])
      expect((await explored(system)).found).toMatchObject([{ code: 'NOT_LINEARIZABLE' }]);
  });

  it('accepts that read from a service that is not linearizable, and says so', async () => {
    const result = await explored(registerWith(readingLocally, { clients: { ...registerClients, model: 'none' } }));
    expect(result.complete).toBe(true);
    expect(result.notChecked).toContain('linearizability (the service does not claim it)');
  });

  it('is inconclusive if no request completes, and names what never ran', async () => {
    const model = await modelOf(registerWith(redirecting, { onInput: () => undefined }));
    const scope = {
      found: [],
      inconclusive: expect.stringContaining('no client request completed'),
      unreachedActions: ['input', 'replyAgain', 'message'],
      unansweredRequests: ['write a', 'read'],
    };
    expect(await explore(model)).toMatchObject({ ...scope, complete: false });
    expect(await randomWalks(model, { walks: 2, steps: 10 })).toMatchObject(scope);
  });

  it('resumes from a checkpoint, and starts again if its states have no history', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-replies-'));
    const checkpoint = join(directory, 'checkpoint');
    const model = await modelOf(registerWith(readingLocally));
    const init = () =>
      [...(model.init() as Iterable<{ requests: unknown }>)].map(({ requests: _, ...rest }) => rest as never);
    for (const [saved, warnings] of [
      [model, 0],
      [{ ...model, init }, 1],
    ] as const) {
      await explore(saved, { checkpoint, statesMax: 3 });
      const resumed = await explore(model, { resume: checkpoint });
      expect(resumed.found).toMatchObject([{ code: 'NOT_LINEARIZABLE' }]);
      expect(resumed.warnings ?? []).toHaveLength(warnings);
    }
    rmSync(directory, { recursive: true });
  });
});

it('a wrong reply to a retry is a violation, although the first reply was right', () => {
  const [node, client] = [endPoint('10.0.0.1:7000'), endPoint('10.0.1.1:9000')];
  const words = registerWith(redirecting).parts.clients?.({ nodes: [node], parameters: {} });
  if (words === undefined) throw new Error('the register has no clients');
  const read = { source: client, target: node, message: words.request('read', 7) };
  const reply = (output: string | null) => ({
    source: node,
    target: client,
    message: { tag: 'output', seqno: 7, output } as const,
  });
  const requests = new ClientRequests({ words, asks: registerClients.asks }, [read]);
  const once = requests.after(requests.initial, read, [reply(null)]);
  const twice = requests.after(once, read, [reply('x')]);
  expect([once, twice].map((states) => E.isRight(requests.check(states)))).toEqual([true, false]);
});
