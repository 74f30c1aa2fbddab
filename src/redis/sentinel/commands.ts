/** SENTINEL, and the subscriptions to its events. */
import type { GatewayAddress } from '../../network/ports/address.js';
import { type Args, lower, textOf } from '../arguments.js';
import { type ConnectionCommand, type ConnectionState, masterNamesOf, unknownSubcommand } from '../connection-state.js';
import { array, bulk, errorReply, integer, type Reply, record } from '../resp-reply.js';
import type { SubscriptionKind } from './session.js';

const described = ({ host, port }: GatewayAddress, name: string): Reply =>
  record({
    name: bulk(name),
    ip: bulk(host),
    port: bulk(String(port)),
    flags: bulk('master'),
    'num-slaves': bulk('0'),
    'num-other-sentinels': bulk('0'),
    quorum: bulk('1'),
  });

const noMaster: Reply = { tag: 'array', items: null };
const noSuchName = errorReply('ERR No such master with that name');
const masterDown = errorReply('MASTERDOWN this gateway cannot serve now; ask another sentinel');

/** A gateway that cannot serve names no master, so the client asks the next one. */
const sentinel = (args: Args, connection: ConnectionState): Reply | Promise<Reply> => {
  const names = masterNamesOf(connection.figures);
  const name = textOf(args[1]);
  const isOurs = names.includes(name);
  const session = connection.sentinel();
  switch (lower(args[0])) {
    case 'get-master-addr-by-name':
      if (!isOurs) return noMaster;
      return session.ask((master) => (master ? array([bulk(master.host), bulk(String(master.port))]) : noMaster));
    case 'masters':
      return session.ask((master) => array(master ? names.map((each) => described(master, each)) : []));
    case 'master':
      return isOurs ? session.ask((master) => (master ? described(master, name) : masterDown)) : noSuchName;
    case 'sentinels':
    case 'replicas':
    case 'slaves':
      return isOurs ? array([]) : noSuchName;
    default:
      return unknownSubcommand('SENTINEL', args[0]);
  }
};

const subscriptionsMax = 64;
const channelBytesMax = 64;

/** Sentinel's channels begin with a sign. node-redis omits it once, and Lettuce subscribes to every channel. */
const eventNames: Readonly<Record<SubscriptionKind, RegExp>> = {
  channels: /^[+-][a-z-]+$/,
  patterns: /^(?:(?:[+-]|\[[+-]{2}\])[a-z*-]+|switch-master|\*)$/,
};

/** Accepting another channel would leave an application waiting for messages that never come. */
const notAnEvent = errorReply(
  "ERR this gateway has no pub/sub; only Sentinel's channels, such as +switch-master, can be subscribed to",
);

const tooMany = errorReply(`ERR a connection can have at most ${subscriptionsMax} subscriptions`);

const confirmation = (command: string, name: Uint8Array | null, count: number): Reply => ({
  tag: 'array',
  items: [bulk(command), bulk(name), integer(count)],
  isPush: true,
});

const subscribing = (command: string, kind: SubscriptionKind): ConnectionCommand => ({
  arity: -2,
  alone: true,
  run: (args, connection) => {
    if (args.some((arg) => arg.length > channelBytesMax || !eventNames[kind].test(textOf(arg)))) return notAnEvent;
    const session = connection.sentinel();
    if (session.count + args.filter((arg) => !session[kind].has(textOf(arg))).length > subscriptionsMax) return tooMany;
    const items = args.map((arg) => {
      session.subscribe(kind, textOf(arg));
      return confirmation(command, arg, session.count);
    });
    return { tag: 'array', items, isInline: true };
  },
});

const unsubscribing = (command: string, kind: SubscriptionKind): ConnectionCommand => ({
  arity: -1,
  alone: true,
  run: (args, connection) => {
    const session = connection.sentinel();
    const names = args.length > 0 ? args : Array.from(session[kind], (name) => Buffer.from(name));
    if (names.length === 0) return confirmation(command, null, session.count);
    const items = names.map((name) => {
      session.unsubscribe(kind, textOf(name));
      return confirmation(command, name, session.count);
    });
    return { tag: 'array', items, isInline: true };
  },
});

/** By name, in lower case. */
export const sentinelCommands: Readonly<Record<string, ConnectionCommand>> = {
  sentinel: { arity: -2, run: sentinel },
  subscribe: subscribing('subscribe', 'channels'),
  psubscribe: subscribing('psubscribe', 'patterns'),
  unsubscribe: unsubscribing('unsubscribe', 'channels'),
  punsubscribe: unsubscribing('punsubscribe', 'patterns'),
};

/** In RESP2, a subscriber could not tell most replies from messages. Returns the error for such a command. */
export const refusalToSubscriber = (name: string): Reply | undefined =>
  name.endsWith('subscribe') || ['ping', 'quit', 'reset'].includes(name)
    ? undefined
    : errorReply(
        `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
      );
