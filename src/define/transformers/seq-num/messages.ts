/** What travels in a system with numbers. */
import { type Schema, schema } from '../../../network/codec/schema.js';
import { bootSource } from '../../../spec/boot.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { versionSource } from '../../../spec/version-source.js';

/** A message of the inner system, and its place among all that its source sent to this target, from 0. */
export interface Numbered<M> {
  readonly tag: 'numbered';
  readonly number: number;
  readonly message: M;
}

export const numberedSchema = <M>(inner: Schema<M>): Schema<Numbered<M>> =>
  schema((S) => S.struct({ tag: S.literal('numbered'), number: S.nat, message: inner(S) }));

/** The packet as the inner system sees it. */
export const unnumbered = <M>({ source, target, message }: Packet<Numbered<M>>): Packet<M> => ({
  source,
  target,
  message: message.message,
});

/** The runtime's inputs never cross the network, so their numbers do not count. */
export const isRuntime = (source: EndPoint): boolean => source === bootSource || source === versionSource;
