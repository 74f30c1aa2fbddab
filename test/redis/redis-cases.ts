/** What clients send, and how far the answers are those of Redis: for comparison with a redis-server. */
import { scriptCases } from './lua/cases.js';
import { command } from './raw-client.js';

/** One exchange on a connection of its own. */
export interface RedisCase {
  readonly name: string;
  /** A unit for each byte. */
  readonly sent: string;
  /** Why the answer is another one than that of Redis. */
  readonly differs?: string;
  /** The first version of Redis that answers so. */
  readonly since?: number;
  /** The last version of Redis that answers so. */
  readonly until?: number;
  /** The connection switches to RESP3 first. */
  readonly isResp3?: boolean;
}

/** Commands in words, one a line of `|`. */
const spoken = (line: string): string =>
  line
    .split('|')
    .map((words) => command(...words.split(' ')))
    .join('');

const same = [
  'DEL x|INCRBY x 5|DECRBY x 7|INCR x|DECR x',
  'DEL x|INCRBYFLOAT x 0.5|INCRBYFLOAT x 0.1|INCRBYFLOAT x -3.0e1',
  'SET x 1 EX 100|TTL x|EXPIRE x 50 GT|TTL x|EXPIRE x 50 LT|TTL x|PERSIST x|TTL x',
  'DEL x|SET x 1 PX 30000 NX|SET x 2 PX 30000 NX|GET x',
  'DEL x|SET x 1 NX GET|SET x 2 NX GET|GET x',
  'SET x 1|SET x 2 GET|GET x',
  'DEL x|SET x 1 GET EX 100 XX|GET x',
  'SET x 1 EX 100|SET x 2 KEEPTTL|TTL x|SET x 3|TTL x',
  'SET x 1 EXAT 4000000000|EXPIRETIME x',
  'SET x 1 PXAT 1|GET x',
  'SETEX x 10 v|TTL x|PSETEX x 10000 w|TTL x|GET x',
  'SETEX x 0 v|SETEX x -1 v|SETEX x a v|PSETEX x 0 v',
  'SET x 1 EX 0|SET x 1 PX -5|SET x 1 EX a|SET x 1 EX|SET x 1 EX 5 PX 5|SET x 1 EX 5 KEEPTTL',
  'SET x 1|EXPIRE x 10|TTL x|EXPIRE x 10 NX|EXPIRE x 10 XX|EXPIRE none 10|EXPIRE x 10 FOO',
  'SET x 1|EXPIRE x -1|EXISTS x',
  'SET x 1|EXPIREAT x 1|GET x',
  'SET x 1|PEXPIRE x 100000|PERSIST x|PERSIST x|PTTL x',
  'DEL x|TTL x|PTTL x|EXPIRETIME x|PEXPIRETIME x|PERSIST x|TYPE x',
  'SET x 1|TTL x|PTTL x|EXPIRETIME x|PEXPIRETIME x|TYPE x',
  'FLUSHALL|KEYS *|SCAN 0|DBSIZE|RANDOMKEY',
  'FLUSHDB|MSET k:1 a k:2 b other c|SCAN 0 MATCH k:[2-9] COUNT 1000|KEYS k:?2|KEYS k:2|KEYS oth*|DBSIZE',
  'FLUSHALL|SET x 1|RANDOMKEY|SCAN 0 TYPE hash COUNT 1000|SCAN 0 TYPE string COUNT 1000',
  'SCAN a|SCAN 0 COUNT 0|SCAN 0 COUNT a|SCAN 0 FOO 1|SCAN 0 MATCH|KEYS',
  'SET x 1|UNLINK x none|GETDEL x|SET x 1|GETDEL x|GET x',
  'SET x 1|GETEX x|GETEX x EX 100|TTL x|GETEX x PERSIST|TTL x|GETEX x EX 0|GETEX x FOO|GETEX none EX 5',
  'SET x hello|GETRANGE x 0 1|GETRANGE x -3 -1|GETRANGE x 3 1|GETRANGE x -99 99|GETRANGE none 0 1|GETRANGE x a 1',
  'SET x hello|SUBSTR x 1 2|SETRANGE x 0 J|GET x|SETRANGE x 7 z|GET x|SETRANGE none 3 z|SETRANGE x -1 z',
  'DEL x y|MSETNX x 1 y 2|MSETNX y 1 z 2|MGET x y z|MSETNX x|MSETNX x 1 y',
  'DEL x|MULTI|INCR x|GET x|EXEC|GET x',
  'MULTI|MULTI|EXEC|EXEC|DISCARD',
  'SET x 1|MULTI|INCR x|DISCARD|GET x',
  'SET x 1|MULTI|INCR x|NONSENSE|EXEC|GET x',
  'SET x 1|MULTI|INCR x|GET|EXEC|GET x',
  'SET x word|MULTI|INCR x|SET x 2|INCR x|EXEC',
  'MULTI|EXEC',
  'MULTI|PING|ECHO hi|EXEC',
  'SET x 1|WATCH x|SET x 2|MULTI|INCR x|EXEC|GET x',
  'SET x 1|WATCH x|MULTI|INCR x|EXEC|GET x',
  'SET x 1|WATCH x|SET x 2|UNWATCH|MULTI|INCR x|EXEC',
  'MULTI|WATCH x|EXEC',
  'DEL x|WATCH x|SET x 1|MULTI|INCR x|EXEC',
  'SET x 1|RENAME x y|GET y|GET x|RENAME x y|RENAME y y|RENAMENX y x|SET y 2|RENAMENX y x',
  'SET x 1 EX 100|DEL y|COPY x y|TTL y|COPY x y|COPY x y REPLACE|COPY none y',
  'SET x 1|TOUCH x none|EXISTS x x none|DEL x x',
  'WAIT 0 0|RESET|ROLE|CLUSTER INFO|READONLY|TIME x|DBSIZE a',
  'CLIENT REPLY ON|CLIENT NO-EVICT off|CLIENT TRACKING off|CLIENT GETNAME|CLIENT SETNAME x|CLIENT GETNAME',
  'AUTH pw|AUTH default pw|HELLO 3 AUTH default|HELLO 4|HELLO a',
  'SET x 9223372036854775806|INCR x|INCR x|SET x -9223372036854775808|DECR x',
  'SET x 9007199254740991|INCR x|GET x|SET x 1234567890123456789|INCR x',
  'SET x +1|INCR x|SET x 01|INCR x|SET x -0|INCR x|SET x |INCR x|SET x 1e3|INCR x|INCRBY x 1e3|DECRBY x a',
  'SET x word|INCRBYFLOAT x 1|SET x 1|INCRBYFLOAT x word',
  'SET x 1 NX XX|SET x 1 FOO|DEL x|SET x 1 XX|SET x 1 nx|SET x 1 NX NX|SET  v|GET ',
  'MSET x 1 x 2|GET x|MSET x 1 y|SET x 1|DEL y|MGET x y x',
  'DEL x|APPEND x abc|APPEND x |STRLEN x|DEL x|APPEND x |EXISTS x|STRLEN none',
  'DEL x|GETSET x 1|GETSET x 2|GET x|DEL x|SETNX x 1|SETNX x 2|GET x',
  'FOO a b|FOO|GET|GET a b|SET a|PING a b|PING|PING hi|ECHO ',
  'SELECT a|SELECT 99|SELECT 0',
  'CONFIG GET appendonly|CONFIG GET *-policy|COMMAND GETKEYS GET x|COMMAND GETKEYS MSET a 1 b 2',
  'SET x a|INCR x|GET x|FOO|GET x',
  'PING|QUIT|PING',
  'EVALSHA 0123456789012345678901234567890123456789 0|SCRIPT EXISTS 0123456789012345678901234567890123456789',
];

