// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are JavaScript.
/** Services that must be proved. Each needs a construct or a kind of lemma that the larger examples do not. */

export const trueClaims: Readonly<Record<string, string>> = {
  rounding:
    'holds({ n: signed }, ({ n }) => Math.floor(n / 2) <= Math.round(n / 2) && Math.round(n / 2) <= Math.ceil(n / 2))',
  'a guard against overflow':
    'one(0, { n: S.nat }, (s, { n }) => (s + n > Number.MAX_SAFE_INTEGER ? s : s + n), (s) => s >= 0)',
  'a key that ends in a number':
    'holds({ a: key, b: n, c: key, d: n }, ({ a, b, c, d }) => `${a}:${b}` !== `${c}:${d}` || a === c)',
  'pairs of rows by their identity':
    'one(empty, { key, n }, (m, { key, n }) => ([...m.values()].some((v) => v.n === n) ? m : m.set(key, { n })), (m) => [...m.values()].every((a) => [...m.values()].every((b) => a === b || a.n !== b.n)))',
  'pairs of rows by their position':
    'one(empty, { key, n }, (m, a) => ([...m.values()].includes(a.n) ? m : put(m, a)), (m) => { const all = [...m.values()]; return all.every((a, i) => all.every((b, j) => i === j || a !== b)); })',
  'a loop over positions':
    'one([], { n }, (list, a) => (list.length === 0 || list.at(-1) < a.n ? append(list, a) : list), (list) => { for (let i = 1; i < list.length; i++) if (list[i - 1] >= list[i]) return false; return true; })',
  'the methods of an iterator':
    "one(OrderedMap.empty(), { key, n }, put, (m) => m.values().filter((v) => v > 5).map((v) => v - 5).every((v) => v > 0) && m.keysFrom('b').toArray().length <= m.size)",
  'a range in an invariant':
    'one({ m: empty, next: 0 }, {}, (s) => ({ m: s.m.set(s.next, 1), next: s.next + 1 }), (s) => { for (let i = 0; i < s.next; i++) if (!s.m.has(i)) return false; return true; })',
  'a replaced item':
    'one([0, 0], { i: S.int(0, 1), n }, (list, { i, n }) => list.with(i, n), (list) => list.length === 2 && list.every((x) => x >= 0))',
  'pairs of rows in nested loops':
    'one(empty, { key, n }, (m, a) => ([...m.values()].includes(a.n) ? m : put(m, a)), (m) => { const all = [...m.values()]; for (let i = 0; i < all.length; i++) for (let j = i + 1; j < all.length; j++) if (all[i] === all[j]) return false; return true; })',
  'products of unknowns':
    'one({ count: 0, total: 0, price: 5 }, { a: S.int(1, 9) }, (s, { a }) => (s.count > 99 ? s : s.count === 0 ? { count: 1, price: a, total: a } : { ...s, count: s.count + a, total: s.total + s.price * a }), (s) => s.total === s.count * s.price && s.total % s.price < s.price)',
  'a maximum':
    'one({ list: [], top: 0 }, { n }, (s, a) => ({ list: append(s.list, a), top: Math.max(s.top, a.n) }), (s) => Math.max(0, ...s.list) === s.top)',
  'a page of a sorted map':
    "service({ name: 'small', init: empty, requests: { put: { args: { key, n }, apply: (m, a) => [put(m, a), 'ok'] }, top: { returns: S.list(S.struct({ key, n }), 10), read: (m) => [...m].map(([key, n]) => ({ key, n })).sort((a, b) => b.n - a.n).slice(0, 10) } } })",
  'a filtered map':
    'one(empty, { key, n }, (m, a) => PersistentMap.of([...put(m, a)].filter(([, v]) => v > 5)), (m) => [...m.values()].every((v) => v > 5))',
  'a loop that builds a field':
    'one({ m: empty }, { ns: S.list(n, 9) }, (s, { ns }) => { let { m } = s; for (const n of ns) if (m.size < 2) m = m.set(n, 1); return { m }; }, (s) => s.m.size <= 2)',
  'a transition across a loop':
    "request({ c: 0 }, { args: { ns: S.list(n, 9) }, apply: (s, { ns }) => [ns.reduce((next) => ({ c: next.c + 1 }), s), 'ok'] }, { transitions: { claim: (a, b) => b.c >= a.c } })",
  'a lemma about a sum':
    'one({ m: empty, used: 0 }, { key, n }, (s, a) => { const used = s.used + a.n - (s.m.get(a.key) ?? 0); return used > 1500 ? s : { m: put(s.m, a), used }; }, (s) => total(s.m) <= 1500)',
  'a lemma about three fields':
    'one({ held: 0, sold: 0, all: 0 }, { n, op: S.int(0, 2) }, (s, { n, op }) => (op === 0 ? { ...s, all: s.all + n } : op === 1 ? (s.held + s.sold + n <= s.all ? { ...s, held: s.held + n } : s) : n <= s.held ? { ...s, held: s.held - n, sold: s.sold + n } : s), (s) => s.sold <= s.all)',
  'clocks and random values':
    "one({ at: 0, pick: 0, id: '' }, {}, (s) => ({ at: Math.max(s.at, Date.now()), pick: Math.floor(Math.random() * 6), id: randomUUID() }), (s) => s.at >= 0 && s.pick < 6 && s.id.length <= 36)",
  'claims about a step':
    "request({ left: 9 }, { args: { n }, apply: (s, { n }) => (n > s.left ? { error: `only ${s.left}` } : [{ ...s, left: s.left - n }, 'ok']), ensures: { reply: (before, { n }, reply) => (reply === 'ok') === n <= before.left, frame: (before, _, reply, after) => reply === 'ok' || after === before } }, { transitions: { falls: (a, b) => b.left <= a.left } })",
  "a field that a kept request's result loses":
    "((from) => service({ name: 'small', init: [], requests: { add: { args: { n }, apply: (s, { n }) => [[{ n, extra: 1 }], 'ok'] } }, upgrade: { from, keep: ['go'] } }))(request([], { returns: S.list(S.struct({ n }), 1), read: (s) => s, ensures: { claim: (_, __, reply) => reply.every((row) => !('extra' in row)) } }))",
  'a result that is a part of the initial state':
    'request({ a: { n: 0 } }, { returns: S.struct({ n }), read: (s) => s.a, ensures: { claim: (before, _, reply) => reply === before.a } })',
  'an initial object in two places': '((row) => one({ a: row, b: row }, {}, (s) => s, (s) => s.a !== s.b))({ n: 0 })',
  'a migration':
    "request(empty, { apply: (m) => [m, 'ok'] }, { upgrade: { from: ofMap(() => true), migrate: (m) => PersistentMap.mapValues(m, (n) => ({ n })) }, invariants: { small: (m) => [...m.values()].every((v) => v.n <= 1000) } })",
};
