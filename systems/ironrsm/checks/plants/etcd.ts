/** Bugs of watches and leases. Host and judge share the application, so only etcd's own spec can show them. */
import type { Patch } from '../../../../src/checks/plants/plant.js';
import { quick, type RsmPlant } from './places.js';

const plant = (id: string, title: string, patch: Patch): RsmPlant => ({
  id,
  title,
  seenIn: 'folklore',
  planted: patch.file === watches ? 'the etcd gateway' : 'the etcd application, which host and judge share',
  checks: ['REF'],
  patches: [patch],
  simulatedOnly: true,
  hunt: { ...quick, steps: 500, nodes: 3, faults: ['crash', 'partition', 'delay'], application: 'etcd' },
});

const watches = 'src/etcd/gateway/watch-stream.js';
const leases = 'src/etcd/store/leases.js';

/** The plants of the etcd application and its gateway. */
export const etcdPlants: readonly RsmPlant[] = [
  plant('ET1', 'a watch that resumes after a failover loses the events from while it was disconnected', {
    file: watches,
    find: 'Math.max(1, startRevision)',
    replace: 'startRevision > 1 ? Math.max(revision + 1, startRevision) : 1',
  }),
  plant('ET2', 'a progress notification overtakes an event that a slow watch has not received', {
    file: watches,
    find: '!this.#behind.has(watch) &&',
    replace: '',
  }),
  plant('ET3', 'a lease ends early, because its renewal keeps the old deadline', {
    file: leases,
    find: 'start(draft, id, lease.ttl, timeMs)',
    replace: 'start(draft, id, lease.ttl, lease.endsAtMs - lease.ttl * 1000)',
  }),
  plant('ET4', 'a key survives the revocation of its lease, if it existed before it was attached', {
    file: 'src/etcd/store/history.js',
    find: 'if (lease !== noLease)',
    replace: 'if (lease !== noLease && previous === undefined)',
  }),
  plant('ET5', "a linearizable read does not wait for the gateway's replica to catch up", {
    file: 'src/etcd/gateway/replica.js',
    find: 'sequence >= reply.sequence',
    replace: 'true',
  }),
];
