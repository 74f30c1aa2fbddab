/** Action tables for the roles of a node. */
import type { Action } from './actions.js';

/**
 * Turns a table over one role's state into a table over the node's state `S`, which keeps that state in the field
 * `role`. The actions are disabled on nodes where the field is `null`. Spread the result into the table of
 * `protocolOf`, as in `...actionsOfRole<Node>()('server', serverActions)`.
 */
export const actionsOfRole =
  <S>() =>
  <N extends keyof S & string, T extends Readonly<Record<string, Action<NonNullable<S[N]>, { readonly tag: string }>>>>(
    role: N,
    table: T,
  ): {
    readonly [Name in keyof T]: T[Name] extends Action<NonNullable<S[N]>, infer M, infer W, infer F>
      ? Action<S, M, W, F>
      : never;
  } => {
    const entries = Object.entries(table).map(([name, action]): [string, Action<S, { readonly tag: string }>] => {
      if (action.boots) throw new Error(`${name} is an onBoot action of the role ${role}: move it to the node's table`);
      const lifted: Action<S, { readonly tag: string }> = {
        ...action,
        witnesses: action.witnesses as () => readonly unknown[],
        dueMs: (s) => (s[role] == null ? Infinity : action.dueMs(s[role])),
        act: (s, packet, nowMs, witness) => {
          const own = s[role];
          const next = own == null ? undefined : action.act(own, packet, nowMs, witness);
          return next && { state: next.state === own ? s : { ...s, [role]: next.state }, sends: next.sends };
        },
      };
      // Keep `witnesses` unwrapped if it takes no arguments. `ActionTable` recognizes an action without choices by the
      // identity of that function.
      if (action.witnesses.length === 0) return [name, lifted];
      const witnesses: typeof lifted.witnesses = (s, packet, nowMs) =>
        s[role] == null ? [] : action.witnesses(s[role], packet, nowMs);
      return [name, { ...lifted, witnesses }];
    });
    return Object.fromEntries(entries) as never;
  };
