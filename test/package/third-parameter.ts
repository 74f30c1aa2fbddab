/** The third parameters of requests that compiled under 0.3.0 or 0.4.0. consumers.package.test.ts type-checks them. */
import { S, service } from 'ironkeel';

export const api = service({
  name: 'counter',
  init: 0,
  requests: {
    step: { apply: (n, _args, step = 1) => [n + step, 'ok'] },
    scale: { args: { by: S.nat }, apply: (n, { by }, { offset = 1 } = {}) => [n * by + offset, 'ok'] },
    show: { returns: S.text(20), read: (n, _args, unit = 'm') => n + unit.trim() },
    unused: { apply: (n, _args, _context) => [n, 'ok'] },
    reset: { apply: () => [0, 'ok'] },
    now: { timed: true, apply: (_n, _args, { nowMs }) => [nowMs, 'ok'] },
    // @ts-expect-error The request is not timed.
    untimed: { apply: (_n, _args, { nowMs }) => [nowMs, 'ok'] },
  },
});
