/** Checks each request that a host executes against the spec: it executes once, with the right outcome. */
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import type { ServiceCheck } from '../../../src/refinement/host/host-refinement.js';
import { equalValues } from '../../../src/refinement/values/index.js';
import { holds, violated } from '../../../src/spec/check.js';
import { O } from '../../../src/spec/prelude.js';
import type { HostState } from '../protocol/protocol.js';
import { textOfKey } from '../shared/commands.js';
import type { Configuration } from '../shared/configuration.js';
import { hostsMax, type Message, textOfSession } from '../shared/messages.js';
import { type KvSpec, kvService, requestKey, writeKey } from '../spec.js';
import { replyIn } from './history/history.js';
import { specStepsOf } from './spec-steps.js';
import type { KvTypes } from './types.js';

/** The spec state before a request, restricted to the request's keys and its write record. */
const serviceBefore = (
  { table, ends, sessions, constants, watched, index }: HostState,
  { session, seqno, command }: Message<'request'>,
  keys: readonly string[],
): KvSpec => {
  const key = textOfKey(command.key);
  const record = sessions.get(textOfSession(session))?.records.find((r) => r.seqno === seqno);
  const current = keys.flatMap((one): [string, number][] => {
    const version = watched?.versions.get(one);
    return version === undefined ? [] : [[one, version]];
  });
  const highest = ((watched?.issued ?? 0) - 1) * hostsMax + index;
  return {
    watched: { current: PersistentMap.of(current), highest: PersistentMap.of([[index, highest]]) },
    hosts: PersistentMap.of([[constants.me, true as const]]),
    table: PersistentMap.of(
      keys.flatMap((one): [string, Uint8Array][] => {
        const value = table.get(one);
        return value === undefined ? [] : [[one, value]];
      }),
    ),
    mortal: PersistentMap.of(keys.filter((one) => ends.has(one)).map((one) => [one, true as const])),
    executed: PersistentMap.of(record === undefined ? [] : [[writeKey(session, seqno, key), true as const]]),
    outcomes: PersistentMap.of(record === undefined ? [] : [[requestKey(session, seqno), [record.outcome]]]),
  };
};

/** Checks the requests that a host executes. */
export const requestService = (c: Configuration): ServiceCheck<KvTypes> => {
  const service = kvService(c);
  return ({ before, step, after, sends }) => {
    if (step.tag !== 'request') return undefined;
    const reply = replyIn({ sends });
    if (
      reply === undefined &&
      after.table === before.table &&
      after.ends === before.ends &&
      after.watched === before.watched
    )
      return undefined;
    const { packet } = step;
    const { session, seqno, command } = packet.message;
    const { keys, steps } = specStepsOf({ before, after, consumed: packet, sends });
    let spec = serviceBefore(before, packet.message, keys);
    for (const one of steps) {
      const next = service.next(spec, one);
      if (O.isSome(next)) spec = next.value;
    }
    const outcomes = spec.outcomes.get(requestKey(session, seqno)) ?? [];
    const named = new Set(keys);
    const isRight =
      keys.every((key) => equalValues(after.table.get(key), spec.table.get(key))) &&
      keys.every((key) => after.ends.has(key) === spec.mortal.has(key)) &&
      keys.every((key) => after.watched?.versions.get(key) === spec.watched?.current.get(key)) &&
      [...after.table.diff(before.table), ...after.ends.diff(before.ends)].every((changed) => named.has(changed)) &&
      reply !== undefined &&
      outcomes.some((outcome) => equalValues(outcome, reply.outcome));
    if (isRight) return holds;
    return violated('NOT_AS_SPECIFIED', 'the protocol executes a request as the spec says, once, on its keys alone', {
      ...{ client: packet.source, session: textOfSession(session), seqno, command: command.tag },
    });
  };
};
