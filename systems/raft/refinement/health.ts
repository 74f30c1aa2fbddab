/** What the Raft core contributes to a node's health. The host and the protocol name these fields alike. */
import type { EndPoint } from '../../../src/protocol/index.js';
import type { Figure, NodeHealth } from '../../../src/refinement/index.js';
import type { Config } from '../shared/messages.js';

/** The parts of a server that health reports read. */
export interface ServerView {
  readonly term: number;
  readonly role: string;
  readonly leader: EndPoint | null;
  readonly commit: number;
  readonly applied: number;
  readonly log: { readonly base: number; readonly last: number; readonly bytes: number };
  readonly inbound: { readonly index: number } | null;
  readonly lead: { readonly handover: object | null } | null;
}

/** The Raft metrics of a server. */
export const coreMetrics = ({ term, commit, log }: ServerView): Readonly<Record<string, Figure>> => ({
  raft_term: [term, "The server's current Raft term"],
  raft_commit_index: [commit, 'The last log entry that is known to be committed'],
  raft_log_entries: [log.last - log.base, 'Entries in the log that are not compacted'],
  raft_log_bytes: [log.bytes, 'Bytes of the entries that are not compacted'],
});

/** The entries that a leader still has to apply. A leadership transfer counts, so a stopping node finishes it. */
export const owedBy = ({ lead, log, applied }: ServerView): number =>
  lead === null ? 0 : log.last - applied + Number(lead.handover !== null);

/** What only the host of a server knows. `reportedCommit` is -1 until a leader has sent its commit index. */
interface HostView extends Pick<ServerView, 'applied'> {
  readonly lead: { readonly start: number } | null;
  readonly reportedCommit: number;
}

/**
 * See `NodeHealth.isStarting`. `readyIndex` is the first leader's position. That leader may be deposed before it
 * commits so far, and a quiet cluster would then never get there, so the current leader's position is enough.
 */
export const isStarting = ({ lead, reportedCommit, applied }: HostView, readyIndex = Infinity): boolean =>
  applied < Math.min(readyIndex, lead?.start ?? (reportedCommit < 0 ? Infinity : reportedCommit));

/** A follower is behind while it receives a snapshot, or lacks entries that the leader has committed. */
const lagOf = ({ lead, inbound, log, applied }: ServerView, leaderCommit: number): Pick<NodeHealth, 'behind'> => {
  const behind = Math.max(inbound?.index ?? 0, leaderCommit > log.last ? leaderCommit : 0) - applied;
  return lead === null && behind > 0 ? { behind } : {};
};

/** The incarnations that the server `life` knows under `config`. */
export const incarnationsUnder = ({ index, members }: Config, life: number): Pick<NodeHealth, 'incarnations'> => ({
  incarnations: {
    life,
    configuration: index,
    voters: members.voters.map((voter) => ({ address: voter.address, life: voter.life })),
  },
});

/** The health of a server under `config`. `leaderCommit` is the leader's commit index, if it is known. */
export const coreHealth = (server: ServerView, { members }: Config, leaderCommit = 0): NodeHealth => ({
  members: members.voters.map(({ address }) => address),
  quorum: Math.floor(members.voters.length / 2) + 1,
  leader: { view: String(server.term), address: server.leader ?? undefined },
  needsLeader: true,
  role: server.role === 'preCandidate' ? 'candidate' : server.role,
  applied: { value: server.applied, unit: 'entries' },
  ...lagOf(server, leaderCommit),
  owed: owedBy(server),
  figures: coreMetrics(server),
});
