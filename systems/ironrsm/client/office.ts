/** Adds, removes and replaces replicas of a cluster that runs (README.md, "Configurations"). */
import { setTimeout as sleep } from 'node:timers/promises';
import { askAll } from '../../../src/client/ask-all.js';
import { openClientSocket } from '../../../src/client/session-port.js';
import { monotonicNowMs } from '../../../src/host/real-time.js';
import type { Transport } from '../../../src/network/transport.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { type ClusterConfig, clientSocketFor } from '../../../src/system/cluster-file/cluster-file.js';
import type { ChangeEnd, MemberChange, MemberOffice, MembersTold } from '../../../src/system/member-office.js';
import type { Limits } from '../shared/configuration.js';
import { configurationOf, type Message, type RsmMessage, rsmCodec } from '../shared/messages.js';

/** Between two looks at what became of an order. */
const pollMs = 50;
/** How long one look waits for answers. */
const lookMs = 1000;

type Status = Message<'status'>;

/** The members by the replica that has come furthest. */
const toldBy = (answers: ReadonlyMap<EndPoint, Status>): MembersTold | undefined => {
  const [latest] = [...answers.values()].sort((a, b) => b.view.seqno - a.view.seqno);
  if (latest === undefined) return undefined;
  const members = latest.members.map(({ address }) => address);
  return {
    configuration: configurationOf(latest.view),
    members,
    awaited: latest.awaited === null ? [] : [latest.awaited.address],
    answered: members.filter((member) => answers.has(member)),
    parameters: latest.limits,
  };
};

/** Asks these, and those whom they name as members; `undefined` where nobody answers. */
const look = async (
  transport: Transport<RsmMessage>,
  contacts: readonly EndPoint[],
  timeoutMs: number,
): Promise<MembersTold | undefined> => {
  const nonce = Math.floor(Math.random() * 2 ** 32);
  const answers = new Map<EndPoint, Status>();
  const ask = async (targets: readonly EndPoint[]): Promise<void> => {
    const heard = await askAll<RsmMessage, Status>(transport, rsmCodec, {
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
  const others = (toldBy(answers)?.members ?? []).filter((member) => !contacts.includes(member));
  if (others.length > 0) await ask(others);
  return toldBy(answers);
};

const contactsOf = ({ nodes }: ClusterConfig): readonly EndPoint[] => nodes.map(({ address }) => address);

const nobody = 'no replica answers that could know the members';

const ask: MemberOffice['ask'] = async (config, timeoutMs) => {
  const opened = await openClientSocket('ironrsm', rsmCodec, clientSocketFor(config));
  if (E.isLeft(opened)) return opened;
  const told = await look(opened.right, contactsOf(config), timeoutMs);
  await opened.right.close();
  return told === undefined ? E.left(nobody) : E.right(told);
};

/** A socket at an end point from which orders are heard. */
const openAdministrator = async (config: ClusterConfig): Promise<E.Either<string, Transport<RsmMessage>>> => {
  const { administrators = [] } = config;
  const reasons: string[] = [];
  for (const me of administrators) {
    const transport = await openClientSocket('ironrsm', rsmCodec, clientSocketFor(config), me);
    if (E.isRight(transport)) return transport;
    reasons.push(transport.left);
  }
  return E.left(
    reasons.length === 0
      ? 'the cluster\'s file names no "administrators", the end points from which replicas hear orders: name one of this machine, and start the replicas again, one after the other'
      : `no end point of "administrators" is free on this machine: ${reasons.join('; ')}`,
  );
};

/** The limits that are ordered; null where they stay. */
const limitsIn = (told: MembersTold, { parameters }: MemberChange): Limits | null =>
  parameters === undefined ? null : ({ ...told.parameters, ...parameters } as Limits);

const isSet = ({ parameters: now }: MembersTold, { parameters = {} }: MemberChange): boolean =>
  Object.entries(parameters).every(([name, value]) => now?.[name] === value);

/** Whether all is as the order wants it, but that who is added may have to catch up. */
const isFollowed = (now: MembersTold, change: MemberChange): boolean => {
  const { add, remove } = change;
  const known = [...now.members, ...now.awaited];
  const isOut = remove === null || remove === add?.address || !known.includes(remove);
  return (add === null || known.includes(add.address)) && isOut && isSet(now, change);
};

const overtaken = 'others were made meanwhile, before it or after it, and it is not in force: order it again';

const notTaken =
  'no replica said that a majority has taken the order, and one may still; they hear orders only from the end points and keys that their own files name';

const watched = async (
  transport: Transport<RsmMessage>,
  config: ClusterConfig,
  told: MembersTold,
  change: MemberChange,
  timeoutMs: number,
): Promise<E.Either<string, ChangeEnd>> => {
  const { configuration } = told;
  const contacts = [...new Set([...contactsOf(config), ...told.members])];
  const { add, remove } = change;
  const order = rsmCodec.encode({ tag: 'change', configuration, add, remove, limits: limitsIn(told, change) });
  const deadlineMs = monotonicNowMs() + timeoutMs;
  let now = told;
  for (;;) {
    // Again and again: in another configuration it has no effect.
    if (now.configuration === configuration) {
      for (const member of told.members) transport.send(member, order);
      transport.flush();
    }
    const isLast = monotonicNowMs() >= deadlineMs;
    const seen = await look(transport, isLast ? contacts : told.members, lookMs);
    // Who answers may lag.
    if (seen !== undefined && seen.configuration >= now.configuration) now = seen;
    const isTaken = now.configuration > configuration;
    if (isTaken && !isFollowed(now, change))
      return now.configuration === configuration + 1
        ? E.left('another change was made first: look at the members, and order it again')
        : E.right({ told: now, late: true, rest: overtaken });
    if (isTaken && (add === null || now.members.includes(add.address))) return E.right({ told: now, late: false });
    if (isLast) return E.right({ told: now, late: true, ...(!isTaken && { rest: notTaken }) });
    await sleep(pollMs);
  }
};

const order: MemberOffice['order'] = async (config, told, change, timeoutMs) => {
  const transport = await openAdministrator(config);
  if (E.isLeft(transport)) return transport;
  try {
    return await watched(transport.right, config, told, change, timeoutMs);
  } finally {
    await transport.right.close();
  }
};

/** How the members of a cluster of IronRSM change. */
export const ironrsmOffice: MemberOffice = { ask, order };
