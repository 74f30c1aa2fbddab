/** The commands about the connection and the server. */
import { type Expected, integerOf, like, refuse } from './expected.js';
import { afterReset, type Commands, type Context, type Modeled } from './state.js';

/** The users of a gateway that has any, with their passwords. */
export const passwords: Readonly<Record<string, string>> = { default: 'open', admin: 'sesame' };

const logIn = (c: Context, user: string, password: string): Expected => {
  if (c.setting.hasUsers ? passwords[user] !== password : user !== 'default')
    refuse('invalid username-password pair or user is disabled.', 'WRONGPASS');
  c.session.user = user;
  return '+OK';
};

const auth: Modeled[1] = (c, first, ...more) => {
  if (more.length > 1) refuse();
  if (more[0] !== undefined) return logIn(c, first, more[0]);
  return c.setting.hasUsers ? logIn(c, 'default', first) : like(/^-ERR AUTH <password> called without any password/);
};

const setName = (c: Context, name: string): Expected => {
  if (!/^[!-~]*$/.test(name)) refuse('Client names cannot contain spaces, newlines or special characters.');
  c.session.name = name;
  return '+OK';
};

const map = (c: Context, ...items: Expected[]): Expected => [c.session.version === 3 ? '%' : '*', ...items];
const push = (c: Context, ...items: Expected[]): Expected => [c.session.version === 3 ? '>' : '*', ...items];
const verbatim = (c: Context, text: string): Expected => (c.session.version === 3 ? '=txt:' : '$') + text;

const hello: Modeled[1] = (c, ...args) => {
  const version = integerOf(
    args.shift() ?? `${c.session.version}`,
    'Protocol version is not an integer or out of range',
  );
  if (version !== 2n && version !== 3n) refuse('unsupported protocol version', 'NOPROTO');
  for (let option = args.shift(); option !== undefined; option = args.shift()) {
    const next = (): string => args.shift() ?? refuse(`Syntax error in HELLO option '${option}'`);
    if (option === 'auth') logIn(c, next(), next());
    else setName(c, next());
  }
  if (c.setting.hasUsers && c.session.user === '') return like(/^-NOAUTH HELLO must be called/);
  c.session.version = version === 2n ? 2 : 3;
  const identity = ['$server', '$redis', '$version', '$7.4.0', '$proto', `:${version}`, '$id', like(/^:\d+$/)];
  return map(c, ...identity, '$mode', '$standalone', '$role', '$master', '$modules', ['*']);
};

const select: Modeled[1] = (c, index) => {
  c.session.isInOtherDatabase = integerOf(index) !== 0n;
  return c.session.isInOtherDatabase ? '-ERR DB index is out of range' : '+OK';
};

const reset: Modeled[1] = (c) => {
  Object.assign(c.session, afterReset);
  return '+RESET';
};

const noCluster = '-ERR This instance has cluster support disabled';
const master = /\$name,\$ironkeel,\$ip,\$10.9.9.9,\$port,\$6379,\$flags,\$master,/;

/**
 * Fixed command lines that the simulated clients send verbatim, and their expected replies. Replies that depend on the
 * process, such as some INFO sections, are matched by a pattern.
 */
export const fixedLines: Readonly<Record<string, Expected | ((c: Context) => Expected)>> = {
  ping: '+PONG',
  'ping a': '$a',
  'ping a b': "-ERR wrong number of arguments for 'ping' command",
  'client setname a': (c) => setName(c, 'a'),
  'client setname ': (c) => setName(c, ''),
  'client setname a\nb': (c) => setName(c, 'a\nb'),
  'client getname': (c) => c.bulk(c.session.name || undefined),
  'client id': like(/^:\d+$/),
  'client info': ({ session }) => like(new RegExp(`id=\\d+ name=${session.name} db=0 resp=${session.version}\n$`)),
  'client setinfo lib-name a': '+OK',
  'client setinfo color a': "-ERR Unrecognized option 'color'",
  'client no-evict off': '+OK',
  'client no-touch maybe': '-ERR syntax error',
  'client tracking off noloop': '+OK',
  'client reply skip': '-ERR CLIENT REPLY SKIP is not supported by this gateway',
  'client help': like(/^\*,\+CLIENT .*\+SETNAME/),
  'config get maxmemory* none': (c) => map(c, '$maxmemory', '$0', '$maxmemory-policy', '$noeviction'),
  'config get SAVE s?ve': (c) => map(c, '$SAVE', '$'),
  'config help': like(/^\*,\+CONFIG .*\+GET/),
  'command count': like(/^:\d\d$/),
  'command docs': (c) => map(c),
  'command info mset': like(/^\*,\*,\$mset,:-3,[*~],\+write,\+denyoom,:1,:-1,:2,[*~],\+@write,\+@string,\+@slow,/),
  'command getkeys mset a 1 b 2': ['*', '$a', '$b'],
  'command getkeys eval s 1 a b': ['*', '$a'],
  'command getkeys echo a': '-ERR The command has no key arguments',
  'command list filterby pattern strl*': ['*', '$strlen'],
  'command list filterby module a': ['*'],
  'command help': like(/^\*,\+COMMAND .*\+COUNT/),
  'info replication': (c) => verbatim(c, '# Replication\r\nrole:master\r\nconnected_slaves:0\r\n'),
  'info clients persistence stats keyspace': like(/connected_clients:\d.*loading:[01].*total_commands_processed:/s),
  role: ['*', '$master', ':0', ['*']],
  'cluster info': noCluster,
  readonly: noCluster,
  readwrite: noCluster,
  'sentinel get-master-addr-by-name ironkeel': ['*', '$10.9.9.9', '$6379'],
  'sentinel get-master-addr-by-name other': (c) => c.nullArray,
  'sentinel masters': like(master),
  'sentinel master ironkeel': like(master),
  'sentinel replicas other': '-ERR No such master with that name',
  'subscribe news': like(/^-ERR this gateway has no pub\/sub/),
  'psubscribe news*': like(/^-ERR this gateway has no pub\/sub/),
  'unsubscribe +sdown': (c) => push(c, '$unsubscribe', '$+sdown', ':0'),
  punsubscribe: (c) => push(c, '$punsubscribe', c.bulk(undefined), ':0'),
  'wait 1 0': ':0',
  'wait 1 -1': '-ERR timeout is negative',
  time: ({ nowMs }) => ['*', `$${Math.floor(nowMs / 1000)}`, `$${(nowMs % 1000) * 1000}`],
};

/** The connection commands whose arguments are generated at random, unlike those in `fixedLines`. */
export const connectionModels: Commands = {
  echo: [2, (c, text) => c.bulk(text)],
  auth: [-2, auth],
  hello: [-1, hello],
  select: [2, select],
  reset: [1, reset],
  quit: [-1, () => '+OK'],
};
