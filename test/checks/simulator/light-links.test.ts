/** The links of light runs do only what the network model allows. */
import { expect, it } from 'vitest';
import { noFaults } from '../../../src/checks/simulator/faults/faults.js';
import { faultsOf } from '../../../src/checks/simulator/faults/faults-of-network.js';
import { Links } from '../../../src/checks/simulator/light/links.js';
import { kindOf } from '../../../src/checks/simulator/light/message-kind.js';
import { VirtualTime } from '../../../src/checks/simulator/machine/virtual-time.js';
import { Random } from '../../../src/platform/random.js';
import { networks } from '../../../src/protocol/network.js';
import { endPoint } from '../../../src/spec/endpoint.js';

const [source, target] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1')];

it.each(networks)('the network $name loses, repeats and reorders packets exactly if it says so', (network) => {
  const time = new VirtualTime();
  const arrived: number[] = [];
  const links = new Links({
    time,
    random: new Random(1),
    strengths: { ...noFaults(), ...Object.fromEntries(faultsOf(network).map((fault) => [fault, 1])) },
    fired: noFaults(),
    participants: [source, target],
    kindOf: ([number = 0]) => String(number % 2),
    deliver: ({ bytes }) => arrived.push(...bytes),
  });
  const count = 250;
  for (let i = 0; i < count; i++)
    time.at(i, () => {
      if (i % 20 === 0) links.change(i % 40 === 0 ? { fault: 'clog', blocks: () => true } : undefined, true);
      if (i % 7 === 0) links.deliverOld(target);
      links.send({ source, target, bytes: Uint8Array.of(i) });
    });
  time.at(count, () => links.heal());
  while (time.runNext());
  const distinct = [...new Set(arrived)];
  expect(network).toMatchObject({
    drops: distinct.length < count,
    duplicates: distinct.length < arrived.length,
    reorders: distinct.some((number, i) => number < (distinct[i - 1] ?? 0)),
  });
});

it('tells wrapped messages apart by their tags and flags, but not by their numbers', () => {
  const vote = (term: number, granted: boolean): string =>
    kindOf({ tag: 'data', body: { tag: 'vote', term, granted } });
  expect(vote(1, true)).toBe(vote(2, true));
  expect(vote(1, true)).not.toBe(vote(1, false));
});
