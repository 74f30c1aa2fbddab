/** Bugs in leadership transfer. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, protocol } from './places.js';

const inHost = {
  file: host('election'),
  find: 'seqno: to > proposer ? seqno : seqnoAfter(seqno)',
  replace: 'seqno',
};

export const handOverPlants: readonly Plant[] = [
  {
    id: 'HO1',
    title: 'a leader transfers leadership to a past view',
    seenIn: 'no known case; a risk of rotating views',
    planted: 'host',
    checks: ['RC'],
    patches: [inHost],
    hunt: defaults,
  },
  {
    id: 'HO2',
    title: 'the protocol transfers leadership to a past view, so the view goes backwards',
    seenIn: 'no known case; a risk of rotating views',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      inHost,
      {
        file: protocol('election'),
        find: 'seqno: proposer > view.proposer ? view.seqno : seqnoAfter(view.seqno)',
        replace: 'seqno: view.seqno',
      },
    ],
    hunt: defaults,
  },
];
