/** The parts of an inner system, restated for the constants, states and messages of its wrapper. */
import type { ActionTypes } from '../../refinement/definition.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { ClientParts } from '../clients/asked-system.js';
import type { SystemParts } from '../define-system.js';
import { type Envelope, innerPacket } from './envelope.js';
import { claimsOf } from './needs.js';

/** Where a wrapper with the types `O` keeps its inner system, which has the types `T`. */
export interface InnerView<T extends SystemTypes, O extends SystemTypes> extends Envelope<T['message'], O['message']> {
  readonly constants: (constants: O['constants']) => T['constants'];
  readonly state: (state: O['state']) => T['state'];
  /** The inner step that a step takes, if any. With it, the wrapper is checked against the inner system's `proofs`. */
  readonly transition?: (transition: Transition<O>) => Transition<T> | undefined;
  /** For a wrapper that numbers packets: the number for `wrap` in each transmission of a client's request. */
  readonly transmissionNumber?: (request: O['message'], transmission: number) => number;
}

/** The parts that a view alone determines. */
export type ProjectedPart =
  | 'answersFirst'
  | 'claims'
  | 'clients'
  | 'health'
  | 'openerOf'
  | 'said'
  | 'status'
  | 'stepInvariants'
  | 'toleratesClockLeap';

/** Those parts, as far as the inner system has them. */
export type ProjectedParts<O extends ActionTypes & SystemTypes> = Pick<SystemParts<O>, ProjectedPart>;

const projectedClients = <T extends SystemTypes, O extends SystemTypes>(
  { request, answer, recorded, redirect, stamp, call, ...same }: ClientParts<T['message']>,
  { wrap, unwrap, transmissionNumber }: InnerView<T, O>,
): ClientParts<O['message']> => {
  const reading =
    <A>(read: (asked: string, seqno: number, message: T['message']) => A | undefined) =>
    (asked: string, seqno: number, outer: O['message']): A | undefined => {
      const message = unwrap(outer);
      return message && read(asked, seqno, message);
    };
  return {
    ...same,
    request: (asked, seqno) => wrap(request(asked, seqno), seqno),
    ...((stamp ?? transmissionNumber) && {
      stamp: (outer, transmission) => {
        const message = unwrap(outer) as T['message'];
        return wrap(
          stamp?.(message, transmission) ?? message,
          transmissionNumber?.(outer, transmission) ?? transmission,
        );
      },
    }),
    answer: reading(answer),
    ...(recorded && { recorded: reading(recorded) }),
    ...(redirect && { redirect: reading(redirect) }),
    call: (outer) => {
      const packet = innerPacket(unwrap, outer);
      return packet && call(packet);
    },
  };
};

/** Restates `parts` through `view`. */
export const projectedParts = <T extends ActionTypes & SystemTypes, O extends ActionTypes & SystemTypes>(
  parts: SystemParts<T>,
  view: InnerView<T, O>,
): ProjectedParts<O> => {
  const { answersFirst, clients, health, openerOf, said, status, stepInvariants, toleratesClockLeap } = parts;
  const { constants, state, wrap, unwrap } = view;
  const claims = claimsOf(parts);
  return {
    ...(claims && { claims }),
    ...(clients && { clients: (outer) => projectedClients(clients(constants(outer)), view) }),
    ...(health && { health: (outer) => health(state(outer)) }),
    ...(toleratesClockLeap && { toleratesClockLeap: (outer) => toleratesClockLeap(state(outer)) }),
    ...(answersFirst && {
      answersFirst: (packets) => answersFirst(packets.flatMap((packet) => innerPacket(unwrap, packet) ?? [])),
    }),
    ...(openerOf && {
      openerOf: (outer) => {
        const message = unwrap(outer);
        return message && openerOf(message);
      },
    }),
    ...(said && {
      said: (words) => {
        const message = said(words);
        return message && wrap(message, 0);
      },
    }),
    ...(stepInvariants && {
      stepInvariants: stepInvariants.map((invariant) => ({
        ...invariant,
        check: (before, after) => invariant.check(state(before), state(after)),
      })),
    }),
    ...(status && {
      status: {
        request: (nonce) => wrap(status.request(nonce), nonce),
        fieldsIn: (outer, nonce) => {
          const message = unwrap(outer);
          return message && status.fieldsIn(message, nonce);
        },
      },
    }),
  };
};
