/** The application as simulated replicas run it. It notes which steps of the spec led to each state. */
import type { AnyApplication } from '../../replication/shared/application.js';
import { compactRequest, grantRequest, leaseRequest, noLease, type Operation, putRequest } from '../api/messages.js';
import { asBuffer } from '../api/protobuf.js';
import { operationIn } from '../api/validate.js';
import type { SpecStep, SpecWrite } from '../spec.js';
import { etcd } from '../store/application.js';
import { commandKinds, commandOf, commandReply } from '../store/commands.js';
import type { EtcdState } from '../store/state.js';

/** The application's clock runs so much faster, so that the shortest leases end while a run still has faults. */
export const speedUp = 10;

/** How a state came about. */
export interface Origin {
  readonly before: EtcdState;
  readonly steps: readonly SpecStep[];
  readonly timeMs: number;
}

/** The origin of each state that a replica has computed. */
export const origins = new WeakMap<EtcdState, Origin>();

/** A put in the spec's terms. */
export const specPut = ({ key, value, lease }: { key: string; value: Uint8Array; lease: string }): SpecWrite => ({
  key,
  value: asBuffer(value).toString('latin1'),
  lease: lease === noLease ? null : lease,
});

/** Simulated clients delete single keys, and their transactions only test that keys are absent. */
const writesOf = ({ put, deleteRange, txn }: Operation): readonly SpecWrite[] => {
  if (deleteRange) return [{ key: deleteRange.key, value: null, lease: null }];
  return put ? [specPut(put)] : (txn?.success.flatMap(writesOf) ?? []);
};

const stepsOf = (command: Uint8Array): readonly SpecStep[] => {
  const [tag, request] = [commandKinds[command[0] ?? -1], command.subarray(1)];
  if (tag === 'renew' || tag === 'revoke') return [{ tag, id: leaseRequest.decode(request).id }];
  if (tag === 'compact') return [{ tag, ...compactRequest.decode(request) }];
  if (tag === 'grant') {
    const { id, ttl } = grantRequest.decode(request);
    return [{ tag, id, ttlMs: ttl * 1000 }];
  }
  if (tag !== 'put' && tag !== 'deleteRange' && tag !== 'txn') return [];
  const operation = operationIn(tag, request);
  return [{ tag: 'write', ifAbsent: operation.txn?.compare.map(({ key }) => key) ?? [], writes: writesOf(operation) }];
};

const traced = (after: EtcdState, origin: Origin): EtcdState => {
  if (after !== origin.before) origins.set(after, origin);
  return after;
};

/** The application. Its `requests` are for the engine's own simulated clients, which use no gateway. */
export const tracedEtcd: AnyApplication = {
  ...etcd,
  requests: [commandOf('barrier'), commandOf('clock'), commandOf('put', putRequest.encode({ key: 'd' }))],
  apply: (before: EtcdState, command, logMs) => {
    const timeMs = logMs * speedUp;
    const applied = etcd.apply(before, command, timeMs);
    traced(applied.state, {
      before,
      steps: commandReply.decode(applied.reply).code === 0 ? stepsOf(command) : [],
      timeMs,
    });
    return applied;
  },
  expiry: {
    isPending: etcd.expiry.isPending,
    hasBacklog: (state: EtcdState, logMs) => etcd.expiry.hasBacklog(state, logMs * speedUp),
    sweep: (before: EtcdState, logMs) => {
      const timeMs = logMs * speedUp;
      const after = etcd.expiry.sweep(before, timeMs);
      const ended = [...before.deadlines.values()].filter((id) => !after.leases.has(id));
      return traced(after, { before, steps: ended.map((id) => ({ tag: 'expire', id })), timeMs });
    },
  },
  quota: {
    of: etcd.quota.of,
    set: (before: EtcdState, limitBytes) =>
      traced(etcd.quota.set(before, limitBytes), { before, steps: [], timeMs: 0 }),
  },
};
