/**
 * Only members may act in a configuration (README.md, "Configurations"; Lamport, Malkhi and Zhou, 2010).
 */
import type { ClusterInvariant, Evidence } from '../../../../src/refinement/cluster/cluster.js';
import { holds, violated } from '../../../../src/spec/check.js';
import type { Replica } from '../../protocol/protocol.js';
import type { Ballot, RsmMessage } from '../../shared/messages.js';
import { configurationIn, type RsmCluster, type RsmHistory } from '../history/history.js';

type Invariant = ClusterInvariant<Replica, RsmMessage, RsmHistory>;

const name =
  'a replica proposes, promises or votes only in a configuration that includes it and whose start it has reached';

/** The ballot of a message that requires membership. Any replica may supply batches. */
const ballotOf = (m: RsmMessage): Ballot | undefined =>
  m.tag === '1a' || m.tag === '1b' || m.tag === '2a' || m.tag === '2b' ? m.ballot : undefined;

const strangerTo = (
  ballot: Ballot,
  { life, constants: { me }, executor }: Replica,
  { history }: RsmCluster,
): Evidence => {
  const configuration = configurationIn(ballot);
  const membership = history.memberships[configuration - 1];
  const belongs = membership?.members.find(({ address }) => address === me)?.life === life;
  const since = membership?.since ?? Infinity;
  if (belongs && executor.opsComplete >= since) return undefined;
  return { replica: me, life, belongs, configuration, since, opsComplete: executor.opsComplete };
};

/** Checked per step, because an older packet in the sent set may come from an earlier incarnation. */
export const membersAct: Invariant = {
  name,
  source: 'README.md, "Configurations"',
  check: () => holds,
  checkChange: (cluster: RsmCluster, { after, sends }) => {
    for (const { message } of after === undefined ? [] : sends) {
      const ballot = ballotOf(message);
      const evidence = ballot && strangerTo(ballot, after as Replica, cluster);
      if (evidence !== undefined) return violated('INVARIANT', name, evidence);
    }
    return holds;
  },
};
