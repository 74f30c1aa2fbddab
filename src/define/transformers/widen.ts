/** Fits actions and checks that were written for some messages into a system with more (see `joinSchemas`). */

import { tagsOf } from '../../network/codec/join.js';
import { codecOf } from '../../network/codec/message-codec.js';
import type { Schema } from '../../network/codec/schema.js';
import { type Action, anyKind } from '../../protocol/actions.js';
import type { ClusterModel, Tagged } from '../../refinement/cluster/cluster.js';
import { liftedCluster } from '../compose/cluster.js';
import { innerPacket } from '../compose/envelope.js';

/** A table of actions whose protocol has the messages `Wide`. */
export type WidenedActions<Table, Wide> = {
  readonly [Name in keyof Table]: Table[Name] extends Action<infer S, infer _M, infer W, infer Fields>
    ? Action<S, Wide, W, Fields>
    : never;
};

/** Adapts what was written for the messages `M` to a system with the messages `Wide`. */
export interface Widening<M extends Tagged, Wide extends Tagged> {
  /** The same actions. One that consumes `anyKind` gets only the messages `M`. */
  actions<Table extends Readonly<Record<string, Pick<Action<never, M>, 'on' | 'types'>>>>(
    table: Table,
  ): WidenedActions<Table, Wide>;
  /** The same invariants, history and spec. They see only the packets with messages `M`. */
  cluster<S, G, Spec, SpecStep>(model: ClusterModel<S, M, G, Spec, SpecStep>): ClusterModel<S, Wide, G, Spec, SpecStep>;
}

/** From the messages of `part` to those of `whole`. Throws a `TypeError` if `whole` lacks one of them. */
export const widen = <Wide extends Tagged, M extends Wide>(part: Schema<M>, whole: Schema<Wide>): Widening<M, Wide> => {
  const [tags, all] = [tagsOf(part), tagsOf(whole)];
  const missing = tags.find((tag) => !all.includes(tag));
  if (missing !== undefined)
    throw new TypeError(`the wider schema has no message "${missing}": make it with joinSchemas from the narrower one`);
  const { encode } = codecOf(part);
  const unwrap = (message: Wide): M | undefined => (tags.includes(message.tag) ? (message as M) : undefined);
  return {
    actions: (table) =>
      Object.fromEntries(
        Object.entries(table).map(([name, action]) => [name, action.on === anyKind ? { ...action, on: tags } : action]),
      ) as never,
    cluster: (model) =>
      liftedCluster(model, {
        state: (state) => state,
        project: (packet) => innerPacket(unwrap, packet),
        delivered: () => true,
        encode,
      }),
  };
};
