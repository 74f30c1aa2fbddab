/** The model checker under each network, and the time limit of random walks. */
import { describe, expect, it } from 'vitest';
import { explore, randomWalks, sometimes } from '../../../src/checks/explorer/index.js';
import { handlers } from '../../../src/define/transformers/index.js';
import { schema } from '../../../src/network/codec/schema.js';
import { type NetworkName, networks } from '../../../src/protocol/network.js';
import { endPoint } from '../../../src/spec/endpoint.js';

const [a, b, c] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1'), endPoint('10.0.0.3:1')];

const messages = schema((S) => S.sum('tag')({ digit: S.struct({ tag: S.literal('digit'), digit: S.nat }) }));

/** Node a sends 1 and then 2 to node b, which writes down the first three arrivals. */
const probe = handlers({
  name: 'probe',
  nodes: [3, 3],
  messages,
  init: () => '',
  onStart: (state, { me, send }) => {
    if (me === a) for (const digit of [1, 2]) send(b, { tag: 'digit', digit });
    return state;
  },
  onMessage: (state, { digit }) => `${state}${digit}`.slice(0, 3),
  simulation: { liveUnder: [] },
});

const possible: Readonly<Record<NetworkName, readonly string[]>> = {
  ordered: [],
  async: ['reordered'],
  repeating: ['reordered', 'duplicated'],
  flaky: ['reordered', 'lost'],
  busy: ['reordered', 'duplicated', 'lost'],
  partition: ['reordered', 'duplicated', 'lost'],
  crash: ['reordered', 'duplicated', 'lost', 'one crashed'],
};

describe('a protocol model', () => {
  it.each(networks)('under $name has exactly the faults of that network', async (network) => {
    const model = await probe.protocolModel({
      name: 'probe',
      constants: { nodes: [a, b, c], parameters: {} },
      hosts: [a, b, c],
      copyHistory: () => null,
      network,
      rebootsMax: 0,
      properties: [
        sometimes('in order', ({ hosts }) => hosts.get(b)?.state === '12'),
        sometimes('reordered', ({ hosts }) => hosts.get(b)?.state === '21'),
        sometimes('duplicated', ({ hosts }) => hosts.get(b)?.state === '121'),
        sometimes('lost', ({ hosts, inFlight }) => hosts.get(b)?.state === '1' && inFlight?.length === 0),
        sometimes('one crashed', ({ crashed }) => crashed?.length === 1),
        sometimes('two crashed', ({ crashed }) => crashed?.length === 2),
      ],
    });
    const { reached } = await explore(model, { all: true });
    expect(Object.keys(reached).filter((name) => reached[name] !== 0)).toEqual(['in order', ...possible[network.name]]);
  });
});

describe('random walks', () => {
  const endless = {
    name: 'endless',
    init: () => [0],
    actions: () => ['up'],
    next: (n: number) => n + 1,
    properties: [],
  };

  it('stop at their time limit, also within a walk', async () => {
    const walked = await randomWalks(endless, { walks: 1e9, steps: 1e12, timeLimitMs: 20 });
    expect(walked.stopped).toBe('time');
  });

  it('do not report a limit that they did not reach', async () => {
    expect(await randomWalks(endless, { walks: 2, steps: 3, timeLimitMs: 1e9 })).toEqual({
      checked: expect.any(Array),
      notChecked: expect.any(Array),
      unreachedActions: expect.any(Array),
      unansweredRequests: [],
      walks: 2,
      steps: 6,
      reached: {},
      found: [],
    });
  });
});
