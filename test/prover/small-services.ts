/** Services from short pieces of JavaScript. They are text, so that neither the linter nor Vitest rewrites them. */
import { randomUUID } from 'node:crypto';
import { OrderedMap, PersistentMap, S, service } from '../../src/index.js';
import type { AnyService } from '../../src/services/api.js';

const helpers = `
  const n = S.int(0, 1000), key = S.text(8), signed = S.int(-9, 9), empty = PersistentMap.empty();
  const put = (m, { key, n }) => m.set(key, n);
  const append = (list, { n }) => [...list, n];
  const sum = (list) => list.reduce((a, b) => a + b, 0);
  const total = (m) => sum([...m.values()]);
  const request = (init, go, more) => service({ name: 'small', init, requests: { go }, ...more });
  const one = (init, args, next, claim) =>
    request(init, { args, apply: (s, a) => [next(s, a), 'ok'] }, { invariants: { claim } });
  const holds = (args, claim) => one(true, args, (_, a) => claim(a), (s) => s);
  const rare = (claim) => holds({ x: S.int(0, 1e9) }, ({ x }) => x * 7 !== 864192 || claim());
  const after = (next) => request(0, { apply: (s) => [s, 'ok'] }, { upgrade: {
    from: one(0, { x: S.int(0, 1e9) }, (s, { x }) => (x * 7 === 864192 ? next(s) : s), (s) => s === 0) } });
  const ofList = (claim) => one([], { n }, append, claim);
  const ofMap = (claim) => one(empty, { key, n }, put, claim);
`;

/** `code` is an expression. `one` makes a service of one request and one invariant. */
export const serviceOf = (code: string): AnyService =>
  new Function('S', 'service', 'PersistentMap', 'OrderedMap', 'randomUUID', `'use strict'; ${helpers} return ${code};`)(
    S,
    service,
    PersistentMap,
    OrderedMap,
    randomUUID,
  );
