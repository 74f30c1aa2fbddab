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

/** The health of a server under `config`. */
export const coreHealth = (server: ServerView, { members }: Config): NodeHealth => ({
  members: members.voters.map(({ address }) => address),
  quorum: Math.floor(members.voters.length / 2) + 1,
  leader: { view: String(server.term), address: server.leader ?? undefined },
  needsLeader: true,
  role: server.role === 'preCandidate' ? 'candidate' : server.role,
  applied: { value: server.applied, unit: 'entries' },
  ...(server.inbound !== null && { behind: server.inbound.index - server.applied }),
  owed: owedBy(server),
  figures: coreMetrics(server),
});
