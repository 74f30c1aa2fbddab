/** The resources `counter` and `set` (docs/pluscal.md). */
import type { ResourceInvariant, ResourceKind } from '../../shared/resource.js';
import { type Data, entriesOf, functionOf, lengthOf, same, subSeq } from '../../values/index.js';
import { CrdtHost } from './host.js';
import { crdtModel } from './protocol.js';
import { type CrdtState, crdtSettings } from './settings.js';

const countsOf = ({ rows }: CrdtState): Data =>
  functionOf(entriesOf(rows).map(([key, row]) => [key, subSeq(row, 2, lengthOf(row))]));

const convergence: ResourceInvariant<CrdtState> = {
  name: 'replicas that have nothing left to send are equal',
  holds: (states) =>
    states.some(({ acked, version }) => acked.some((known) => known < version)) ||
    states.map(countsOf).every((counts, _, [first = counts]) => same(counts, first)),
};

const crdtKind = (name: 'counter' | 'set', options: readonly string[]): ResourceKind<CrdtState> => ({
  names: [name],
  options,
  runsMacros: true,
  readsOwnCells: true,
  invariants: [convergence],
  create: (setup) => {
    const settings = crdtSettings(setup, name === 'set');
    return { host: (io) => new CrdtHost(settings, io), model: crdtModel(settings) };
  },
});

export const counter = crdtKind('counter', ['gossipMs', 'merge']);

export const set = crdtKind('set', ['gossipMs', 'merge', 'add', 'remove']);
