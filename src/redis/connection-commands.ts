/** The Redis commands about the connection, as far as client libraries need them to connect. */
import { sendSignal } from '../platform/signals.js';
import { type Args, databaseError, int64Of, lower, quoted, syntaxError, textOf, wrongNumber } from './arguments.js';
import {
  type ConnectionCommand,
  type ConnectionState,
  helpOf,
  isSubscriber,
  onceReady,
  selectsOtherDatabase,
} from './connection-state.js';
import { redisVersion } from './info.js';
import { array, bulk, errorReply, integer, nil, ok, type Reply, verbatim } from './resp-reply.js';
import { loginOf } from './users.js';

const isName = (text: string): boolean => !/[^\x21-\x7e]/.test(text);

const badName = (what: string): Reply =>
  errorReply(`ERR ${what} cannot contain spaces, newlines or special characters.`);

const wrongPass = errorReply('WRONGPASS invalid username-password pair or user is disabled.');

/** Authenticates the client, or returns the error. Without users, `default` needs no password, as in Redis. */
const logIn = (connection: ConnectionState, name: string, password: Uint8Array): Reply | undefined => {
  const { users } = connection;
  const login = users && loginOf(users, name, password);
  const isRight = users === undefined ? name === 'default' : login !== undefined;
  if (!isRight) {
    sendSignal({ tag: 'loginRefused', credential: 'password' });
    return wrongPass;
  }
  connection.user = name;
  connection.login = login;
  return undefined;
};

const auth = (args: Args, connection: ConnectionState): Reply => {
  if (args.length > 2) return syntaxError;
  if (connection.users === undefined && args.length === 1) {
    return errorReply(
      'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?',
    );
  }
  const [name, password] = args.length === 1 ? ['default', args[0]] : [textOf(args[0]), args[1]];
  return logIn(connection, name, password as Uint8Array) ?? ok;
};

const setName = (connection: ConnectionState, arg: Uint8Array | undefined): Reply | undefined => {
  const name = textOf(arg);
  if (!isName(name)) return badName('Client names');
  connection.name = name;
  return undefined;
};

/** As in Redis 7.0, each option takes effect as it is read, even if a later one fails. */
const applyHelloOptions = (options: Args, connection: ConnectionState): Reply | undefined => {
  for (let i = 0; i < options.length; i++) {
    const option = lower(options[i]);
    let error: Reply | undefined;
    if (option === 'auth' && i + 2 < options.length) {
      error = logIn(connection, textOf(options[i + 1]), options[i + 2] as Uint8Array);
      i += 2;
    } else if (option === 'setname' && i + 1 < options.length) error = setName(connection, options[++i]);
    else error = errorReply(`ERR Syntax error in HELLO option '${quoted(options[i])}'`);
    if (error !== undefined) return error;
  }
  return undefined;
};

const helloWithoutAuth = errorReply(
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time',
);

const hello = (args: Args, connection: ConnectionState): Reply => {
  const version = args.length === 0 ? BigInt(connection.version) : int64Of(args[0]);
  if (version === undefined) return errorReply('ERR Protocol version is not an integer or out of range');
  if (version !== 2n && version !== 3n) return errorReply('NOPROTO unsupported protocol version');
  const error = applyHelloOptions(args.slice(1), connection);
  if (error !== undefined) return error;
  if (connection.user === undefined) return helloWithoutAuth;
  connection.version = version === 3n ? 3 : 2;
  return {
    tag: 'map',
    pairs: [
      [bulk('server'), bulk('redis')],
      [bulk('version'), bulk(redisVersion)],
      [bulk('proto'), integer(connection.version)],
      [bulk('id'), integer(connection.id)],
      [bulk('mode'), bulk('standalone')],
      [bulk('role'), bulk(connection.figures.isCutOff ? 'replica' : 'master')],
      [bulk('modules'), array([])],
    ],
  };
};

