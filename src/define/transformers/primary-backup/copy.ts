/** One copy of the state machine, and what an entry does to it. It is part of the spec. */
import { versionSource } from '../../../spec/version-source.js';
import type { Usage } from '../service-limits.js';
import type { LimitedMachine } from '../state-machine/limits.js';
import type { Entry } from './messages.js';

export interface Copy<A> {
  readonly machine: A;
  /** From protocol version 2 on. */
  readonly usage?: Usage;
}

/** The copy after `entry`, and the reply. An input of the runtime has no reply. */
export const copyAfter = <A>(
  machine: LimitedMachine<A>,
  before: Copy<A>,
  { client, seqno, body, timeMs }: Entry,
): readonly [Copy<A>, Uint8Array | undefined] => {
  const limits = machine.serviceLimits;
  if (limits !== undefined && client === versionSource) {
    const usage = limits.configured(before.usage, before.machine, seqno);
    return [{ machine: before.machine, ...(usage && { usage }) }, undefined];
  }
  const limited = before.usage && limits?.apply(before.usage, before.machine, body, timeMs);
  const { state, reply } = limited ?? machine.apply(before.machine, body, timeMs);
  return [{ machine: state, ...(limited && { usage: limited.usage }) }, reply];
};
