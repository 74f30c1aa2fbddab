/** The Redis model's step: the checks before a command, and transactions. */
import type { Words } from '../wire.js';
import { connectionModels, fixedLines } from './connection.js';
import { type Expected, like, refuse, replyOf } from './expected.js';
import { keySpaceModels } from './key-space.js';
import { keyModels } from './keys.js';
import { scriptModels } from './scripts.js';
import { type Commands, type Context, hasArity, type Modeled, noTransaction } from './state.js';

/** A command's name in lower case. */
export const nameOf = (words: Words): string => words[0]?.toLowerCase() ?? '';

const change = (c: Context, fields: Partial<Context['session']>): Expected => {
  Object.assign(c.session, fields);
  return '+OK';
};

const exec: Modeled[1] = (c) => {
  const { queue, hasQueueError, hasWatchedChanged, watched } = c.session;
  if (queue === undefined) refuse('EXEC without MULTI');
  change(c, noTransaction);
  if (hasQueueError) refuse('Transaction discarded because of previous errors.', 'EXECABORT');
  // In a sharded store, the transaction may also abort because a watched key has moved to another host.
  if (hasWatchedChanged || (watched.length > 0 && c.setting.isSharded && c.choose())) return c.nullArray;
  return ['*', ...queue.map((words) => (nameOf(words) === 'unwatch' ? '+OK' : run(c, words)))];
};

const watch: Modeled[1] = (c, ...keys) =>
  c.session.queue
    ? refuse('WATCH inside MULTI is not allowed')
    : change(c, { watched: [...c.session.watched, ...keys] });

const inDatabase: Commands = {
  ...keyModels,
  ...keySpaceModels,
  ...scriptModels,
  watch: [-2, watch],
  unwatch: [1, (c) => change(c, noTransaction)],
};

const models: Commands = {
  ...inDatabase,
  ...connectionModels,
  multi: [1, (c) => (c.session.queue ? refuse('MULTI calls can not be nested') : change(c, { queue: [] }))],
  discard: [1, (c) => (c.session.queue ? change(c, noTransaction) : refuse('DISCARD without MULTI'))],
  exec: [1, exec],
};

const modelOf = (words: Words): Modeled => {
  const model = models[nameOf(words)];
  if (model !== undefined) return model;
  const fixed = fixedLines[words.join(' ')];
  if (fixed !== undefined) return [words.length, (c) => (typeof fixed === 'function' ? fixed(c) : fixed)];
  const [name, ...args] = words;
  if (name === 'client') refuse(`unknown subcommand '${args[0]}'. Try CLIENT HELP.`);
  return refuse(`unknown command '${name}', with args beginning with: ${args.map((arg) => `'${arg}' `).join('')}`);
};

const checkDatabase = ({ session }: Context): void => {
  if (session.isInOtherDatabase) refuse('DB index is out of range: only database 0 exists; run SELECT 0 to continue');
};

const run = (c: Context, words: Words): Expected =>
  replyOf(() => {
    if (nameOf(words) in inDatabase && c.session.queue === undefined) checkDatabase(c);
    return modelOf(words)[1](c, ...words.slice(1));
  });

/** The errors that also make an open transaction fail. Clients send oversized arguments only with a plain SET. */
const check = (c: Context, words: Words): undefined => {
  const [name, { session, setting }] = [nameOf(words), c];
  if (!hasArity(modelOf(words), words)) refuse(`wrong number of arguments for '${name}' command`);
  if (setting.hasUsers && session.user === '' && !['auth', 'hello', 'reset', 'quit'].includes(name))
    refuse('Authentication required.', 'NOAUTH');
  if (session.queue && (name in keySpaceModels || name === 'script' || name.endsWith('subscribe')))
    refuse(`${name.toUpperCase()} inside MULTI is not allowed`);
  if (name in keyModels) checkDatabase(c);
  const [, key = '', value = ''] = name === 'set' ? words : [];
  if (key.length > setting.keyBytesMax)
    refuse(`KEY_TOO_LONG: the key is longer than the limit of ${setting.keyBytesMax} bytes`);
  if (value.length > setting.valueBytesMax)
    refuse(`VALUE_TOO_LARGE: the value is longer than the limit of ${setting.valueBytesMax} bytes`);
};

const noteScript = ({ session }: Context, words: Words): void => {
  const text = { eval: words[1], eval_ro: words[1], script: words[2] }[nameOf(words)];
  if (text !== undefined && !session.sent.includes(text)) session.sent = [...session.sent, text];
};

/** The effect of a command that was not executed. */
export const skip = (c: Context, words: Words): void => {
  noteScript(c, words);
  if (nameOf(words) === 'exec') change(c, noTransaction);
  else if (c.session.queue) c.session.hasQueueError = true;
};

/** Executes or queues a command, and returns its reply. A command without words stands for malformed input. */
export const execute = (c: Context, words: Words): Expected => {
  if (words.length === 0) return like(/^-ERR Protocol error: /);
  const name = nameOf(words);
  const error = replyOf(() => check(c, words));
  if (error !== undefined) {
    skip(c, words);
    return name === 'exec' ? error.replace(/^-(ERR )?/, '-EXECABORT Transaction discarded because of: ') : error;
  }
  noteScript(c, words);
  const { queue } = c.session;
  if (queue === undefined || ['exec', 'discard', 'multi', 'watch', 'reset', 'quit'].includes(name))
    return run(c, words);
  c.session.queue = [...queue, words];
  return '+QUEUED';
};
