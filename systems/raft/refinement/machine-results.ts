/** Shows a node of `raft(stateMachine)` its history, so that it can confirm results. */
import { codecOf } from '../../../src/host/index.js';
import type { MachineHost } from '../host/machine-host.js';
import type { MachineServer } from '../protocol/machine.js';
import {
  type MachineConstants,
  type MachineMessage,
  machineSchema,
  type ServiceLimits,
  type Usage,
} from '../shared/machine.js';
import type { Config } from '../shared/messages.js';

/** A message is a short MessagePack array that starts with its kind, which is therefore its second byte. */
const replyKind = codecOf(machineSchema).encode({ tag: 'reply', seqno: 0, count: 0, body: new Uint8Array() })[1];

const heldBytesMax = 64 * 2 ** 20;

/** The parts of a server that its host and its protocol both have. */
interface Server {
  readonly life: number;
  readonly applied: number;
  readonly commit: number;
  /** The applied configuration, and the later ones in the log. */
  readonly configs: readonly Config[];
  readonly count: number;
  readonly usage?: Usage | undefined;
}

const executedOf = ({ life, applied, commit, configs, count, usage }: Server) => {
  const { index, members } = configs[0] as Config;
  const version = usage === undefined ? 1 : (usage.version ?? 2);
  return {
    position: applied,
    history: usage?.history,
    life,
    membership: { configuration: index, members: members.voters, awaited: null, former: [], version },
    voters: (configs.at(-1) as Config).members.voters,
    hasDecided: commit > applied,
    isNew: count === 0,
  };
};

/** The `results` of the system's switchover. */
export const machineResults = <A>({ confirmedSince, historyInput }: ServiceLimits<A>) => ({
  settings: (constants: unknown) => ({
    isWanted: Reflect.get((constants as MachineConstants).parameters, 'confirmResults') !== 0,
    since: confirmedSince,
    heldBytesMax,
  }),
  inState: ({ life, raft: { applied, commit, configs }, machine: { count, usage } }: MachineServer<A>) =>
    executedOf({ life, applied, commit, configs, count, usage }),
  inHost: (given: unknown) => {
    const host = given as Partial<MachineHost>;
    if (host.takeHistories === undefined) return undefined;
    const { life, count, usage, consensus } = host as MachineHost;
    const { applied, commit, log } = consensus.server;
    const now = executedOf({ life, applied, commit, configs: log.configs, count, usage });
    return { now, batches: host.takeHistories() };
  },
  resultIn: (bytes: Uint8Array) => (bytes[1] === replyKind ? ('reply' as const) : undefined),
  guarded: (m: MachineMessage) => {
    if (m.tag === 'request') return { asks: 'result' } as const;
    if (m.tag === 'pull') return { asks: 'state', position: m.index } as const;
    return m.tag === 'appended' ? ({ asks: 'vote', life: m.life } as const) : undefined;
  },
  input: (isOn: boolean): MachineMessage => ({ tag: 'request', seqno: historyInput(isOn), body: new Uint8Array() }),
});
