/** The commands on the whole key space. */
import { between, type Expected, integerOf, like, refuse, unordered } from './expected.js';
import type { Commands, Context, Modeled } from './state.js';

/**
 * The live keys that match `glob`. Only `*` and `?` need translating: the character classes and escapes that the
 * clients generate mean the same in a regular expression.
 */
const matching = (c: Context, glob: string): Expected => {
  const pattern = new RegExp(`^${glob.replace(/\\.|[*?]/g, (sign) => ({ '*': '.*', '?': '.' })[sign] ?? sign)}$`, 's');
  return unordered(c.liveKeys.filter((key) => pattern.test(key)));
};

/** The simulated client follows the cursor, and records all pages as one reply. */
const scan: Modeled[1] = (c, cursor, ...options) => {
  if (cursor !== '0') refuse('invalid cursor');
  const given: Record<string, string> = {};
  for (let word = options.shift(); word !== undefined; word = options.shift()) {
    const [name, value] = [word.toLowerCase(), options.shift() ?? refuse()];
    if (name === 'count' ? integerOf(value) < 1n : name !== 'match' && name !== 'type') refuse();
    given[name] = value;
  }
  return ['*', '$0', (given.type ?? 'string') === 'string' ? matching(c, given.match ?? '*') : ['*']];
};

const randomkey: Modeled[1] = (c) => {
  const keys = c.liveKeys;
  if (keys.length === 0) return c.bulk(undefined);
  return { is: `one of ${JSON.stringify(keys)}`, test: (found) => keys.some((key) => found === `$${key}`) };
};

/** Without snapshots, a sharded store does not count the keys that are moving. */
const dbsize: Modeled[1] = ({ setting, liveKeys, state }) =>
  setting.isSharded && setting.hasSnapshots !== true ? like(/^:\d+$/) : between(liveKeys.length, state.keys.size);

const flush = (name: string): Modeled => [
  -1,
  (c, ...options) => {
    if (c.setting.hasUsers && c.session.user !== 'admin')
      refuse(`this user has no permissions to run the '${name}' command; use 'admin'`, 'NOPERM');
    if (options.length > 1 || options.some((option) => !/^a?sync$/i.test(option))) refuse();
    for (const key of c.liveKeys) c.remove(key);
    c.state.keys.clear();
    return '+OK';
  },
];

/** The commands on the whole key space. None of them is allowed inside MULTI. */
export const keySpaceModels: Commands = {
  keys: [2, matching],
  scan: [-2, scan],
  randomkey: [1, randomkey],
  dbsize: [1, dbsize],
  flushall: flush('flushall'),
  flushdb: flush('flushdb'),
};
