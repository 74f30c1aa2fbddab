/** The types of a request's context, events and errors. consumers.package.test.ts type-checks them. */
import { type CallError, type RequestContext, S, service } from 'ironkeel';

const events = { counted: S.struct({ by: S.nullable(S.text(64)), note: S.optional(S.text(8), '') }) };

const announce = ({ emit, caller }: RequestContext<typeof events>): void => emit('counted', { by: caller });

export const api = service({
  name: 'counter',
  init: 0,
  events,
  requests: {
    step: {
      errors: { full: { limit: S.nat }, closed: {} },
      apply: (n, _args, context) => {
        if (n > 9) return { error: 'too many', code: 'full', details: { limit: 9 } };
        if (n < 0) return { error: 'closed', code: 'closed' };
        announce(context);
        // @ts-expect-error There is no such event.
        context.emit('other', {});
        // @ts-expect-error The event has another type.
        context.emit('counted', { by: 1 });
        return [n + 1, 'ok'];
      },
    },
    never: { errors: { closed: {} }, apply: () => ({ error: 'closed', code: 'closed' }) },
    // @ts-expect-error The request has no such code.
    undeclared: { apply: (_n) => ({ error: 'closed', code: 'closed' }) },
    // @ts-expect-error The details are missing.
    bare: { errors: { full: { limit: S.nat } }, apply: (_n) => ({ error: 'too many', code: 'full' }) },
    who: { returns: S.nullable(S.text(64)), read: (_n, _args, { caller }) => caller },
    // @ts-expect-error A read cannot emit.
    loud: { returns: S.nat, read: (n, _args, { emit }) => (emit ? n : 0) },
    unused: { apply: (n, _args, _context) => [n, 'ok'] },
    reset: { internal: true, apply: () => [0, 'ok'] },
    now: { timed: true, apply: (_n, _args, { nowMs, caller }) => [caller === null ? nowMs : 0, 'ok'] },
    // @ts-expect-error The request is not timed.
    untimed: { apply: (_n, _args, { nowMs }) => [nowMs, 'ok'] },
  },
});

export const limitIn = (error: CallError): number | undefined => {
  // @ts-expect-error The service has no such code.
  error.hasCode(api, 'other');
  return error.hasCode(api, 'full') ? error.details.limit : undefined;
};
