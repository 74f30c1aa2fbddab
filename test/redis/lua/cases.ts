/** Scripts and command sequences whose replies must equal those of redis-server, byte for byte. */
import { createHash } from 'node:crypto';
import { command } from '../raw-client.js';

const lines = (text: string): readonly string[] => text.trim().split('\n');

/** One script per line. Each runs with the keys `a` and `b`, which start absent, and the arguments `one` and `2`. */
const scriptsByTopic: Readonly<Record<string, readonly string[]>> = {
  results: lines(String.raw`
return
return {KEYS, ARGV, #KEYS, type(ARGV[2])}
return {1, {err='x'}, {ok='y'}, true, false, 3.9, -3.9, '', {}, {{1}}, nil, 2}
return {2^53 + 2, 1e18, -2^63, 1000*86400*30, 10/2, tostring(10/2), tostring(1e15), 7 % -3}
return 'a\0b\255\r\n'
return string.rep('x', 10000)
return 1, 2
return type
return {err='-a'}
return {err=''}
return {err='a\nb\n'}
return {err='a\0b\200'}
return {ok='a\0b'}
return {ok='a\r\n:1'}
return {ok=1, err=2, 3}
return {{double=1.5}, {double=0.1}, {double=1/0}, {double=-1/0}, {double=3}, {double=1e300}}
return {big_number='12\n3'}
return {{map={a=1}}, {set={a=1}}, {map={}}, {map=1}}
return {{verbatim_string={format='markdown', string='hi'}}, {verbatim_string={format='m', string='hi'}}}
return {verbatim_string={string='hi'}}
return setmetatable({}, {__index=function() return 'x' end})
redis.setresp(3) return {true, false, redis.call('get', 'a')}
`),
  commands: lines(String.raw`
return {redis.call('set', KEYS[1], ARGV[1]), redis.call('GET', KEYS[1]), redis.call('get', KEYS[2])}
return {type(redis.call('get', 'a')), type(redis.call('incr', 'a')), redis.call('set', 'a', 1).ok}
redis.call('mset', 'a', 1, 'b', '\0\255') return redis.call('mget', 'a', 'b', 'c')
redis.call('set', 'a', 0.1) redis.call('set', 'b', 1700000000123) return redis.call('mget', 'a', 'b')
for i = 1, 1000 do redis.call('incrby', 'a', i) end return redis.call('get', 'a')
redis.call('set', 'a', 1, 'ex', 1000) redis.call('incr', 'a') return redis.call('ttl', 'a')
redis.call('set', 'a', 1, 'ex', 1000) redis.call('set', 'a', 2) return redis.call('ttl', 'a')
redis.call('set', 'a', 1) return {redis.call('expire', 'a', -1), redis.call('exists', 'a')}
redis.call('set', 'a', 1, 'ex', 1000) redis.call('rename', 'a', 'b') return {redis.call('ttl', 'b'), redis.call('ttl', 'a')}
redis.call('set', 'a', 1) return {redis.call('copy', 'a', 'b'), redis.call('renamenx', 'a', 'b'), redis.call('msetnx', 'b', 2)}
return {redis.call('incrbyfloat', 'a', 1.5), redis.call('append', 'a', 'x'), redis.call('setrange', 'a', 6, 'y')}
return {redis.call('type', 'a'), redis.call('ping'), redis.call('ping', 'x'), redis.call('echo', 'y'), #redis.call('time')}
return redis.call('select', 0)
redis.call('set', 'a', 'c') redis.call('set', redis.call('get', 'a'), 'undeclared') return redis.call('getdel', 'c')
redis.call('set', 'a', 'word') return redis.pcall('incr', 'a')
redis.call('set', 'a', 1) return redis.error_reply('MINE written all the same')
return redis.pcall('set', 'a', 1, 'ex', 0).err
`),
  errors: lines(String.raw`
return (
return x
x = 1
string.x = 1
return _G[{}]
return {os}
error('a')
error()
error(true)
error(5)
error('a\nb', 0)
error({err='X y'})
error(redis.error_reply('a b'))
assert(false, 'no')
return nil .. 'a'
return #nil
return ('x'):rep()
return pairs(nil)
return redis.call()
return redis.pcall()
return redis.call('nope')
return redis.call('get')
return redis.call('get', {})
return redis.call('get', nil)
return redis.call('incrby', 'a', 'x')
return redis.call('rename', 'a', 'b')
return redis.call('multi')
return redis.call('auth', 'x')
return redis.call('eval', 'return 1', 0)
return redis.call('script', 'flush')
return redis.call('client', 'id')
return {pcall(redis.call, 'nope')}
return {pcall(error, {err='x'})}
return {pcall(function(...) return ... end, 1, 2)}
return select(2, xpcall(function() redis.call('nope') end, function(e) return e.err end))
local function f() return 1 + f() end return f()
return coroutine.yield(1)
return coroutine.wrap(function() redis.call('nope') end)()
`),
  helpers: lines(String.raw`
return {redis.error_reply('a'), redis.error_reply('-a b'), redis.error_reply(''), redis.error_reply('a b\r\nc\n')}
return {redis.error_reply(1), redis.error_reply(), redis.status_reply(1), redis.status_reply('a\nb')}
return {redis.sha1hex(''), redis.sha1hex('a\0\255'), redis.sha1hex(12), redis.sha1hex({})}
redis.sha1hex()
redis.setresp(4)
redis.setresp()
return redis.log(redis.LOG_DEBUG, 'a', 'b')
redis.log('a', 'b')
redis.set_repl(9)
redis.set_repl(redis.REPL_ALL) return {redis.replicate_commands(), redis.breakpoint(), redis.debug()}
return {redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING, redis.REPL_NONE, redis.REPL_AOF, redis.REPL_REPLICA}
return redis.acl_check_cmd('get', 'a')
return redis.acl_check_cmd('nope')
`),
  libraries: lines(String.raw`
return {_VERSION, table.concat({unpack({3, 1, 2})}, ','), ('%s'):format('a'):upper(), math.floor(2^40 + 0.5)}
return {string.gsub('a b', '%w', function(c) return redis.call('append', 'a', c) end)}
local next = coroutine.wrap(function() while true do coroutine.yield(redis.call('incr', 'a')) end end) return {next(), next()}
return string.format('%d %s %5.1f %% %i %q', 1700000000123, 'a', 2.25, -1700000000123.9, 'b\n')
return string.format('%x|%X|%#x|%o|%#o|%u|%5x', 2^40, 2^40 + 255, 2^33, 2^33, 2^33, 2^63, -1)
return string.format('%20d|%-20d|%020d|%+d|% d|%.15d|%020.15d|%05d|%d', 2^40, 2^40, -2^40, 2^40, 2^40, 2^33, 2^33, -3, '4294967296')
return string.format('%d', 'x')
return string.format('%d %d', 2^40)
return {tonumber('ffffffffff', 16), tonumber(' 0xffffffffff ', 16), tonumber('zzzzzzzz', 36), tonumber('12'), tonumber('0x10'), tonumber('9', 8)}
return tonumber()
math.randomseed(5) return {math.random(1000), math.random(5, 1000), tostring(math.random())}
math.randomseed(1700000000123456) return math.random(1000000)
return math.random(0)
return math.random(2, 1)
return math.random(1, 2, 3)
return loadstring('return ...')(7)
return {select(2, loadstring('return (')), (select(2, loadstring('(', '=mine')))}
return {select(2, loadstring(string.dump(function() end)))}
local parts = {'return ', '4', '2'} return load(function() return table.remove(parts, 1) end)()
return load('x')
return {bit.tobit(2^32 + 1.5), bit.tobit(2.5), bit.bnot(0), bit.band(255, 15, 6), bit.bor(1, 2^31), bit.bxor(5, 1), bit.bswap(0x12345678)}
return {bit.lshift(1, 33), bit.rshift(-1, 1), bit.rshift(-1, 0), bit.arshift(-8, 1), bit.rol(0x80000001, 1), bit.ror(1, 1), bit.rol(5, 0)}
return {bit.tohex(255), bit.tohex(255, -4), bit.tohex(-1, 20), bit.tohex(1, 0)}
return bit.band()
`),
  'large numbers': lines(`
local t = {} for e = 30, 90, 3 do t[#t + 1] = {bit.tobit(1.37 * 2^e), bit.bxor(-1.91 * 2^e, 5), bit.tohex(2^e - 1)} end return t
return {bit.band(123456789 * 2654435761, 0xffffffff), bit.tobit(1/0), bit.lshift(1, 2^53 + 6)}
return {cjson.encode({[1700000000123]=1}), cjson.encode({[2^31]=1}), cjson.encode({1, 2, [2^40]=3})}
return cjson.encode({[2^31 - 1]=1})
return cjson.encode({2^53, -2^63, 1e14, 99999999999999, 1e308, cjson.decode('[9007199254740993, 123456789012345678901234567890]')})
`),
  cmsgpack: lines(String.raw`
local t = {} for e = 0, 65 do t[e + 1] = cmsgpack.pack(2^e - 1, 2^e, -2^e, -2^e - 1) end return t
local t = {} for e = 0, 65 do t[e + 1] = cjson.encode({cmsgpack.unpack(cmsgpack.pack(2^e - 1, 2^e, -2^e, -2^e - 1))}) end return t
return cmsgpack.pack(0.5, 0.1, 1/0, nil, true, false, type, cjson.null, {}, {1, {a='\0\255'}}, {1, nil, 3}, {[1.5]=1})
local t = {} for i, n in ipairs({31, 32, 255, 256, 65535, 65536}) do local s = cmsgpack.pack(('x'):rep(n)) t[i] = {s:sub(1, 6), #cmsgpack.unpack(s)} end return t
local a, m = {}, {} for i = 1, 16 do a[i] = i m['k' .. i] = i end local s = cmsgpack.pack(a, m) a, m = cmsgpack.unpack(s) return {s:sub(1, 22), a, m.k16}
local t = {} t[1] = t return cmsgpack.pack(t)
local s = cmsgpack.pack(1, 'a', {2}) return {{cmsgpack.unpack_one(s)}, {cmsgpack.unpack_one(s, 3)}, {cmsgpack.unpack_limit(s, 2)}, {cmsgpack.unpack_limit(s, 9, 1)}, {cmsgpack.unpack('')}}
return tostring(cmsgpack.unpack('\207\255\255\255\255\255\255\255\255'))
return cmsgpack.pack()
return cmsgpack.unpack('\221\255\255\255\255\1')
return cmsgpack.unpack('\196\1a')
return cmsgpack.unpack('\129\192\1')
return cmsgpack.unpack_one('a', 2)
return cmsgpack.unpack_one('a', -1)
`),
  'read-only tables': lines(`
redis.call = 1
string.len = nil
cmsgpack.pack = 1
tostring = 1
KEYS = {}
KEYS[1] = 'b' table.insert(ARGV, 'c') return {KEYS, ARGV}
rawset(math, 'pi', 3)
rawset(_G, 'x', 3)
setmetatable(_G, nil)
table.insert(cjson, 1)
getmetatable('').__index.len = 1
local _, t = pairs(bit) t.band = 1
local n = 0 for _ in pairs(bit) do n = n + 1 end return {n, type(next(bit)), type(rawget(_G, 'redis')), type(getmetatable(bit))}
return pairs(1)
`),
  cjson: lines(String.raw`
return cjson.encode({1, 2, nil, 4, {}, 'a/\127\1\200"\\\n', 1e15, 0.1, 1/3, -0.5, {[1.5]=1}, cjson.null, true, {a={false}}})
return cjson.encode({a=1, b=2, c=3, [1]=4})
return {cjson.encode(nil), cjson.encode('x'), cjson.encode({[10]=1}), cjson.encode(1700000000123)}
return cjson.encode({[20]=1})
return cjson.encode({[true]=1})
return cjson.encode(type)
return cjson.encode(1/0)
return cjson.encode()
local t = {} t[1] = t return cjson.encode(t)
return cjson.encode(cjson.decode(' {"a": [1, 2.5e3, null, true, {"b": "\\u00e9\\ud83d\\ude00\\u0000\\/\\t\255"}], "c": []} '))
return {cjson.decode('null') == cjson.null, type(cjson.null), cjson.decode(5), cjson.decode('"x"'), cjson.decode('false')}
return cjson.encode(cjson.decode('[0x10, +1, 01, 1., 1e2, -0.5]'))
return {tostring(cjson.decode('-Infinity')), cjson.decode('nan') ~= cjson.decode('nan')}
return #cjson.decode(string.rep('[', 1000) .. string.rep(']', 1000))
return cjson.decode(string.rep('[', 2000))
return cjson.decode()
return cjson.decode(false)
return cjson.decode('')
return cjson.decode('{"a" 1}')
return cjson.decode('{"a":1,}')
return cjson.decode('{"a":1 2}')
return cjson.decode('[1 2]')
return cjson.decode('[1,]')
return cjson.decode('1 2')
return cjson.decode('"a')
return cjson.decode('"\\x"')
return cjson.decode('"\\ud800"')
return cjson.decode('tru')
return cjson.decode('[-]')
return cjson.decode('\0a')
`),
};