/** What cannot be said in words. */
const raw: Readonly<Record<string, string>> = {
  binary: command('SET', '\x00\xff\r\n', '\r\n\x00') + command('GET', '\x00\xff\r\n') + command('DEL', '\x00\xff\r\n'),
  'spaces in a number':
    command('SET', 'x', ' 11') + command('INCR', 'x') + command('SET', 'x', '11 ') + command('INCR', 'x'),
  'lines in a name': command('FO\nO') + command('FOO', 'a', 'b\r\nc') + command(''),
  'a name with a space': command('HELLO', '3', 'SETNAME', 'a b') + command('CLIENT', 'SETNAME', 'a b'),
  'inline commands': 'PING\r\nPING\n\r\n\r\nPING\r\nSET x "a b\\x00"\r\nGET x\r\n',
  'an inline command with an open quote': 'SET x "a\r\nPING\r\n',
  HTTP: 'GET / HTTP/1.1\r\nHost: x\r\n\r\n',
  'HTTP that posts': 'POST / HTTP/1.1\r\nHost: x\r\n\r\nSET x 1\r\n',
  'no words': `*0\r\n*-1\r\n*-10\r\n${command('PING')}`,
  'a length that is none': '*a\r\n',
  'a signed length': '*+1\r\n$4\r\nPING\r\n',
  'a length with a zero before it': '*1\r\n$04\r\nPING\r\n',
  'an absent word': '*1\r\n$-1\r\n',
  'a negative word': '*2\r\n$3\r\nGET\r\n$-5\r\n',
  'no word': '*1\r\nPING\r\n',
  'a word of a terabyte': '*2\r\n$3\r\nGET\r\n$999999999999\r\n',
};

const [types, admin] = ['there are strings alone', 'the server has nothing of the kind to look after'];

const others: Readonly<Record<string, string>> = {
  'HSET h a 1': types,
  'LPUSH l a': types,
  'SADD s a': types,
  'ZADD z 1 a': types,
  'SETBIT b 7 1': 'bits are not served',
  'PUBLISH ch m': 'nothing is published',
  'SELECT 1|SET x 1': 'there is one database, and a client that wants another must not write into it',
  'HELLO 3': 'it says its own version and modules',
  'CONFIG SET maxmemory 0': "parameters stand in the cluster's file",
  'CLIENT KILL ID 9999999': admin,
  'OBJECT HELP a b': admin,
  'DEBUG SLEEP 0': admin,
  'LATENCY RESET': admin,
  'SLOWLOG RESET': admin,
  'MEMORY DOCTOR': admin,
  LASTSAVE: admin,
};

const recent = 'CLIENT NO-TOUCH on|CLIENT SETINFO LIB-NAME ioredis|CLIENT SETINFO lib-ver 1\n2|CLIENT SETINFO lib-ver ';

/** All cases, each with keys that it makes itself. */
export const redisCases: readonly RedisCase[] = [
  ...same.map((line) => ({ name: line, sent: spoken(line) })),
  ...Object.entries(raw).map(([name, sent]) => ({ name, sent })),
  ...scriptCases,
  { name: recent, sent: spoken(recent), since: 7.2 },
  ...Object.entries(others).map(([line, differs]) => ({ name: line, sent: spoken(line), differs })),
];
