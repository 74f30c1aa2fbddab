/** The TTL probe as a client of the key-value application. */
import { withTtlProbe } from '../../../checks/simulator/checkers/probed-cluster.js';
import { type ProbeReply, type ProbeRequest, probeHabits } from '../../../checks/simulator/checkers/ttl-probe.js';
import { clockOffsetMsMax } from '../../../checks/simulator/machine/simulated-clock.js';
import type { DrawOptions, SimulatedCluster } from '../../../checks/simulator/simulated-system.js';
import { E } from '../../../spec/prelude.js';
import type { Outcome } from '../../client/outcome.js';
import type { Asked } from '../../client/pending.js';
import { isMember } from '../../protocol/members.js';
import { membershipOf } from '../../protocol/state.js';
import type { Carried } from '../../refinement/snapshots.js';
import type { ServiceTypes } from '../../refinement/types.js';
import { decodeReply, encodeCommand, type KvState } from '../../shared/applications/kv.js';
import { versionOf } from '../../shared/messages.js';
import { type MachineParts, usersOf } from './client.js';

const askedOf = ({ key: text, ttlMs }: ProbeRequest): Asked => {
  const key = Buffer.from(text);
  return ttlMs === undefined
    ? { reads: encodeCommand({ tag: 'ttl', key }) }
    : encodeCommand({ tag: 'setWithTtl', key, value: Buffer.from('1'), when: 'absent', ttlMs });
};

const replyOf = (outcome: Outcome): ProbeReply => {
  const decoded = outcome.tag === 'reply' ? decodeReply(outcome.value) : undefined;
  if (decoded === undefined || E.isLeft(decoded)) return undefined;
  const reply = decoded.right;
  if (reply.tag !== 'ttl') return reply.tag === 'done' ? 'set' : undefined;
  return { leftMs: reply.present ? (reply.endsInMs ?? Infinity) : null };
};

const leftMsIn = (exported: unknown, key: string): number | undefined => {
  const { app, time } = exported as Carried;
  const endsAtMs = (app as KvState).ends.get(key);
  return endsAtMs === undefined ? undefined : Math.max(0, endsAtMs - time);
};

/** Adds the TTL probe to `cluster`: a client that sets keys with a TTL, and checks when they expire. */
export const probed = (
  cluster: SimulatedCluster<ServiceTypes>,
  parts: MachineParts,
  options: DrawOptions,
  hasExactTtls = false,
): SimulatedCluster<ServiceTypes> => {
  const habits = { ...probeHabits, ordered: false, window: 1, retryMs: 60, retryMsMax: 200 };
  return withTtlProbe(
    cluster,
    {
      users: usersOf(parts, [habits]),
      askedOf,
      replyOf,
      // Before version 3, a new leader counts the time from its 1a to each 1b twice, and elections may fill the whole
      // run.
      toleranceMs: (runMs) => runMs,
      // It also adopts the highest clock of its quorum, which no earlier quorum need have included.
      inexactMs: clockOffsetMsMax,
      stores: (s, key) =>
        versionOf(membershipOf(s)) >= 2 && isMember(s) && (s.executor.machine.app as KvState).values.has(key),
      checked: {
        leftMsIn,
        parameters: cluster.constants.parameters,
        isSharded: false,
        slackMs: hasExactTtls ? undefined : (runMs) => runMs,
      },
    },
    options,
  );
};