/** What is sent for a script: it runs between a reset of its keys and a look at them. */
const exchangeOf = (script: string): string =>
  command('DEL', 'a', 'b', 'c') + command('EVAL', script, '2', 'a', 'b', 'one', '2') + command('MGET', 'a', 'b', 'c');

const shaOf = (script: string): string => createHash('sha1').update(script, 'latin1').digest('hex');

const [one, increment, broken] = ['return 1', "return redis.call('incr', KEYS[1])", 'return ('];
const unknown = 'f'.repeat(40);

const sequences: Readonly<Record<string, readonly (readonly string[])[]>> = {
  'the number of keys': [
    ...['-1', 'a', '1', '01', '', '9223372036854775807', '9223372036854775808'].map((n) => ['EVAL', one, n]),
    ['EVAL', one],
    ['EVAL', broken, 'a'],
    ['EVALSHA', 'abc', 'a'],
    ['EVALSHA', unknown, 'a'],
    ['COMMAND', 'GETKEYS', 'EVAL_RO', one, '1', 'a', 'b'],
  ],
  'the script cache': [
    ['SCRIPT', 'FLUSH'],
    ['EVALSHA', shaOf(one), '0'],
    ['EVAL', one, '0'],
    ['EVALSHA', shaOf(one).toUpperCase(), '0'],
    ['SCRIPT', 'LOAD', increment],
    ['SCRIPT', 'LOAD', broken],
    ['SCRIPT', 'LOAD', ''],
    ['EVAL', broken, '0'],
    ['SCRIPT', 'EXISTS', shaOf(one), shaOf(increment), shaOf(broken), unknown, 'x'],
    ['SCRIPT', 'FLUSH', 'ASYNC'],
    ['SCRIPT', 'EXISTS', shaOf(one)],
  ],
  'misuse of SCRIPT': [
    [],
    ['LOAD'],
    ['LOAD', 'a', 'b'],
    ['EXISTS'],
    ['FLUSH', 'a'],
    ['KILL'],
    ['KILL', 'a'],
    ['foo'],
  ].map((args) => ['SCRIPT', ...args]),
  'read-only scripts': [
    ['SET', 'a', '1'],
    ['EVAL_RO', increment, '1', 'a'],
    ['EVALSHA_RO', shaOf(increment), '1', 'a'],
    ['eval_ro', "return {redis.pcall('getex', 'a'), redis.call('get', 'a')}", '0'],
    ['EVAL', `#!lua flags=no-writes,allow-oom\n${increment}`, '1', 'a'],
    ['EVAL_RO', `#!lua\n${one}`, '0'],
    ['GET', 'a'],
  ],
  shebangs: [
    '#!lua',
    '#!foo\n',
    '#!\n',
    '#!lua a=b\n',
    '#!lua flags=x\n',
    "#!lua flags=\nerror('x')",
    '#!lua\nreturn 1',
  ].map((script) => ['EVAL', script, '0']),
  'the line of an error': [['EVAL', "local function f()\n  redis.call('nope')\nend\n\nf()", '0']],
  'bytecode as a script': [['EVAL', '\x1bLuaQ\x00\x01\x04\x04\x04\x08\x00', '0']],
  'binary keys and arguments': [
    ['EVAL', "redis.call('set', KEYS[1], ARGV[1] .. '\xff') return KEYS", '2', '\x00\xff', '', '\xc3\r\n'],
    ['GETDEL', '\x00\xff'],
  ],
  'a pipeline': [
    ['SET', 'a', '10'],
    ...Array.from({ length: 5 }, () => [
      ['INCR', 'a'],
      ['EVAL', increment, '1', 'a'],
    ]).flat(),
    ['GET', 'a'],
  ],
  'the TTL of a key that a script changes': [
    ['SET', 'a', '1', 'EX', '100000'],
    ['EVAL', increment, '1', 'a'],
    ['EVAL', "return redis.call('ttl', 'a') > 90000", '0'],
    ['EVAL', "return redis.call('expire', 'a', 200000, 'gt')", '0'],
    ['EVAL', "return {redis.call('ttl', 'a') > 190000, redis.call('get', 'a')}", '0'],
    ['EVAL', "return redis.call('persist', 'a')", '0'],
    ['TTL', 'a'],
    ['EXPIRE', 'a', '100000'],
    ['EVAL', "return redis.call('set', 'a', 3)", '0'],
    ['TTL', 'a'],
  ],
  'a transaction': [
    ['DEL', 'a', 'b', 'c'],
    ['MULTI'],
    ['SET', 'a', '5'],
    ['EVAL', increment, '1', 'a'],
    ['PING'],
    ['EVALSHA', shaOf(increment), '1', 'a'],
    ['EVALSHA', unknown, '0'],
    ['EVAL', "error('x')", '0'],
    ['EVAL', broken, '0'],
    ['RENAME', 'a', 'b'],
    ['EVAL', "return redis.call('set', 'c', redis.call('get', 'b'))", '0'],
    ['INCRBY', 'c', 'x'],
    ['INCR', 'c'],
    ['EXEC'],
    ['MGET', 'a', 'b', 'c'],
  ],
  'what WATCH notices of a script': [
    "redis.call('set', 'a', 1)",
    "redis.call('expire', 'a', 1000)",
    "redis.call('set', 'b', 1) redis.call('del', 'b')",
    "redis.call('set', 'a', 2, 'nx') redis.call('del', 'b') redis.call('persist', 'a')",
    "redis.call('setrange', 'a', 0, '')",
  ].flatMap((script) => [
    ['SET', 'a', '1'],
    ['DEL', 'b'],
    ['WATCH', 'a', 'b'],
    ['EVAL', script, '2', 'a', 'b'],
    ['MULTI'],
    ['EXEC'],
  ]),
  'a transaction with WATCH': [
    ['MSET', 'a', '1', 'b', '1'],
    ...[[], [['EVAL', increment, '1', 'b']], [['EVAL', "redis.call('get', 'b')", '0']]].flatMap((between) => [
      ['WATCH', 'b'],
      ...between,
      ['MULTI'],
      ['EVAL', increment, '1', 'a'],
      ['EXEC'],
    ]),
    ['GET', 'a'],
  ],
};

