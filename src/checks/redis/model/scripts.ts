/** The Lua scripts that simulated clients send, each with its meaning. The model has no interpreter. */
import { createHash } from 'node:crypto';
import type { Words } from '../wire.js';
import { type Expected, integerOf, like, refuse, replyOf } from './expected.js';
import { keyModels, keyReads } from './keys.js';
import { type Commands, type Context, copyOf, hasArity, type Modeled } from './state.js';

/** The name of a script for EVALSHA. */
export const shaOf = (text: string): string => createHash('sha1').update(text, 'latin1').digest('hex');

interface Run {
  readonly c: Context;
  readonly keys: Words;
  readonly args: string[];
  readonly isReadOnly: boolean;
  readonly sha: string;
}

const pcall = ({ c, isReadOnly }: Run, words: Words): Expected => {
  const name = words[0]?.toLowerCase() ?? '';
  const command = keyModels[name];
  if (name === 'multi') return '-ERR This Redis command is not allowed from script';
  if (command === undefined) return '-ERR Unknown Redis command called from script';
  if (!hasArity(command, words)) return '-ERR Wrong number of args calling Redis command from script';
  if (isReadOnly && !(name in keyReads)) return '-ERR Write commands are not allowed from read-only scripts.';
  const reply = replyOf(() => command[1](c, ...words.slice(1)));
  // Lua's numbers are doubles.
  return typeof reply === 'string' && /^:-?\d{16}/.test(reply) ? like(/^:-?\d{16,19}$/) : reply;
};

const call = (run: Run, words: Words): Expected => {
  const reply = pcall(run, words);
  if (typeof reply !== 'string' || !reply.startsWith('-')) return reply;
  const space = reply.indexOf(' ');
  return refuse(`${reply.slice(space + 1)} script: ${run.sha}, on @user_script:2.`, reply.slice(1, space));
};

/** ARGV holds commands, each after its number of words. */
const each = (how: 'call' | 'pcall'): readonly [string, (run: Run) => Expected] => [
  `local r, i = {}, 1 while ARGV[i] do local j = i + ARGV[i] r[#r + 1] = redis.${how}(unpack(ARGV, i + 1, j)) i = j + 1 end return r`,
  (run) => {
    const replies: Expected[] = ['*'];
    while (run.args.length > 0) replies.push({ call, pcall }[how](run, run.args.splice(0, Number(run.args.shift()))));
    return replies;
  },
];

const invalidCode = 'return (';

const meanings = new Map<string, (run: Run) => Expected>([
  each('call'),
  each('pcall'),
  [
    "if redis.call('get', KEYS[1]) then return redis.call('del', KEYS[1]) end return redis.call('set', KEYS[1], 1.5)",
    (run) => call(run, run.c.has(run.keys[0] ?? '') ? ['del', ...run.keys] : ['set', ...run.keys, '1.5']),
  ],
  [
    "redis.call('incrby', KEYS[1], 100000000) return redis.error_reply('MINE kept\\r\\nit')",
    (run) => call(run, ['incrby', ...run.keys, '100000000']) && '-MINE kept  it',
  ],
  [
    "return {3.9, -3.9, true, false, {KEYS[1], {}}, redis.status_reply('a\\r\\nb'), #ARGV, nil, 1}",
    ({ c, keys }) => ['*', ':3', ':-3', ':1', c.bulk(undefined), ['*', c.bulk(keys[0]), ['*']], '+a  b', ':0'],
  ],
  [
    "return {cjson.encode(cjson.decode('[1.5,\"a\",null]')), cmsgpack.unpack(cmsgpack.pack(KEYS)), bit.tohex(-2), redis.sha1hex('')}",
    ({ c, keys }) => ['*', '$[1.5,"a",null]', ['*', c.bulk(keys[0])], '$fffffffe', `$${shaOf('')}`],
  ],
]);

/** The scripts' source code. The first two scripts take commands as arguments, and the others take one key. */
export const scriptCodes: readonly string[] = [...meanings.keys(), invalidCode];

/** A script's first line is empty or a shebang. Its last line is a comment that sets it apart from other clients'. */
export const scriptText = (shebang: string, code: string, owner: string): string => `${shebang}\n${code}\n--${owner}`;

const load = ({ session }: Context, text: string): void => {
  if (text.split('\n')[1] === invalidCode)
    refuse("Error compiling script (new function): user_script:3: unexpected symbol near '<eof>'");
  if (!session.loaded.includes(text)) session.loaded = [...session.loaded, text];
};

/** The gateway may have cached the script of an EVAL that it did not execute. */
const cached = ({ session, choose }: Context, sha: string): string | undefined => {
  const text = session.sent.find((one) => shaOf(one) === sha.toLowerCase());
  return text !== undefined && (session.loaded.includes(text) || choose()) ? text : undefined;
};

const evaluate = (isBySha: boolean, isReadOnlyCall: boolean): Modeled => [
  -3,
  (c, script, count, ...args) => {
    if (integerOf(count) > args.length) refuse("Number of keys can't be greater than number of args");
    if (integerOf(count) < 0) refuse("Number of keys can't be negative");
    const text = isBySha ? (cached(c, script) ?? refuse('No matching script. Please use EVAL.', 'NOSCRIPT')) : script;
    load(c, text);
    const [shebang = '', code = ''] = text.split('\n');
    if (isReadOnlyCall && shebang === '#!lua') refuse('Can not execute a script with write flag using *_ro command.');
    const isReadOnly = isReadOnlyCall || shebang.endsWith('no-writes');
    const before = copyOf(c.state);
    try {
      const run = { c, keys: args.splice(0, Number(count)), args, isReadOnly, sha: shaOf(text) };
      return meanings.get(code)?.(run) ?? 'an unknown script';
    } catch (error) {
      // Unlike Redis, the gateway discards the writes of a script that raises an error.
      c.state = before;
      throw error;
    }
  },
];

const script: Modeled[1] = (c, subcommand, ...args) => {
  if (subcommand === 'exists') return ['*', ...args.map((sha) => (cached(c, sha) === undefined ? ':0' : ':1'))];
  if (subcommand === 'kill') refuse('No scripts in execution right now.', 'NOTBUSY');
  if (subcommand === 'help') return like(/^\*,\+SCRIPT .*\+LOAD/);
  if (subcommand === 'flush') Object.assign(c.session, { loaded: [], sent: [] });
  if (subcommand !== 'load') return '+OK';
  load(c, args[0] ?? '');
  return `$${shaOf(args[0] ?? '')}`;
};

/** EVAL, its variants, and SCRIPT. */
export const scriptModels: Commands = {
  eval: evaluate(false, false),
  eval_ro: evaluate(false, true),
  evalsha: evaluate(true, false),
  evalsha_ro: evaluate(true, true),
  script: [-2, script],
};
