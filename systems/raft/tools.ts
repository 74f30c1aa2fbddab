/** What the system `raft` adds to the command line: the replication library's tools, and `transfer-leadership`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { codecOf, E, type EndPoint } from '../../src/host/index.js';
import { administratorRefusal, askStatus, openAdministrator } from '../../src/replication/index.js';
import { ballotSpan } from '../../src/replication/shared/index.js';
import { serviceTools } from '../../src/replication/tools/index.js';
import { defineCommand, exitCodes, type ServiceTool, type ToolContext, UsageError } from '../../src/tools/index.js';
import { raftSchema } from './shared/replica.js';

const tools = serviceTools({ label: 'Raft' });

export const { operations, store, bench } = tools;

/** Elections are quick and the log is short, so that a replica that lags receives a snapshot in pieces. */
export const service: ServiceTool = {
  ...tools.service,
  parameters: { electionTimeoutMs: 150, heartbeatPeriodMs: 20, retainOpsMax: 1, pieceBytesMax: 1024 },
};

const askMs = 500;
const pollMs = 50;

interface Leadership {
  readonly address: EndPoint;
  readonly term: number;
  readonly members: readonly EndPoint[];
}

/** The leader of the highest term; `undefined` if no node of the configuration reports that it leads. */
const leadershipIn = async ({ config, socket }: ToolContext): Promise<Leadership | undefined> => {
  const answers = await askStatus({ ...socket, replicas: config.nodes.map(({ address }) => address) }, askMs);
  if (E.isLeft(answers)) throw new UsageError(`${answers.left}.`);
  const leaders = answers.right.flatMap(({ address, status }) =>
    status?.leading === true
      ? [{ address, term: status.view.seqno % ballotSpan, members: status.members.map((member) => member.address) }]
      : [],
  );
  return leaders.sort((a, b) => b.term - a.term)[0];
};

const transferLeadership = defineCommand({
  description:
    'Move the leadership of a Raft cluster to another member. This does not wait for an election timeout. For IronKV with groups, use "group transfer-leadership".',
  examples: [
    'ironkeel init --config examples/raft-replicas.yaml',
    ...['a', 'b', 'c'].map((node) => `ironkeel serve --config examples/raft-replicas.yaml --node ${node} &`),
    '# Once the nodes are ready',
    'ironkeel transfer-leadership --config examples/raft-replicas.yaml --to b',
  ],
  flags: {
    to: {
      type: 'string',
      placeholder: 'id',
      description: 'the new leader; by default the member with the longest log',
    },
    timeout: { type: 'integer', min: 1, default: 10_000, placeholder: 'ms', description: 'how long to try' },
  },
  run: async (context) => {
    const { config, flags } = context;
    const idOf = (address: EndPoint): string => config.nodes.find((node) => node.address === address)?.id ?? address;
    const to = config.nodes.find(({ id }) => id === flags.to)?.address ?? null;
    if (flags.to !== undefined && to === null)
      throw new UsageError(
        `There is no node "${flags.to}": choose from ${config.nodes.map(({ id }) => id).join(', ')}.`,
      );
    const refusal = await administratorRefusal(config);
    const opened = await openAdministrator(config);
    if (E.isLeft(opened)) throw new UsageError(`Leadership was not transferred: ${opened.left}.`);
    const transport = opened.right;
    const { encode } = codecOf(raftSchema);
    const untilMs = performance.now() + flags.timeout;
    let first: EndPoint | undefined;
    try {
      for (; performance.now() < untilMs; await sleep(pollMs)) {
        const leader = await leadershipIn(context);
        if (leader === undefined && refusal !== undefined) break;
        if (leader === undefined) continue;
        const { address, term, members } = leader;
        first ??= address;
        if (to === null ? address !== first : address === to)
          return { text: `${idOf(address)} leads in term ${term}`, fields: { leader: idOf(address), term } };
        if (to === null ? members.length === 1 : !members.includes(to))
          throw new UsageError(
            `${to === null ? 'No other node is' : `Node ${flags.to} is not`} a voting member: add it first.`,
          );
        if (refusal !== undefined) break;
        transport.send(address, encode({ tag: 'transferLeadership', term, to }));
        transport.flush();
      }
    } finally {
      await transport.close();
    }
    if (refusal !== undefined)
      return { exitCode: exitCodes.inconclusive, text: `Leadership was not transferred: ${refusal}.` };
    const why =
      first === undefined
        ? 'no node reports that it leads'
        : 'the successor may be down or behind, or the leader does not accept this administrator';
    return {
      exitCode: exitCodes.inconclusive,
      text: `Leadership was not transferred within ${flags.timeout} ms: ${why}.`,
    };
  },
});

export const commands = { 'transfer-leadership': transferLeadership };
