/** Nodes that run their protocol directly. Any system can be deployed this way, even before it has host code. */
import type { ActionRecord } from '../../host/action-record.js';
import type { ActionProtocol, ActionStep } from '../../protocol/actions.js';
import { hostedBy, type NodeDefinition, type SystemDefinition } from '../definition.js';
import type { Component } from '../host/host-refinement.js';
import type { HostTypes } from '../system-types.js';
import { ProtocolRunner } from './protocol-runner.js';

/** The types of a system whose nodes run the protocol directly. */
export type Alone<T extends HostTypes> = Omit<T, 'host' | 'action'> & {
  readonly host: ProtocolRunner<T['constants'], T['state'], T['message']>;
  readonly action: ActionRecord;
};

const wholeState = <S>(): Component<{ readonly state: S }, S> => ({
  kind: 'persistent',
  name: 'state',
  host: ({ state }) => state,
  protocol: (state) => state,
});

/** A variant of `definition` whose node runs the protocol itself instead of the host code, starting in `state`. */
export const continuedAlone = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  state: T['state'],
): SystemDefinition<T> => {
  const { restore: _, understudy, refinement, ...same } = definition;
  return {
    ...same,
    createHost: (_constants, me) => understudy?.(me, state) as never,
    refinement: { ...refinement, components: [wholeState() as never] },
  };
};

/** Defines a system whose nodes run the protocol directly, without host code. */
export const alone = <T extends HostTypes>(nodes: NodeDefinition<T>): SystemDefinition<Alone<T>> => {
  const definition = nodes as unknown as NodeDefinition<Alone<T>>;
  const protocol = nodes.protocol as unknown as ActionProtocol<
    T['constants'],
    T['state'],
    T['message'],
    ActionStep<T['message']>
  >;
  const hosted = hostedBy(definition, {
    createHost: (constants, me) => new ProtocolRunner(protocol, me, protocol.init(constants, me), nodes.answersFirst),
    components: [wholeState()],
  });
  return { ...hosted, runsProtocol: true };
};
