/** Controls: changes that are equivalent to correct code and must stay green. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { control, host, hostFile, library } from './places.js';

/** The controls. They get few runs, because a control never fails early and so always uses all of them. */
export const controlPlants: readonly Plant[] = [
  {
    id: 'C1',
    title: 'an equivalent quorum formula',
    seenIn: '',
    planted: 'protocol and host',
    checks: [],
    patches: [
      {
        file: library('protocol/state'),
        find: 'Math.floor(replicas / 2) + 1',
        replace: 'Math.ceil((replicas + 1) / 2)',
      },
      {
        file: library('host/cluster'),
        find: 'Math.floor(replicas.length / 2) + 1',
        replace: 'Math.ceil((replicas.length + 1) / 2)',
      },
    ],
    hunt: control,
  },
  {
    id: 'C2',
    title: 'a host that broadcasts in a different order',
    seenIn: '',
    planted: 'host',
    checks: [],
    patches: [
      {
        file: library('host/step-scope'),
        find: 'io.broadcast(this.#cluster.others, message); this.#deliverToSelf',
        replace: 'io.broadcast([...this.#cluster.others].reverse(), message); this.#deliverToSelf',
      },
    ],
    hunt: control,
  },
  {
    id: 'C3',
    title: 'a host that pipelines one more batch, which the protocol allows',
    seenIn: '',
    planted: 'host',
    checks: [],
    patches: [
      {
        file: host('proposer'),
        find: 'this.nextOpn - this.#executed() < this.#cluster.parameters.pipelineMax',
        replace: 'this.nextOpn - this.#executed() <= this.#cluster.parameters.pipelineMax',
      },
    ],
    hunt: control,
  },
  {
    id: 'C4',
    title: 'a host that receives more packets per step',
    seenIn: '',
    planted: 'host',
    checks: [],
    patches: [
      {
        file: hostFile,
        find: 'io.receiveAll(this.#packetsMax)',
        replace: 'io.receiveAll(4 * this.#packetsMax)',
      },
    ],
    hunt: control,
  },
  {
    id: 'C5',
    title: 'an equivalent ballot comparison',
    seenIn: '',
    planted: 'the ballot order, which protocol and host share',
    checks: [],
    patches: [
      {
        file: library('shared/view'),
        find: 'a.proposer < b.proposer ? -1 : 1',
        replace: 'Math.sign(a.proposer - b.proposer)',
      },
    ],
    hunt: control,
  },
  {
    id: 'C6',
    title: 'a host that asks the other replicas for missing batches in reverse order',
    seenIn: '',
    planted: 'host',
    checks: [],
    patches: [
      {
        file: host('progress'),
        find: '(last + i) % replicas.length',
        replace: '(last + 2 * replicas.length - i) % replicas.length',
      },
    ],
    hunt: control,
  },
];
