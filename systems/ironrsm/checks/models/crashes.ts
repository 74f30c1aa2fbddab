/**
 * A model of IronRSM's acceptors on durable nodes that crash, for one operation. Each ballot has a leader, which
 * proposes once by the Paxos rule and may also crash.
 */
import { type CrashingCluster, crashModel, type NamedStep } from '../../../../src/checks/explorer/crash-model.js';
import { always, sometimes } from '../../../../src/checks/explorer/index.js';
import { counter } from '../../../../src/replication/shared/applications/counter.js';
import { type EndPoint, endPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import { O } from '../../../../src/spec/prelude.js';
import { type Acceptor, initReplica, ironrsmProtocol, type Replica } from '../../protocol/protocol.js';
import { defaultParameters } from '../../shared/configuration.js';
import { type Message, type RsmMessage, rsmCodec } from '../../shared/messages.js';

type Node = Acceptor | 'leads' | 'has proposed';
type Steps = Iterable<NamedStep<Node, RsmMessage>>;
type Sent = readonly Packet<RsmMessage>[];

const addresses = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));
const configuration = { replicas: addresses, app: counter, parameters: defaultParameters };
const replicas = addresses.map((me) => initReplica(configuration, me));

/** A broadcast from the ballot's leader. */
const toAll = (message: Message<'1a' | '2a'>): Sent =>
  addresses.map((target) => ({ source: addresses[message.ballot.proposer] as EndPoint, target, message }));

function* acceptorSteps(acceptor: Acceptor, node: number, sent: Sent): Steps {
  for (const packet of sent) {
    const { target, message } = packet;
    if (target !== addresses[node] || (message.tag !== '1a' && message.tag !== '2a')) continue;
    const next = ironrsmProtocol.step(
      { ...(replicas[node] as Replica), acceptor },
      { tag: 'process', packet, timeMs: 0 },
    );
    if (O.isNone(next)) continue;
    const { state, sends } = next.value;
    const name =
      message.tag === '1a'
        ? `promise(${node}, ${message.ballot.proposer})`
        : `vote(${node}, ${message.ballot.proposer}, ${message.batch})`;
    yield [name, { state: state.acceptor, sends }];
  }
}

/** Given any two promises, the leader proposes the value of their highest vote, or its own if they have none. */
function* leaderSteps(proposer: number, sent: Sent): Steps {
  const promises = sent.flatMap(({ source, message: m }) =>
    m.tag === '1b' && m.ballot.proposer === proposer ? [{ source, votes: m.votes }] : [],
  );
  for (const one of promises)
    for (const other of promises) {
      if (one.source >= other.source) continue;
      const [highest] = [...one.votes, ...other.votes].sort((a, b) => b.ballot.proposer - a.ballot.proposer);
      const batch = highest?.batch ?? Uint8Array.of(proposer);
      const sends = toAll({ tag: '2a', ballot: { seqno: 1, proposer }, opn: 0, batch });
      yield [`propose(${proposer}, ${batch})`, { state: 'has proposed', sends }];
    }
}

/** The digests for which two acceptors have sent votes, listed once per ballot. */
const chosen = ({ sent }: CrashingCluster<Node, RsmMessage>): readonly string[] => {
  const votes = [...sent.values()].flatMap(({ source, message: m }) =>
    m.tag === '2b' ? [{ source, vote: `${m.ballot.proposer}:${m.digest}` }] : [],
  );
  const shared = votes.filter((a) => votes.some((b) => a.vote === b.vote && a.source !== b.source));
  return [...new Set(shared.map(({ vote }) => vote))].map((vote) => vote.slice(vote.indexOf(':')));
};

/** Three acceptors and up to three `ballots`. Each node may have up to `waitingMax` unsynced steps. */
export const acceptorCrashes = (ballots: number, waitingMax: number) => {
  const proposers = [...addresses.keys()].slice(0, ballots);
  const asked = proposers.flatMap((proposer) => toAll({ tag: '1a', ballot: { seqno: 1, proposer }, sentMs: 0 }));
  return crashModel<Node, RsmMessage>({
    name: `acceptors of ironrsm that crash, with ${ballots} ballots`,
    first: [...replicas.map(({ acceptor }) => acceptor), ...proposers.map(() => 'leads' as const)],
    steps: (state, node, sent) => {
      if (typeof state !== 'string') return acceptorSteps(state, node, [...asked, ...sent]);
      return state === 'leads' ? leaderSteps(node - replicas.length, sent) : [];
    },
    encode: rsmCodec.encode,
    waitingMax,
    properties: [
      always('at most one value is chosen', (s) => new Set(chosen(s)).size < 2),
      sometimes('every ballot chooses', (s) => chosen(s).length === ballots),
    ],
  });
};
