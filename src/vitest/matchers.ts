/** Vitest matchers for checks, packets and hosts. */
import { ComponentComparison } from '../refinement/host/component-comparison.js';
import type { HostRefinement } from '../refinement/host/host-refinement.js';
import type { HostTypes } from '../refinement/system-types.js';
import { equalValues, showValue } from '../refinement/values/index.js';
import type { Check, Violation } from '../spec/check.js';
import type { Packet } from '../spec/packet.js';
import { E } from '../spec/prelude.js';
import type { SentSet, Service } from '../spec/service.js';

/** A matcher's verdict, as vitest takes it. */
export interface Matched {
  readonly pass: boolean;
  readonly message: () => string;
}

const words = ({ code, rule, evidence }: Violation): string => `${code}: ${rule}\n${showValue(evidence, 2000)}`;

const matched = (check: E.Either<Violation, unknown>, what: string): Matched =>
  E.isRight(check)
    ? { pass: true, message: () => `expected ${what} to fail, but it passed` }
    : { pass: false, message: () => words(check.left) };

/** A `SentSet` that compares packets by value. */
const setOf = <M>(packets: readonly Packet<M>[]): SentSet<M> => ({
  has: (packet) => packets.some((p) => equalValues(p, packet)),
  packets: () => packets,
  from: (source) => packets.filter((p) => p.source === source),
});

/** `expect(check).toHold()`: the check found nothing wrong. */
export const toHold = (check: E.Either<Violation, unknown>): Matched => matched(check, 'the check');

/**
 * `expect(packet).toBeJustifiedBy(service, state, sent)`: the service may send the packet in `state`, after clients
 * have sent `sent` (by default nothing).
 */
export const toBeJustifiedBy = <Spec, SpecStep, M>(
  packet: Packet<M>,
  service: Service<Spec, SpecStep, M>,
  state: Spec,
  sent: readonly Packet<M>[] = [],
): Matched =>
  matched(service.justifies(state, packet, setOf(sent)), `the check that ${service.name} justifies the packet`);

/**
 * `expect(host).toRefine(refinement, state)`: the host's state abstracts to the protocol's `state`, compared in full.
 */
export const toRefine = <T extends HostTypes>(
  host: T['host'],
  refinement: HostRefinement<T>,
  state: T['state'],
): Matched => {
  const check: Check = new ComponentComparison(refinement.components).full(host, state);
  return matched(check, `the check that the host refines ${refinement.protocol.name}`);
};
