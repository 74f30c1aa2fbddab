/** Adds, removes and replaces replicas of a running cluster (systems/ironrsm/README.md, "Configurations"). */
import { setTimeout as sleep } from 'node:timers/promises';
import { askAll } from '../../client/ask-all.js';
import { openClientSocket } from '../../client/session-port.js';
import { monotonicNowMs } from '../../host/real-time.js';
import type { Transport } from '../../network/transport.js';
import type {
  ChangeEnd,
  MemberChange,
  MembershipAdmin,
  MembershipView,
} from '../../operations/admin/membership-admin.js';
import { noAdministratorAddress } from '../../operations/config/client-config.js';
import { type ClusterConfig, clientSocketFor } from '../../operations/config/cluster-file.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { type Message, type ServiceMessage, serviceCodec, serviceWireName } from '../shared/messages.js';
import { rollbackRequest } from '../shared/verdicts.js';
import { fateOf, membershipIn, orderFor } from './admin-commands.js';

/** The interval between polls for the outcome of an admin command. */
const pollMs = 50;
/** The timeout of one poll. */
const lookMs = 1000;

type Status = Message<'status'>;

/** The membership according to the replica with the highest view. */
const membershipFrom = (answers: ReadonlyMap<EndPoint, Status>): MembershipView | undefined => {
  const [latest] = [...answers.values()].sort((a, b) => b.view.seqno - a.view.seqno);
  return latest && membershipIn(latest, (member) => answers.has(member));
};

/** Polls `contacts`, and then any other members that they report. Returns `undefined` if no replica answers. */
const look = async (
  transport: Transport<ServiceMessage>,
  contacts: readonly EndPoint[],
  timeoutMs: number,
): Promise<MembershipView | undefined> => {
  const nonce = Math.floor(Math.random() * 2 ** 32);
  const answers = new Map<EndPoint, Status>();
  const ask = async (targets: readonly EndPoint[]): Promise<void> => {
    const heard = await askAll<ServiceMessage, Status>(transport, serviceCodec, {
      targets,
      message: { tag: 'statusRequest', nonce },
      answerIn: (m) => (m.tag === 'status' && m.nonce === nonce ? m : undefined),
      timeoutMs,
    });
    for (const [source, status] of heard) {
      answers.set(source, status);
      for (const { address, key } of status.members) if (key !== '') transport.know(address, key);
    }
  };
  await ask(contacts);
  const others = (membershipFrom(answers)?.members ?? []).filter((member) => !contacts.includes(member));
  if (others.length > 0) await ask(others);
  return membershipFrom(answers);
};

const contactsOf = ({ nodes }: ClusterConfig): readonly EndPoint[] => nodes.map(({ address }) => address);

const nobody = 'no reachable replica knows the member list';

const ask: MembershipAdmin['ask'] = async (config, timeoutMs) => {
  const opened = await openClientSocket(serviceWireName, serviceCodec, clientSocketFor(config));
  if (E.isLeft(opened)) return opened;
  const told = await look(opened.right, contactsOf(config), timeoutMs);
  await opened.right.close();
  return told === undefined ? E.left(nobody) : E.right(told);
};

/** Opens a socket at one of the addresses from which replicas accept admin commands. */
export const openAdministrator = async (
  config: ClusterConfig,
): Promise<E.Either<string, Transport<ServiceMessage>>> => {
  const { administrators = [] } = config;
  const reasons: string[] = [];
  for (const me of administrators) {
    const transport = await openClientSocket(serviceWireName, serviceCodec, clientSocketFor(config), me);
    if (E.isRight(transport)) return transport;
    reasons.push(transport.left);
  }
  return E.left(
    reasons.length === 0
      ? 'the cluster configuration has no "administrators", the addresses from which replicas accept admin commands. Add an address of this machine, and send SIGHUP to each replica'
      : noAdministratorAddress(reasons),
  );
};

const overtaken = 'other changes were made concurrently, and this one is not in effect. Repeat the command';

const notTaken =
  "no replica reported that a majority accepted it, but it may still take effect. Replicas accept admin commands only from the addresses and keys in their own configuration files, and only while they agree on a service's results";

const watched = async (
  transport: Transport<ServiceMessage>,
  config: ClusterConfig,
  told: MembershipView,
  change: MemberChange,
  timeoutMs: number,
): Promise<E.Either<string, ChangeEnd>> => {
  const { configuration } = told;
  const contacts = [...new Set([...contactsOf(config), ...told.members])];
  const order = serviceCodec.encode(orderFor(told, change));
  const deadlineMs = monotonicNowMs() + timeoutMs;
  let now = told;
  for (;;) {
    // Resending is safe, because the command has no effect in a later configuration.
    if (now.configuration === configuration) {
      for (const member of told.members) transport.send(member, order);
      transport.flush();
    }
    const isLast = monotonicNowMs() >= deadlineMs;
    const seen = await look(transport, isLast ? contacts : told.members, lookMs);
    // The replica that answered may be lagging.
    if (seen !== undefined && seen.configuration >= now.configuration) now = seen;
    const fate = fateOf(configuration, change, now);
    if (fate === 'lost') return E.left('another change was made first. Check the member list, and repeat the command');
    if (fate === 'overtaken') return E.right({ told: now, late: true, rest: overtaken });
    if (fate === 'done') return E.right({ told: now, late: false });
    if (isLast) return E.right({ told: now, late: true, ...(fate === 'open' && { rest: notTaken }) });
    await sleep(pollMs);
  }
};

const order: MembershipAdmin['order'] = async (config, told, change, timeoutMs) => {
  const transport = await openAdministrator(config);
  if (E.isLeft(transport)) return transport;
  try {
    return await watched(transport.right, config, told, change, timeoutMs);
  } finally {
    await transport.right.close();
  }
};

const failBatch: NonNullable<MembershipAdmin['failBatch']> = async (config, replicas, position) => {
  const transport = await openAdministrator(config);
  if (E.isLeft(transport)) return transport;
  try {
    // The first answers complete the handshakes. Each node fills in the other values, if it accepts the command.
    await look(transport.right, replicas, lookMs);
    const command = serviceCodec.encode(rollbackRequest({ opn: 0, position, digest: 0 }));
    for (const replica of replicas) transport.right.send(replica, command);
    transport.right.flush();
    await sleep(pollMs);
    return E.right(undefined);
  } finally {
    await transport.right.close();
  }
};

/** The admin commands that list and change the members of a replicated service. */
export const serviceMembershipAdmin: MembershipAdmin = { ask, order, failBatch };