const setInfo = (args: Args): Reply => {
  const what = lower(args[1]);
  if (what !== 'lib-name' && what !== 'lib-ver') return errorReply(`ERR Unrecognized option '${quoted(args[1])}'`);
  return isName(textOf(args[2])) ? ok : badName(what);
};

/** A switch for a feature that the gateway lacks: it accepts the settings that describe what it does anyway. */
const setSwitch = ([name, value]: Args, accepted: readonly string[], unsupported: readonly string[]): Reply => {
  if (accepted.includes(lower(value))) return ok;
  if (!unsupported.includes(lower(value))) return syntaxError;
  return errorReply(`ERR CLIENT ${`${lower(name)} ${lower(value)}`.toUpperCase()} is not supported by this gateway`);
};

const trackingFlags: readonly string[] = ['bcast', 'optin', 'optout', 'noloop'];

const clientSubcommands = new Map(
  Object.entries({
    setname: 3,
    getname: 2,
    id: 2,
    setinfo: 4,
    info: 2,
    'no-evict': 3,
    'no-touch': 3,
    tracking: -3,
    reply: 3,
    help: 2,
  }),
);

const client = (args: Args, connection: ConnectionState): Reply => {
  switch (lower(args[0])) {
    case 'setname':
      return setName(connection, args[1]) ?? ok;
    case 'getname':
      return connection.name === '' ? nil : bulk(connection.name);
    case 'id':
      return integer(connection.id);
    case 'setinfo':
      return setInfo(args);
    case 'info':
      return verbatim(`id=${connection.id} name=${connection.name} db=0 resp=${connection.version}\n`);
    case 'no-evict':
      return setSwitch(args, ['off'], ['on']);
    case 'no-touch':
      return setSwitch(args, ['on', 'off'], []);
    case 'tracking': {
      const isValid = lower(args[1]) === 'on' || args.slice(2).every((flag) => trackingFlags.includes(lower(flag)));
      return isValid ? setSwitch(args, ['off'], ['on']) : syntaxError;
    }
    case 'reply':
      return setSwitch(args, ['on'], ['off', 'skip']);
    default:
      return helpOf('CLIENT', clientSubcommands);
  }
};

const select = ([index]: Args, connection: ConnectionState): Reply => {
  connection.isElsewhere = selectsOtherDatabase(index) ?? connection.isElsewhere;
  return databaseError(index) ?? ok;
};

const ping = (args: Args): Reply => {
  if (args.length > 1) return wrongNumber('ping');
  return args[0] === undefined ? { tag: 'simple', text: 'PONG' } : bulk(args[0]);
};

const pingOnceReady = onceReady(ping);

/** A subscriber is a client of a Sentinel, which answers whether or not the store is ready. */
const pingCommand: ConnectionCommand['run'] = (args, connection) =>
  isSubscriber(connection) && args.length <= 1
    ? array([bulk('pong'), bulk(args[0] ?? '')])
    : pingOnceReady(args, connection);

const reset = (_args: Args, connection: ConnectionState): Reply => {
  connection.sentinelSession?.close();
  connection.transaction.end();
  connection.version = 2;
  connection.name = '';
  connection.isElsewhere = false;
  connection.user = connection.users === undefined ? 'default' : undefined;
  connection.login = undefined;
  return { tag: 'simple', text: 'RESET' };
};

const quit = (_args: Args, connection: ConnectionState): Reply => {
  connection.end();
  return ok;
};

/** By name, in lower case. */
export const connectionCommands: Readonly<Record<string, ConnectionCommand>> = {
  ping: { arity: -1, run: pingCommand },
  echo: { arity: 2, run: (args) => bulk(args[0] ?? null) },
  auth: { arity: -2, run: auth },
  select: { arity: 2, run: select },
  hello: { arity: -1, run: hello },
  client: { arity: -2, subcommands: clientSubcommands, run: client },
  reset: { arity: 1, run: reset },
  quit: { arity: -1, run: quit },
};
