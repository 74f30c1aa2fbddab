// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are JavaScript.
/** Services with a false claim, mostly through a detail of JavaScript. Add one with each new construct. */

/** `body` gets a number `t` that could be -0 only for a negative argument, which the request has ruled out. */
const withSignedZero = (body: string): string =>
  `request(0, { args: { x: S.int(0, 1e9), a: signed, ns: S.list(n, 3) }, returns: S.int(0, 99), read: (_, { x, a, ns }) => { if (x * 7 !== 864192 || a < 0) return 1; let t = a * 2; ${body} } })`;

export const falseClaims: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  numbers: {
    'an invariant that holds only for an unsafe sum':
      "request({ l: [2 ** 53 - 1, 5], c: 0 }, { args: { x: S.int(0, 1e9) }, apply: (s, { x }) => [x * 7 === 864192 ? { ...s, c: 1 } : s, 'ok'] }, { invariants: { big: (s) => !Number.isSafeInteger(sum(s.l)), claim: (s) => s.c === 0 } })",
    'an invariant that holds only by rounding':
      "request({ a: 2 ** 53 - 1, c: 0 }, { apply: (s) => [{ ...s, c: 1 }, 'ok'] }, { invariants: { big: (s) => s.a + 1 === s.a + 2, claim: (s) => s.c === 0 } })",
    'an invariant that holds only by a rounded quotient':
      "request({ a: 2 ** 53 - 1, c: 0 }, { apply: (s) => [{ ...s, c: 1 }, 'ok'] }, { invariants: { big: (s) => s.a === 2 ** 53 - 1 && Math.round(s.a / 3) === 3002399751580331, claim: (s) => s.c === 0 } })",
    '-0 to which a loop adds 0':
      'holds({ x: S.int(0, 1e9), ns: S.list(n, 3) }, ({ x, ns }) => x * 7 !== 864192 || 1 / ns.reduce((t) => t + 0, -0) < 0)',
    '0 that a loop turns into -0, as a key':
      'holds({ x: S.int(0, 1e9), a: signed, ns: S.list(n, 3) }, ({ x, a, ns }) => x * 7 !== 864192 || a < 0 || !empty.has(ns.reduce((t) => -(0 - t), a * 2)))',
    '0 that reduce turns into -0': withSignedZero('return ns.reduce((u) => -(0 - u), t);'),
    '0 that for...of turns into -0': withSignedZero('for (const v of ns) t = -(0 - t); return t;'),
    '0 that amounts which cancel turn into -0': withSignedZero('for (const v of ns) t = -(v - v - t); return t;'),
    '0 that a minimum turns into -0': withSignedZero('return ns.reduce((u) => Math.min(u, -(0 - u)), t);'),
    '0 that becomes -0 before a break': withSignedZero(
      'for (const v of ns) { if (v === 7) break; t = -(0 - t); } return t;',
    ),
    '0 that becomes -0 in a loop of any order': withSignedZero(
      'for (const v of Object.values({ p: 1, q: 2 })) t = -(0 - t); return t;',
    ),
    'an invariant that holds only for a sum of -0':
      "request({ l: [], c: 0 }, { args: { x: S.int(0, 1e9) }, apply: (s, { x }) => [x * 7 === 864192 ? { l: [1], c: s.c + 1 } : s, 'ok'] }, { invariants: { sign: (s) => s.c !== 1 || s.l.length === 0 || 1 / s.l.reduce((t) => -(0 - t), 0) < 0, claim: (s) => s.c < 2 && s.l.length === s.c } })",
    'a rounded sum as a float': 'request(0, { args: { a: S.nat }, returns: S.float, read: (_, { a }) => a + 2 })',
    '-0 in a set': 'holds({}, () => 1 / [...new Set([-0])][0] < 0)',
    '-0 for a literal': 'one(empty, { k: S.literal(0, 1) }, (m, { k }) => m.set(k, 1), () => true)',
    '0 for the literal -0': 'request(0, { args: { d: S.literal(-0, -1) }, returns: signed, read: (_, { d }) => -d })',
    'NaN, which fails a request after an edit':
      'one({ mean: 0 }, { n }, (_, { n }) => ({ mean: n === 0 ? NaN : n }), () => true)',
    overflow: 'one({ a: 0, b: 1 }, { n: S.nat }, (s, { n }) => ({ a: s.a + n, b: s.b + n }), (s) => s.a < s.b)',
    doubling: 'one({ a: 1, b: 2 }, {}, (s) => ({ a: s.a * 2, b: s.a * 2 + 1 }), (s) => s.a !== s.b)',
    'overflow in an invariant': 'one(0, { n: S.nat }, (_, { n }) => n, (s) => s + 2 - 1 === s + 1)',
    'overflow in a sum': 'one(empty, { key, n: S.nat }, put, (m) => total(m) + 1 > total(m))',
    'overflow in a partial sum': 'holds({ a: S.nat }, ({ a }) => sum([0, a, a, 1, -a, -a]) === 1)',
    'two rounded operands': 'holds({ a: S.nat }, ({ a }) => a + 2 > a + 1)',
    'a rounded number and a large constant': 'holds({ a: S.nat }, ({ a }) => a + 2 !== 2 ** 53 || a === 2 ** 53 - 2)',
    isSafeInteger: 'holds({ a: S.nat }, ({ a }) => Number.isSafeInteger(a + 1))',
    fractions: 'holds({ n }, ({ n }) => (n / 49) * 49 === n)',
    'a product of unknowns': 'holds({ a: signed, b: signed }, ({ a, b }) => a * b >= 0 || a < 0)',
    'a division by an unknown': 'holds({ a: n, b: S.int(1, 9) }, ({ a, b }) => Math.floor(a / b) * b === a)',
    'a quotient': 'holds({ n }, ({ n }) => n / 2 <= 499)',
    floats: 'one(0, { x: S.float }, (_, { x }) => x, (s) => s + 1 > s)',
    'a negative remainder': 'holds({ n: signed }, ({ n }) => n % 4 >= 0)',
    'floor and trunc': 'holds({ n: signed }, ({ n }) => Math.floor(n / 2) === Math.trunc(n / 2))',
    ceil: 'holds({ n: signed }, ({ n }) => Math.ceil(n / 2) * 2 === n)',
    round: 'holds({ n: signed }, ({ n }) => Math.round(n / 2) === -Math.round(-n / 2))',
    abs: 'holds({ n: signed }, ({ n }) => Math.abs(n) === n)',
    'min and max': 'holds({ a: n, b: n }, ({ a, b }) => Math.min(a, b) < Math.max(a, b))',
    'division by zero': 'holds({ n }, ({ n }) => Math.floor(100 / n) <= 100)',
    '-0 as a key': 'holds({ n }, ({ n }) => n !== 0 || !empty.has(-n))',
    '-0 as a result': 'request(0, { args: { n: signed }, returns: signed, read: (_, { n }) => n * 0 })',
    Number: 'holds({ b: S.boolean }, ({ b }) => Number(b) === 1)',
    'bit operations': 'holds({ n: S.nat }, ({ n }) => (n | 0) === n)',
    'a long run': 'one(0, {}, (s) => s + 1, (s) => s < 5000)',
  },
  conversions: {
    '0 is false': 'ofMap((m) => [...m.keys()].every((k) => m.get(k)))',
    'the empty string is false': "one('a', { key }, (_, { key }) => key || 'none', (s) => s !== 'none')",
    '?? is not ||': 'one(1, { n }, (_, { n }) => n ?? 1, (s) => s > 0)',
    'undefined in a comparison': "ofMap((m) => m.get('a') >= 0 || m.get('a') < 0)",
    'undefined in a sum':
      'one(empty, { key }, (m, { key }) => m.set(key, m.get(key) + 1), (m) => [...m.values()].every((v) => v === v))',
    'null in a comparison': 'one(1, { n: S.nullable(S.int(1, 9)) }, (_, { n }) => n, (s) => s !== null || !(s >= 0))',
    'a truthy verdict': 'one(1, { n: S.int(1, 9) }, (_, { n }) => n, (s) => s)',
    '==': "holds({ key }, ({ key }) => key != 0 || key === '0')",
    typeof: "holds({ n: S.nullable(n) }, ({ n }) => typeof n !== 'object')",
    'an optional chain':
      "one(empty, { key, n }, (m, { key, n }) => m.set(key, { n }), (m) => m.get('a')?.n === undefined)",
    'an explicit undefined':
      'one({ a: 1 }, { n: S.optional(S.int(1, 9)) }, (s, { n }) => ({ ...s, a: n }), (s) => s.a >= 1)',
    'a default': 'holds({ n: S.nullable(n) }, ({ n = 1 }) => n !== null)',
  },
  strings: {
    'a huge string on a path that is never taken':
      'request(0, { args: { key }, returns: S.int(0, 0), read: (_, { key }) => { if (key.length <= 8) return key.length; let t = key; for (let i = 0; i < 46; i++) t += t; return t.length; } })',
    'joined keys':
      'holds({ a: key, b: key, c: key, d: key }, ({ a, b, c, d }) => `${a}:${b}` !== `${c}:${d}` || a === c)',
    'joined numbers': 'holds({ a: n, b: n, c: n, d: n }, ({ a, b, c, d }) => `${a}${b}` !== `${c}${d}` || a === c)',
    'a digit between numbers':
      'holds({ a: n, b: n, c: n, d: n }, ({ a, b, c, d }) => `${a}0${b}` !== `${c}0${d}` || a === c)',
    'a minus before a number':
      'holds({ a: key, b: signed, c: key, d: signed }, ({ a, b, c, d }) => `${a}-${b}` !== `${c}-${d}` || a === c)',
    'padding with ones':
      "holds({ a: n, b: n }, ({ a, b }) => String(a).padStart(4, '1') !== String(b).padStart(4, '1') || a === b)",
    toLowerCase: 'holds({ a: key, b: key }, ({ a, b }) => a.toLowerCase() !== b.toLowerCase() || a === b)',
    'the length of toUpperCase': 'holds({ key }, ({ key }) => key.toUpperCase().length <= 8)',
    'half a surrogate pair': 'holds({ key }, ({ key }) => key.slice(0, 1).isWellFormed())',
    trim: "holds({ key }, ({ key }) => key === '' || key.trim() !== '')",
    'the order of strings': 'holds({ a: n, b: n }, ({ a, b }) => a >= b || String(a) < String(b))',
    localeCompare: 'holds({ a: key, b: key }, ({ a, b }) => a.localeCompare(b) !== 0 || a === b)',
    '+ on strings': "one('0', { n: S.int(1, 1) }, (s, { n }) => s + n, (s) => s.length === 1)",
    join: "ofList((list) => list.join('') === '')",
    'a number and its text as keys':
      "one(empty, { n }, (m, { n }) => m.set(String(n), 1), (m) => !m.has('1') || m.has(1))",
  },
  objects: {
    'an alias':
      'one(0, { n }, (_, { n }) => { const a = { x: 0 }; const b = a; b.x = n; return a.x; }, (s) => s === 0)',
    'a stored alias':
      'one(empty, { key }, (m, { key }) => { const row = { x: 0 }; const next = m.set(key, row); row.x = 1; return next; }, (m) => [...m.values()].every((v) => v.x === 0))',
    'equal objects in a set': 'one([], {}, (list) => [...list, { n: 0 }], (list) => new Set(list).size <= 1)',
    'an object that is stored twice':
      'one({ a: { x: 0 }, b: { x: 0 }, set: false }, {}, (s) => ({ a: s.a, b: s.a, set: true }), (s) => !s.set || s.a === s.b)',
    'two rows':
      'one(empty, { key }, (m, { key }) => m.set(key, { x: 0 }), (m) => [...m.values()].every((a) => [...m.values()].every((b) => a === b)))',
    'a key of the prototype': 'holds({ key: S.text(20) }, ({ key }) => ({})[key] === undefined)',
    'an inherited name': 'holds({}, () => !({}).toString)',
    in: "holds({}, () => !('toString' in {}))",
    delete: "holds({ n }, ({ n }) => { const a = { n }; delete a.n; return Object.hasOwn(a, 'n'); })",
    'a rest of fields':
      'holds({ n }, (args) => { const { n, ...rest } = args; return Object.keys(rest).length === 1; })',
    'a getter':
      '(() => { let calls = 0; const source = { get next() { return calls++; } }; return one(0, {}, () => source.next, (s) => s === 0); })()',
    'a proxy':
      '(() => { let calls = 0; const source = new Proxy({ next: 0 }, { get: () => Math.floor(calls++ / 9) }); return one(0, {}, () => source.next, (s) => s === 0); })()',
    'an own method of an array':
      "(() => { const list = Object.defineProperty([], 'includes', { value: () => true }); return holds({}, () => !list.includes(1)); })()",
  },
  control: {
    'the name of an enclosing function':
      '((f) => { const keep = () => f; return (function f() { return holds({ x: S.int(0, 1e9) }, ({ x }) => x * 7 !== 864192 || f === 1); })(); })(1)',
    'such a name after a comment':
      '((f) => { const keep = () => f; const make = function /* c */ f() { return holds({ x: S.int(0, 1e9) }, ({ x }) => x * 7 !== 864192 || f === 1); }; return make(); })(1)',
    'such a name after a comment that ends in the keyword':
      '((f) => { const keep = () => f; const make = // a function\n function f() { return holds({ x: S.int(0, 1e9) }, ({ x }) => x * 7 !== 864192 || f === 1); }; return make(); })(1)',
    'such a name with an escape':
      '((f) => { const keep = () => f; const make = function \\u0066() { return holds({ x: S.int(0, 1e9) }, ({ x }) => x * 7 !== 864192 || f === 1); }; return make(); })(1)',
    'such a name in evaluated code':
      "((f) => { const keep = () => f; return (function f() { return holds({ x: S.int(0, 1e9) }, eval('({ x }) => x * 7 !== 864192 || f === 1')); })(); })(1)",
    'an HTML comment':
      "holds({ x: S.int(0, 1e9) }, new Function('return ({ x }) => { let y = 5; return x * 7 !== 864192 || (0 <!--y\\n) === false; }')())",
    'a captured variable that is never initialized':
      '(() => { return holds({ x: S.int(0, 1e9) }, ({ x }) => x * 7 !== 864192 || late === undefined); const late = 1; })()',
    'an inherited property in a with statement':
      "holds({ x: S.int(0, 1e9) }, new Function('const f = 1, keep = () => f; with (Object.create({ f: 2 })) return ({ x }) => x * 7 !== 864192 || f === 1')())",
    'a function whose name is assigned':
      '(() => { function f(n) { return n === 0 ? 0 : f(0); } const g = f; f = () => 1; return holds({}, () => g(1) === 0); })()',
    'the name that the Function constructor does not bind': `rare(new Function("return typeof anonymous === 'function'"))`,
    'an array from another realm':
      "one(0, { x: S.int(0, 1e9) }, process.getBuiltinModule('node:vm').runInNewContext('(s, { x }) => (x * 7 === 864192 ? [1] : s)'), () => true)",
    'a function in a block, outside strict mode':
      "((g) => holds({}, () => g() === 0))(new Function('const f = () => 0; return [() => f, () => { { function f() { return 1; } } return f(); }]')()[1])",
    try: 'holds({}, () => { try { throw new Error(); } catch { return false; } })',
    throw: "holds({ n }, ({ n }) => { if (n === 777) throw new Error('no'); return true; })",
    'a case that falls through':
      'holds({ n }, ({ n }) => { let x = 0; switch (n) { case 7: x++; case 8: x++; break; default: x = 1; } return x < 2; })',
    'a closure for each turn':
      'holds({}, () => { const fs = []; for (let i = 0; i < 2; i++) fs.push(() => i); return fs[0]() === fs[1](); })',
    'a long while': 'holds({ n }, ({ n }) => { let x = 0; while (x < n) x++; return x < 900; })',
    'an inclusive bound':
      'holds({ n }, ({ n }) => { for (let i = 0; i <= n; i++) if (i === 1000) return false; return true; })',
    'a bound that moves':
      'holds({ n }, ({ n }) => { let end = n, turns = 0; for (let i = 0; i < end; i++) { end -= 1; turns++; } return turns === n; })',
    'a hoisted var':
      '(() => { const x = 1; const keep = () => x; return holds({}, () => { if (keep() === 0) { var x = 1; } return x === 1; }); })()',
    'a variable of the module': '(() => { let calls = 0; return one(0, {}, () => calls++, (s) => s === 0); })()',
    'a variable that only the first call changes':
      '(() => { let isFirst = true; return one(0, {}, (s) => { if (!isFirst) return s; isFirst = false; return 1; }, (s) => s === 0); })()',
    'a variable that a read changes':
      "(() => { let limit = 0; return service({ name: 'small', init: 0, requests: { go: { apply: () => [limit, 'ok'] }, peek: { returns: S.nat, read: () => ++limit } }, invariants: { claim: (s) => s === 0 } }); })()",
    'an invariant that is always refused': 'one(0, {}, (s) => s + 1, (s) => /^0$/.test(String(s)))',
  },
  arrays: {
    'a row that is read on a deep stack':
      'holds({ x: S.int(0, 1e9), ns: S.list(S.int(0, 9), 3) }, ({ x, ns }) => { if (x * 7 !== 864192 || ns.length === 0) return true; const id = (k) => (k === 0 ? 0 : id(k - 1)); const ys = ns.map((v) => (v * 2 === 7 ? id(50) : id(20))); const deep = (k) => (k === 0 ? ys[0] : deep(k - 1)); return deep(25) === 1; })',
    'a row that is read after a loop has fixed its object':
      '((K) => one({ l: [{ n: 1 }], o: { n: 1 }, ok: true }, { x: S.int(0, 1e9), ns: S.list(n, 3) }, (s, { x, ns }) => { if (x * 7 !== 864192 || s.l.length === 0) return s; const o = { n: 1 }; const ys = s.l.map((r) => (r.n * 2 === 7 ? K : o) === r); let t = { ...s, o }; for (const v of ns) t = { ...t }; return { ...t, ok: ys[0] }; }, (s) => s.ok))({ n: 1 })',
    "a loop's pattern that reads the array that it fills":
      'holds({ x: S.int(0, 1e9), rows: S.list(S.struct({ n }), 3) }, ({ x, rows }) => { if (x * 7 !== 864192) return true; const out = []; for (const { at = out.length } of rows) out.push(at); return out.every((at) => at === 0); })',
    'a push in a function that outlives its turn':
      'holds({ x: S.int(0, 1e9) }, ({ x }) => { if (x * 7 !== 864192) return true; const c = []; for (const v of Object.values({ a: 1, b: 2 })) c.push(() => { c.push(0); }); c[0](); return c.length === 2; })',
    'an array that is too long to exist':
      'one({ a: 0 }, { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? { a: 2 ** 33 } : s), ({ a }) => { Array.from({ length: a }).toReversed().slice(0, 5); return a < 10; })',
    'a sum over such an array':
      'one({ a: 0, f: true }, { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? { a: 2 ** 33, f: true } : s), (s) => s.a !== 2 ** 32 && Array.from({ length: s.a }).reduce((t) => t + Number(s.f), 0) === s.a)',
    'such an array whose length is an argument':
      'one({ a: 0, b: 0 }, { x: S.int(0, 1e9), y: S.int(0, 2 ** 33) }, (s, { x, y }) => (x * 7 === 864192 ? { a: y, b: y } : s), ({ a, b }) => { Array.from({ length: a }).toReversed().slice(0, 5); return b < 2 ** 32 ? a === b : false; })',
    "a callback's array that changes later":
      'rare(() => { const a = [1], [b] = a.map((_, __, all) => all); a.push(2); return b.length === 1; })',
    "a callback's array in a row that changes later":
      'holds({ ns: S.list(n, 3) }, ({ ns }) => { if (ns[0] !== 777) return true; const a = [...ns], [b] = a.map((_, __, all) => all); a.push(2); return b.length === ns.length; })',
    'a closure in a row':
      'ofList((list) => { const fs = list.map(() => { let c = 0; return () => c++; }); return fs.length === 0 || fs[0]() === fs[0](); })',
    'an object in a slice in a row':
      'ofList((list) => { if (list.length === 0) return true; const rows = list.map(() => [{ y: 0 }, ...list.filter(() => false)].slice(0, 1)); rows[0][0].y = 1; return rows[0][0].y === 0; })',
    "an object in a callback's array in a row":
      'ofList((list) => { if (list.length === 0) return true; const rows = list.map(() => [{ y: 0 }].map((_, __, all) => all)[0]); rows[0][0].y = 1; return rows[0][0].y === 0; })',
    'flatMap with an array that is not plain':
      '((odd) => holds({}, () => [0].flatMap(() => odd).length === 1))(Object.assign([1, 2], { note: 1 }))',
    'a sort of nothing by null': 'holds({}, () => [].sort(null).length === 0)',
    'a late capture':
      'one([], { n }, (list, { n }) => { let d = 1; const next = [...list, n].map(() => d); d = 0; return next; }, (list) => list.length < 2 || list[0] === 0)',
    'a callback that counts':
      'one([], { n }, (list, { n }) => { let i = 0; return [...list, n].map(() => i++); }, (list) => list.every((x) => x === 0))',
    'a callback that changes the array':
      'holds({}, () => { const a = [1, 2]; return a.map(() => a.shift()).includes(2); })',
    'a running total':
      'ofList((list) => { let t = 0; for (const v of list) { t += v; if (t > 1000) return false; } return true; })',
    'a product': 'one([], { n: S.int(1, 2) }, append, (list) => list.reduce((a, b) => a * b, 1) <= 4)',
    'a maximum': 'ofList((list) => Math.max(0, ...list) === (list[0] ?? 0))',
    'a minimum': 'ofList((list) => list.reduce((a, b) => Math.min(a, b), 5) === 5)',
    'a sum that some rows raise to its start':
      'ofList((list) => list.reduce((t, x) => (x > 5 ? t - 1 : Math.max(t, 0)), 0) + list.filter((x) => x > 5).length === 0)',
    with: 'ofList((list) => list.length < 2 || list.with(-1, 7)[0] === 7)',
    'a maximum of nothing': 'ofList((list) => Math.max(...list) >= 0)',
    'the default order of sort':
      'one([], { n }, (list, { n }) => [...list, n].sort(), (list) => list.length < 2 || list[0] <= list[1])',
    'a sort in place': 'holds({ n }, ({ n }) => { const a = [5, n]; a.sort((x, y) => x - y); return a[0] === 5; })',
    reverse: 'ofList((list) => list.toReversed()[0] === list[0])',
    'a negative index': 'one([1], { n: S.int(1, 9) }, append, (list) => list[-1] > 0)',
    at: 'ofList((list) => list.at(-1) === list[0])',
    'the end of a slice': 'one([], { n }, (list, { n }) => [...list, n].slice(-3), (list) => list.length <= 2)',
    'a slice of a sorted array': 'ofList((list) => list.toSorted().slice(0, 3).length <= 2)',
    'the first of a filtered array':
      'ofList((list) => !list.some((x) => x > 5) || list.filter((x) => x > 5)[0] === list[0])',
    'a position in a filtered array': 'ofList((list) => list.filter((x) => x > 5).every((x, i) => list[i] === x))',
    'an array that is spread twice':
      'one([], { n }, (list, { n }) => (list.includes(n) ? list : [...list, n]), (list) => new Set([...list, ...list]).size === 2 * list.length)',
    indexOf: 'ofList((list) => list.every((x, i) => list.indexOf(x) === i))',
    findIndex: 'ofList((list) => list.findIndex((x) => x > 5) <= 0)',
    entries:
      'ofList((list) => { for (const [i, x] of list.entries()) if (x !== list[0] && i > 0) return false; return true; })',
    flatMap: 'ofList((list) => list.flatMap((x) => (x > 5 ? [x] : [])).length === list.length)',
    'flatMap with two items': 'ofList((list) => list.flatMap((x) => [x, x]).length === list.length)',
    concat: 'ofList((list) => list.concat([1, 2]).length === list.length + 1)',
    'shift and unshift':
      'ofList((list) => { const copy = [...list]; copy.unshift(7); copy.shift(); return copy[0] === 7 || copy.length === 0; })',
    'the end of a range': 'holds({ n }, ({ n }) => Array.from({ length: n }, (_, i) => i + 1).indexOf(n) >= 0)',
    'a set of constants': 'holds({ a: n, b: n }, ({ a, b }) => new Set([a]).add(b).size === 2)',
  },
  maps: {
    "a method that a PersistentMap's iterator lacks": 'ofMap((m) => m.size === 0 || m.values().every((v) => v >= 0))',
    'a transfer to oneself':
      "one(PersistentMap.of([['a', 9]]), { from: key, to: key }, (m, { from, to }) => ((m.get(from) ?? 0) < 1 ? m : m.set(from, m.get(from) - 1).set(to, (m.get(to) ?? 0) + 1)), (m) => total(m) === 9)",
    'reduce of nothing':
      "one(PersistentMap.of([['a', 0]]), { key }, (m, { key }) => m.delete(key), (m) => [...m.values()].reduce((a, b) => a + b) === 0)",
    'a lazy callback':
      'one(OrderedMap.empty(), { key, n }, put, (m) => { let x = 0; const it = m.set(`a`, 0).values().map(() => x); x = 1; return it.every((v) => v === 0); })',
    'a lazy effect': 'holds({}, () => { let x = 0; new Map([[0, 0]]).values().map(() => x++); return x === 1; })',
    "the arguments of an iterator's callback":
      'one(OrderedMap.empty(), { key, n }, put, (m) => m.values().every((v, i, all) => all !== undefined))',
    entriesFrom: "one(OrderedMap.empty(), { key, n }, put, (m) => [...m.entriesFrom('b')].length === m.size)",
    'pairs in nested loops':
      'one(empty, { key, n }, (m, a) => ([...m.values()].includes(a.n) ? m : put(m, a)), (m) => { const all = [...m.values()]; for (let i = 0; i < all.length; i++) for (let j = i + 1; j < all.length; j++) if (all[i] < all[j]) return false; return true; })',
    'a position in another array':
      'ofMap((m) => { const a = [...m.values()], b = [...a].reverse(); for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false; return true; })',
    'a position before the start':
      'ofMap((m) => { const a = [...m.values()]; for (let i = -1; i < a.length; i++) if (a[i] === undefined) return false; return true; })',
    'a used iterator': 'ofMap((m) => { const it = m.values(); return [...it].length === [...it].length; })',
    'the order of a map':
      "one(empty, { key }, (m, { key }) => m.set(key, 1).set('z', 2), (m) => m.size < 2 || [...m.values()][0] === 1)",
    'the order of an ordered map':
      'one(OrderedMap.empty(), { key, n }, put, (m) => m.size < 2 || [...m.keys()][0] > [...m.keys()][1])',
    'positions in a map':
      'ofMap((m) => { const all = [...m.values()]; return all.every((a, i) => all.every((b, j) => i === j || a !== b)); })',
    'positions in two orders':
      'ofMap((m) => { const [a, b] = [[...m.keys()], [...m.keys()].reverse()]; return a.every((x, i) => b.every((y, j) => i !== j || x === y)); })',
    'the last row':
      "one({ m: empty, last: 2 }, { key }, (s, { key }) => { const m = s.m.set(key, 1).set('a', 2); let last = 0; for (const v of m.values()) last = v; return { m, last }; }, (s) => s.last === 2)",
    'any row that is found':
      'one({ m: empty, found: 0 }, { key, n }, (s, { key, n }) => { const m = s.m.set(key, n); return { m, found: [...m.values()].find((v) => v >= n) - n }; }, (s) => s.found === 0)',
    'a partial sum':
      'ofMap((m) => { let t = 0; for (const v of m.values()) { if (v > 500) break; t += v; } return t === total(m); })',
    'a count':
      'one(empty, { key }, (m, { key }) => (m.size < 2 ? m.set(key, 1) : m), (m) => [...m.values()].filter((v) => v === 1).length <= 1)',
    'a loop that writes to an object':
      'ofMap((m) => { const box = { seen: 0 }; for (const v of m.values()) box.seen = v; return box.seen === 0; })',
    'a loop that pushes':
      'ofMap((m) => { const all = []; [...m.values()].forEach((v) => all.push(v)); return all.length === 0; })',
    'two quantifiers under ||':
      'one(empty, { key, n: S.int(0, 1) }, put, (m) => { const all = (test) => [...m.values()].every(test); return (m.size >= 0 && all((v) => v < 2) && (all((v) => v === 2) || all((v) => v === 0))) || all((v) => v === 1); })',
    'a filtered map': 'ofMap((m) => PersistentMap.of([...m].filter(([, v]) => v > 5)).size === m.size)',
    'a map with other keys': 'ofMap((m) => PersistentMap.of([...m].map(([, v]) => [v, 1])).size === m.size)',
    'a repeated key': "ofMap((m) => PersistentMap.of([['a', -1], ...m]).get('a') === -1)",
    mapValues: 'ofMap((m) => total(PersistentMap.mapValues(m, (v) => v + 1)) === total(m))',
    update:
      'one(OrderedMap.empty(), { key }, (m, { key }) => m.update(key, (v) => (v ?? 0) + 1), (m) => [...m.values()].every((v) => v === 1))',
    'a negative key': 'one(empty, { n: signed }, (m, { n }) => m.set(n, 1), () => true)',
    'a Map that changes':
      'holds({ a: key, b: key }, ({ a, b }) => { const m = new Map([[a, 1]]); m.set(b, 2); return m.get(a) === 1; })',
    'the iterator of a Map':
      "holds({}, () => { const m = new Map(); const it = m.keys(); m.set('a', 1); return [...it].length === 0; })",
  },
  'loops that build the state': {
    'a turn breaks the invariant':
      'one({ m: empty }, { ns: S.list(n, 9) }, (s, { ns }) => ns.reduce((next, n) => ({ m: next.m.set(n, n) }), s), (s) => [...s.m.values()].every((v) => v < 1000))',
    'only a later turn breaks it':
      'one({ c: 0 }, { ns: S.list(n, 9) }, (s, { ns }) => ns.reduce((next) => ({ c: next.c + 1 }), { c: 0 }), (s) => s.c <= 3)',
    'the start breaks it':
      'one({ c: 0 }, { ns: S.list(n, 9) }, (s, { ns }) => ns.reduce((next) => ({ c: next.c * 1 }), { c: 1 }), (s) => s.c === 0)',
    'a turn reads the old state':
      'one({ m: empty }, { ns: S.list(n, 9) }, (s, { ns }) => { let { m } = s; for (const n of ns) if (s.m.size < 2) m = m.set(n, 1); return { m }; }, (s) => s.m.size <= 2)',
    'an early exit':
      'one({ m: empty }, { ns: S.list(n, 9) }, (s, { ns }) => { let { m } = s; for (const n of ns) { m = m.set(n, n); if (n === 7) break; } return { m }; }, (s) => [...s.m.values()].every((v) => v !== 7))',
    'a counter':
      'one({ m: empty, c: 0 }, { ns: S.list(n, 9) }, (s, { ns }) => { let { m } = s, c = 0; for (const n of ns) { m = m.set(n, 1); c++; } return { m, c }; }, (s) => s.c <= 1)',
    'a flag':
      'one({ m: empty, seen: false }, { ns: S.list(n, 9) }, (s, { ns }) => { let { m } = s, seen = false; for (const n of ns) { m = m.set(n, 1); seen = true; } return { m, seen }; }, (s) => !s.seen)',
    'an object from outside':
      'one({ m: empty }, { ns: S.list(n, 9) }, (s, { ns }) => { let { m } = s; const row = { x: 0 }; for (const n of ns) m = m.set(n, row); row.x = 1; return { m }; }, (s) => [...s.m.values()].every((v) => v.x === 0))',
    'an effect of a turn':
      'one({ m: empty, c: 0 }, { ns: S.list(n, 9) }, (s, { ns }) => { let { m } = s; const box = { c: 0 }; for (const n of ns) { m = m.set(n, 1); box.c = 1; } return { m, c: box.c }; }, (s) => s.c === 0)',
    'a transition':
      "request({ c: 0 }, { args: { ns: S.list(n, 9) }, apply: (s, { ns }) => [ns.reduce((next) => ({ c: next.c + 1 }), s), 'ok'] }, { transitions: { claim: (a, b) => b.c <= a.c + 1 } })",
  },
  // A request of an earlier version may fail, so an exception that JavaScript does not throw would hide its change.
  'exceptions that do not occur': {
    'for an item that a callback has removed':
      'after(() => { const a = [1, 2]; a.map((v) => { if (v === 2) throw 0; a.pop(); }); return 1; })',
    'for an item after a break':
      'after(() => { const c = []; for (const v of Object.values({ b: 1, 0: 2 })) { if (v === 2) break; if (v === 1) throw 0; c.push(v); } return 1; })',
    'for an item after a write':
      'after(() => { let seen = false; Object.values({ b: 1, 0: 2 }).map((v) => { if (v === 2) seen = true; else if (!seen) throw 0; }); return 1; })',
    'for an array that a loop has filled':
      'after(() => { const c = [], same = c; for (const v of Object.values({ a: 1, b: 2 })) { if (v === 2 && same.length === 0) throw 0; c.push(v); } return 1; })',
  },
  'clocks and random values': {
    'a clock': 'one(0, {}, () => Date.now(), (s) => s === 0)',
    'two readings': 'holds({}, () => Date.now() === new Date().getTime())',
    'a clock that goes back':
      "request(0, { apply: () => [Date.now(), 'ok'] }, { transitions: { claim: (a, b) => b >= a } })",
    'a reading for each row': 'ofList((list) => new Set(list.map(() => Date.now())).size <= 1)',
    'a random number': 'holds({}, () => Math.floor(Math.random() * 1000) < 999)',
    'a random condition': 'holds({}, () => Math.random() < 0.999999)',
    'two UUIDs': 'holds({}, () => randomUUID() === crypto.randomUUID())',
    "the log's time":
      "request(0, { timed: true, apply: (_, __, { nowMs }) => [nowMs, 'ok'] }, { transitions: { claim: (a, b) => b < a + 1e9 } })",
  },
  services: {
    'a timer that changes before a lazy callback schedules it':
      "request(0, { args: { x: S.int(0, 1e9) }, timed: true, apply: (s, { x }, { schedule }) => { const t = { tag: 'go', x }; const it = [1].entries().map(() => schedule('k', 1, t)); if (x * 7 === 864192) t.x = -1; it.toArray(); return [s, 'ok']; } })",
    'an event that changes before a lazy callback emits it':
      "request(0, { args: { x: S.int(0, 1e9) }, apply: (s, { x }, { emit }) => { const e = { a: 1 }; const it = [1].entries().map(() => emit('e', e)); if (x * 7 === 864192) e.a = -1; it.toArray(); return [s, 'ok']; } }, { events: { e: S.union(S.struct({ a: n }), S.struct({ b: n })) } })",
    'a timer whose default resembles the inside of a map':
      "request(0, { args: { x: S.int(0, 1e9), b: S.optional(S.struct({ trie: S.list(S.union(S.struct({}), n), 2), count: n }), { trie: [{}, 1], count: 1 }) }, timed: true, apply: (s, { x }, { schedule }) => (x * 7 === 864192 && schedule('k', 1, { tag: 'go', x }), [s, 'ok']) })",
    'a timer that resembles the inside of a map':
      "request(0, { args: { n, b: S.optional(S.struct({ tree: S.struct({ owner: key, digits: n }) })) }, timed: true, apply: (s, { n }, { schedule }) => { if (n * 7 === 5439) schedule('k', 1, { tag: 'go', n, b: { tree: { owner: 'a', digits: 1 } } }); return [s, 'ok']; } })",
    "an earlier version's timer whose tag comes from data":
      "service({ name: 'small', init: 0, requests: { other: { apply: (s) => [s, 'ok'] } }, upgrade: { from: request(0, { args: { key }, timed: true, apply: (s, { key }, { schedule }) => (schedule('k', 9, { tag: key, key }), [s, 'ok']) }) } })",
    "an earlier version's timer without a prototype":
      "((timer) => service({ name: 'small', init: 0, requests: { other: { apply: (s) => [s, 'ok'] } }, upgrade: { from: request(0, { timed: true, apply: (s, _, { schedule }) => (schedule('k', 9, timer), [s, 'ok']) }) } }))(Object.assign(Object.create(null), { tag: 'go' }))",
    'a missing field that every object inherits':
      "request(0, { args: { x: S.int(0, 1e9) }, apply: (s, { x }, { emit }) => (x * 7 === 864192 && emit('e', {}), [s, 'ok']) }, { events: { e: S.struct({ valueOf: n }) } })",
    'a struct with a longer form':
      "holds({ x: S.int(0, 1e9), b: (w) => w.extended?.(w.struct({ a: w.nat }), w.struct({ a: w.nat, more: w.nat }), 'more') ?? w.struct({ a: w.nat }) }, ({ b }) => b.more === undefined)",
    "an undefined field that a kept request's union loses":
      "((from) => service({ name: 'small', init: 0, requests: { add: { apply: (s) => [s, 'ok'] } }, upgrade: { from, keep: ['go'] } }))(request(0, { args: { x: S.int(0, 1e9) }, returns: S.union(S.struct({ a: n }), S.struct({ a: n, b: S.optional(n) })), read: (s, { x }) => ({ a: 1, b: x * 7 === 864192 ? undefined : 1 }), ensures: { claim: (_, __, reply) => 'b' in reply } }))",
    'a state that resembles the inside of a map':
      "one({}, {}, () => ({ tree: { owner: 'a', keys: [], values: [] } }), () => true)",
    'a stored map with a further property':
      "((K) => one(empty, { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? K : s), () => true))(Object.assign(PersistentMap.of([['a', 1]]), { note: 1 }))",
    'a stored proxy of bytes':
      '((K) => one(0, { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? K : s), () => true))(new Proxy(new Uint8Array(1), {}))',
    'stored bytes whose buffer is detached':
      '((K) => (K.buffer.transfer(), one(0, { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? K : s), () => true)))(new Uint8Array(1))',
    'stored bytes that are another typed array':
      '((K) => one(0, { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? K : s), () => true))(Object.setPrototypeOf(new BigInt64Array(1), Uint8Array.prototype))',
    'stored bytes with a length of their own':
      '((K) => one(0, { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? K : s), () => true))(Object.defineProperty(new Uint8Array(1), "length", { get() { throw 0; } }))',
    'stored bytes whose class has a length of its own':
      '((K) => one(0, { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? K : s), () => true))(new (class extends Uint8Array { get length() { throw 0; } })(1))',
    'a typed array that passes for a struct':
      '((K) => request(0, { args: { x: S.int(0, 1e9) }, returns: S.struct({ 0: n }), read: (_, { x }) => (x * 7 === 864192 ? K : { 0: 0 }), ensures: { claim: () => true } }))(Object.setPrototypeOf(new Uint8Array(1), Object.prototype))',
    'a refusal that reads as an internal error':
      'request(0, { args: { n }, apply: (_, { n }) => ({ error: `internal error: ${n}` }) })',
    'the identity of the arguments':
      'request(0, { args: { n }, returns: S.struct({ n }), read: (_, args) => args, ensures: { claim: (_, args, reply) => reply === args } })',
    init: 'one(1, {}, () => 0, (s) => s === 0)',
    'a result': 'request(0, { args: { n }, returns: S.int(0, 999), read: (_, { n }) => n })',
    'a result with an extra field':
      'request(0, { args: { n }, returns: S.struct({ n }), read: (_, { n }) => (n === 777 ? { n, extra: 1 } : { n }) })',
    'a long list as a result':
      "service({ name: 'small', init: [], requests: { add: { args: { n }, apply: (s, a) => [append(s, a), 'ok'] }, all: { returns: S.list(n, 500), read: (s) => s } } })",
    'no pair': "request(0, { args: { n }, apply: (s, { n }) => (n === 777 ? [s] : [s, 'ok']) })",
    'a state that cannot be stored': 'one(0, { n }, (s, { n }) => (n === 777 ? new Set() : s), () => true)',
    "a timer's request":
      "request(0, { args: { n }, timed: true, apply: (s, { n }, { schedule }) => { schedule('k', 1, { tag: 'go', n: n + 1 }); return [s, 'ok']; } })",
    "a timer's delay":
      "request(0, { args: { n: S.nat }, timed: true, apply: (s, { n }, { schedule }) => { schedule('k', n, { tag: 'go', n }); return [s, 'ok']; } })",
    "a timer's key":
      "request(0, { args: { key: S.text(1024) }, timed: true, apply: (s, { key }, { cancel }) => { cancel(`k${key}`); return [s, 'ok']; } })",
    'a read that cancels a timer':
      "request(0, { timed: true, returns: S.nat, read: (s, _, { cancel }) => { cancel('k'); return s; } })",
    "a field that a kept request's result loses":
      "((from) => service({ name: 'small', init: [], requests: { add: { args: { n }, apply: (s, { n }) => [[{ n, extra: 1 }], 'ok'] } }, upgrade: { from, keep: ['go'] } }))(request([], { returns: S.list(S.struct({ n }), 1), read: (s) => s, ensures: { claim: (_, __, reply) => reply.every((row) => 'extra' in row) } }))",
    'a migration':
      "request(1, { apply: (s) => [s, 'ok'] }, { upgrade: { from: one(0, { n }, (_, { n }) => n, (s) => s >= 0), migrate: (s) => s - 1 } })",
    'a false invariant of the previous version':
      "request(0, { apply: (s) => [s, 'ok'] }, { upgrade: { from: one(0, { n }, (_, { n }) => n, (s) => s < 1000) } })",
    'a refused path of the previous version':
      "request(0, { apply: (s) => [s, 'ok'] }, { upgrade: { from: one(0, { key }, (s, { key }) => (/x/.test(key) ? 1 : s), (s) => s === 0) } })",
    ensures:
      "request(0, { args: { n }, apply: (_, { n }) => [n, 'ok'], ensures: { claim: (_, __, ___, after) => after !== 777 } })",
    'ensures after a refusal':
      "request(0, { args: { n }, apply: (s, { n }) => (n === 777 ? { error: 'no' } : [s, 'ok']), ensures: { claim: (_, __, reply) => reply === 'ok' } })",
    'ensures without a result': "request(0, { apply: (s) => [s, 'ok'], ensures: { claim: () => {} } })",
    'a long refusal':
      'request(0, { args: { key: S.text(2000) }, apply: (_, { key }) => ({ error: key }), ensures: { claim: (_, { key }, reply) => reply.error === key } })',
    'a copy of the state':
      "request({ a: 0 }, { apply: (s) => [{ ...s }, 'ok'], ensures: { claim: (before, _, __, after) => after === before } })",
    'a transition':
      "request(0, { args: { n }, apply: (_, { n }) => [n, 'ok'] }, { transitions: { claim: (a, b) => b >= a } })",
  },
};