/** Redis 7.0 writes a fraction with 17 digits. */
const sinceOf = (script: string): number => (/double=0\.1|'a', 0\.1/.test(script) ? 7.2 : 0);

/** Later versions have `os.clock`, and let a line feed into an error. */
const untilOf = (script: string): number => (/\{os\}|error\('a\\nb'/.test(script) ? 7.2 : Infinity);

const results = (scriptsByTopic.results ?? [])
  .filter((script) => sinceOf(script) === 0)
  .map(exchangeOf)
  .join('');

/** What Redis allows and the gateway does not. docs/redis.md lists these. */
const differences: Readonly<Record<string, string>> = {
  "redis.call('set', 'a', 1) error('x')": 'a script that fails writes nothing',
  "return redis.call('keys', 'none')": 'a commit validates only named keys',
  "return struct.pack('b', 1)": 'struct is missing',
  'return cjson.encode_max_depth()': 'cjson has no settings',
};

/** The cases for the comparison with redis-server. */
export const scriptCases = [
  ...Object.entries(scriptsByTopic).flatMap(([topic, scripts]) =>
    scripts.map((script) => ({
      name: `Lua ${topic}: ${script}`,
      sent: exchangeOf(script),
      since: sinceOf(script),
      until: untilOf(script),
    })),
  ),
  ...Object.entries(sequences).map(([name, commands]) => ({
    name: `Lua: ${name}`,
    sent: commands.map((words) => command(...words)).join(''),
  })),
  { name: 'Lua: results in RESP3', sent: results, isResp3: true },
  ...Object.entries(differences).map(([script, differs]) => ({
    name: `Lua differs: ${script}`,
    sent: exchangeOf(script),
    differs,
  })),
];
