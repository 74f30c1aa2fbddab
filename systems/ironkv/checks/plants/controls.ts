/** Controls: changes that are equivalent to correct code and must stay green. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { control, host, hostFile, protocol } from './places.js';

/** The list is short, because every control has to complete all its runs. */
export const controlPlants: readonly Plant[] = [
  {
    id: 'KC1',
    title: 'a host that receives one packet per step',
    seenIn: '',
    planted: 'host',
    checks: [],
    patches: [{ file: host('intake'), find: 'count < this.#receiveMax', replace: 'count < 1' }],
    hunt: control,
  },
  {
    id: 'KC2',
    title: 'a host that retransmits before it transfers a range',
    seenIn: '',
    planted: 'host',
    checks: [],
    patches: [
      {
        file: hostFile,
        find: 'this.#mover.handOver(); this.#members.takeLeave(); this.#deliveries.resend();',
        replace: 'this.#deliveries.resend(); this.#mover.handOver(); this.#members.takeLeave();',
      },
    ],
    hunt: control,
  },
  {
    id: 'KC3',
    title: 'an equivalent ownership test',
    seenIn: '',
    planted: 'protocol and host',
    checks: [],
    patches: [
      {
        file: protocol('delegation-map'),
        find: 'return end === null || (hi !== null && hi <= end);',
        replace: 'return !(end !== null && (hi === null || hi > end));',
      },
      {
        file: host('delegation-map'),
        find: 'return end === null || (hi !== null && hi <= end);',
        replace: 'return !(end !== null && (hi === null || hi > end));',
      },
    ],
    hunt: control,
  },
];
