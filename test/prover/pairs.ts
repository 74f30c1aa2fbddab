// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are JavaScript.
/** Pairs of services that differ in one piece of code: the first must be proved, and the second has a bug. */

const big = 'S.bigint(-(2n ** 70n), 2n ** 70n)';
const small = 'S.bigint(-9n, 9n)';
const pair = (code: (piece: string) => string, right: string, wrong: string): readonly [string, string] => [
  code(right),
  code(wrong),
];
const emitting = (body: string): string =>
  `request(0, { args: { n, ns: S.list(n, 3) }, apply: (s, { n, ns }, { emit }) => { ${body}; return [s, 'ok']; } }, { events: { paid: S.struct({ n, fee: S.optional(n, 0) }) } })`;
const refusing = (refusal: string, claim = 'true'): string =>
  `request(0, { args: { n }, errors: { closed: {}, low: { n, unit: S.optional(key, 'cent') } }, apply: (s, { n }) => (${refusal}), ensures: { claim: (_, { n }, reply) => ${claim} } })`;
const changed = (change: string, claim: string): string =>
  `holds({ ns: S.list(n, 5), i: signed }, ({ ns, i }) => { const c = [...ns]; ${change}; return ${claim}; })`;
const filled = (body: string, claim: string, start = '[]'): string =>
  `holds({ ns: S.list(n, 9), max: S.int(1, 3) }, ({ ns, max }) => { const c = ${start}, same = c; for (const x of ns) { ${body} } return ${claim}; })`;
const inside = 'if (i < 0 || i >= ns.length) return true';

export const pairs: Readonly<Record<string, readonly [right: string, wrong: string]>> = {
  'the value of an event': pair((n) => emitting(`emit('paid', { n: ${n} })`), 'n', 'n + 1'),
  'the name of an event': pair((name) => emitting(`emit('${name}', { n })`), 'paid', 'payed'),
  'a field of an event': pair((more) => emitting(`emit('paid', { n, ${more}: undefined })`), 'fee', 'tip'),
  'an event in a loop': pair((n) => emitting(`for (const x of ns) emit('paid', { n: ${n} })`), 'x', 'x - 1'),
  'an event of a read': pair(
    (kind) => `request(0, { returns: n, ${kind} }, { events: { seen: n } })`,
    "apply: (s, _, { emit }) => (emit('seen', 1), [s, 1])",
    "read: (s, _, { emit }) => (emit('seen', 1), 1)",
  ),
  "a timer's list that changes": pair(
    (body) =>
      `request(0, { args: { ns: S.list(n, 2) }, timed: true, apply: (s, _, { schedule }) => { const ns = [1]; ${body}; return [s, 'ok']; } })`,
    "schedule('k', 1, { tag: 'go', ns }); ns.push(-1)",
    "ns.push(-1); schedule('k', 1, { tag: 'go', ns })",
  ),
  'a literal that a timer and an event pass on': pair(
    (value) =>
      `request(0, { args: { level: S.literal(0, 1) }, timed: true, apply: (s, { level }, { schedule, emit }) => (schedule('k', 1, { tag: 'go', level: ${value} }), emit('e', level), [s, 'ok']) }, { events: { e: S.literal(0, 1) } })`,
    'level',
    'level + 1',
  ),
  'the time of a request that is not timed': pair(
    (timed) => `request(0, { timed: ${timed}, apply: (s, _, { nowMs }) => [s, 'ok'] })`,
    'true',
    'false',
  ),
  'an absent caller': pair(
    (owner) =>
      `request('', { apply: (_, __, { caller }) => [${owner}, 'ok'] }, { invariants: { claim: (s) => s !== null } })`,
    "caller ?? ''",
    'caller',
  ),
  'a named caller': pair(
    (test) =>
      `request(0, { apply: (s, _, { caller }) => [${test} ? 1 : s, 'ok'] }, { invariants: { claim: (s) => s === 0 } })`,
    'caller === undefined',
    "caller === 'root'",
  ),
  'an internal request': pair(
    (test) =>
      `service({ name: 'small', init: 0, requests: { start: { args: { n }, timed: true, apply: (s, { n }, { schedule }) => (schedule('k', 50, { tag: 'end', n }), [s, 'ok']) }, end: { args: { n }, internal: true, apply: (s, _, { caller }) => [${test} ? 1 : s, 'ok'] } }, invariants: { claim: (s) => s === 0 } })`,
    'caller !== null',
    'caller === null',
  ),
  'the code of a refusal': pair((code) => refusing(`{ error: 'no', code: ${code} }`), "'closed'", "'open'"),
  'a code that is undefined': pair((code) => refusing(`{ error: 'no', ${code} }`), '', 'code: undefined'),
  'the details of a refusal': pair((n) => refusing(`{ error: 'no', code: 'low', details: { n: ${n} } }`), 'n', 'n - 1'),
  'missing details': pair((code) => refusing(`{ error: 'no', code: '${code}' }`), 'closed', 'low'),
  'empty details': pair(
    (claim) => refusing("{ error: 'no', code: 'closed', details: {} }", claim),
    "reply.code === 'closed' && !('details' in reply)",
    "'details' in reply",
  ),
  'a default in the details': pair(
    (unit) =>
      refusing(
        "{ error: 'no', code: 'low', details: { n } }",
        `reply.details.n === n && reply.details.unit === ${unit}`,
      ),
    "'cent'",
    'undefined',
  ),
  'a large bigint': pair((op) => `holds({ a: ${big} }, ({ a }) => a + 1n > a && a * 2n ${op} 2n ** 71n)`, '<=', '<'),
  'a quotient of bigints': pair(
    (claim) => `holds({ a: ${small} }, ({ a }) => ${claim})`,
    '-a / 2n === -(a / 2n) && a / -2n === -(a / 2n) && (a / 4n) * 4n + (a % 4n) === a',
    '(a / 2n) * 2n <= a',
  ),
  'a bigint divisor': pair(
    (b) => `holds({ a: ${small} }, ({ a }) => typeof (9n % ${b}) === 'bigint')`,
    '(a + 10n)',
    'a',
  ),
  'a bigint and a number': pair((b) => `holds({ a: ${small}, n }, ({ a, n }) => a + ${b} >= -9)`, 'BigInt(n)', 'n'),
  'the equality of bigints': pair((one) => `holds({ a: ${small} }, ({ a }) => !a || a * 0n === ${one})`, '0n', '0'),
  'a counted bigint': pair(
    (op) => `holds({ a: ${small} }, ({ a }) => { let b = a; b++; return ${op}b < -a; })`,
    '-',
    '+',
  ),
  'a bigint as a number': pair((type) => `holds({ a: ${type} }, ({ a }) => BigInt(Number(a)) === a)`, small, big),
  'a bigint as text': pair(
    (claim) => `holds({ a: ${big} }, ({ a }) => ${claim})`,
    "typeof `${a}` === 'string'",
    '`${a}`.length <= 17',
  ),
  'a bigint as a result': pair(
    (a) => `request(0, { args: { a: ${small} }, returns: ${small}, read: (_, { a }) => ${a} })`,
    '-a',
    'a + 1n',
  ),
  'a sum of bigints': pair(
    (old) =>
      `one({ m: empty, all: 0n }, { key, a: S.bigint(0n, 2n ** 64n) }, (s, { key, a }) => ({ m: s.m.set(key, ${old} + a), all: s.all + a }), (s) => [...s.m.values()].reduce((x, y) => x + y, 0n) === s.all && s.all >= 0n)`,
    '(s.m.get(key) ?? 0n)',
    '0n',
  ),
  'a backward scan': pair(
    (claim) => `one(OrderedMap.empty(), { key, n }, put, (m) => ${claim})`,
    "m.keysBefore('b').every((k) => k < 'b') && [...m.entriesBefore()].length === m.size",
    "[...m.entriesBefore('b')].length === m.size",
  ),
  'the bound of a backward scan': pair(
    (scan) => `one(OrderedMap.empty(), { key, n }, put, (m) => !m.has('b') || [...m.${scan}('b')].includes('b'))`,
    'keysFrom',
    'keysBefore',
  ),
  'an assigned item': pair(
    (more) => changed(`${inside}; c[i] += 2`, `sum(c) === sum(ns) + ${more} && c[i] > ns[i]`),
    '2',
    '0',
  ),
  'an item that is assigned twice': pair(
    (claim) => changed(`${inside}; c[i] = 5; c[0] = 7`, claim),
    'c[0] === 7 && (i === 0 || c[i] === 5)',
    'c[i] === 5',
  ),
  'an item after the end': pair(
    (at) => changed(`c[${at}] = 1`, 'c.length === ns.length + 1'),
    'c.length',
    'c.length + 1',
  ),
  'an assigned item of the state': pair(
    (list) => `one([0], { n }, (s, { n }) => { const c = ${list}; c[0] = n; return c; }, (s) => s.length === 1)`,
    '[...s]',
    's',
  ),
  'an assigned object': pair(
    (value) =>
      `holds({ ns: S.list(n, 5) }, ({ ns }) => { if (ns.length === 0) return true; const c = [...ns], o = { n: 1 }; c[0] = o; o.n = 2; return c[0].n === ${value}; })`,
    '2',
    '1',
  ),
  splice: pair(
    (guard) =>
      changed(`if (${guard}) return true; const [x] = c.splice(i, 1)`, 'c.length === ns.length - 1 && x === ns.at(i)'),
    'i >= ns.length || i < -ns.length',
    'i > ns.length || i < -ns.length',
  ),
  'splice without a count': pair((args) => changed(`c.splice(${args})`, 'c.length === 0'), '0', '0, undefined'),
  'an inserted item': pair(
    (guard) =>
      changed(
        `if (${guard}) return true; const d = c.toSpliced(i, -1, 2000)`,
        'd[i] === 2000 && d.length === c.length + 1',
      ),
    'i < 0 || i > ns.length',
    'i < 0',
  ),
  pop: pair(
    (at) => changed('const x = c.pop()', `x === ns.at(${at}) && c.length === Math.max(0, ns.length - 1)`),
    '-1',
    '0',
  ),
  'a filled array': pair(
    (skip) =>
      filled(`if (${skip}) continue; c.push(x - 5);`, 'c[0] === 1 && c.every((y) => y > 0) && c.length <= 10', '[1]'),
    'x <= 5',
    'x < 5',
  ),
  'two items in a turn': pair((items) => filled(`c.push(${items});`, 'c.length <= ns.length'), 'x', 'x, x'),
  'a filling loop that ends early': pair(
    (how) => filled(`c.push(x); if (x > 5) ${how};`, 'c.length === ns.length'),
    'continue',
    'break',
  ),
  'a filled array under another name': pair(
    (length) => filled(`c.push(${length});`, 'c.every((y) => y === 0)'),
    '0',
    'same.length',
  ),
  'a limit before the push': pair(
    (bound) => filled(`if (c.length >= ${bound}) break; c.push(x);`, 'c.length === Math.min(max, ns.length)'),
    'max',
    'max + 1',
  ),
  'a limit that grows with the array': pair(
    (bound) => filled(`if (c.length >= ${bound}) break; c.push(x);`, 'c.length <= 1'),
    '1',
    'same.length + 1',
  ),
  'a limit after the push': pair(
    (more) => filled(`c.push(x); ${more} if (c.length === max) break;`, 'c.length <= max'),
    '',
    'if (x > 5) continue;',
  ),
  'a limit that is reached already': pair(
    (start) => filled('c.push(x); if (c.length >= max) break;', 'c.length <= 3', start),
    '[]',
    '[1, 2, 3]',
  ),
  'an item that is compared with its row': pair(
    (test) =>
      `one(empty, { key, by: key }, (m, { key, by }) => { const v = m.get(key); return !v ? m.set(key, { by, all: [], last: null }) : ${test} ? m.set(key, { ...v, last: v.all.at(-1) ?? null }) : m.set(key, { ...v, all: [...v.all, by] }); }, (m) => [...m.values()].every((v) => v.last !== v.by))`,
    'by === v.by',
    'by === key',
  ),
  NaN: pair((at) => changed(`c.push(1); c[${at}] += 1`, '!c.some((x) => Number.isNaN(x))'), '0', 'c.length'),
  'a sum over counters that could be NaN': pair(
    (op) =>
      `one({ c: [0, 0], all: 0 }, { i: n }, (s, { i }) => { if (s.all > 99 || i ${op} s.c.length) return s; const c = [...s.c]; c[i] += 1; return { c, all: s.all + 1 }; }, (s) => sum(s.c) === s.all)`,
    '>=',
    '>',
  ),
  'pairs of items in nested loops': pair(
    (from) =>
      `one(empty, { key, n }, (m, { key, n }) => { const l = m.get(key) ?? []; return l.includes(n) ? m : m.set(key, [...l, n]); }, (m) => { for (const l of m.values()) for (let i = 0; i < l.length; i++) for (let j = ${from}; j < l.length; j++) if (l[i] === l[j]) return false; return true; })`,
    'i + 1',
    'i',
  ),
};
