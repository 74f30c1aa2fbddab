/**
 * Relates the state machine of a replicated host to IronKV's protocol, by reusing the abstraction function of the
 * unreplicated host.
 */
import { projectedComponent } from '../../../src/define/compose/refinement.js';
import type { HostedMachine } from '../../raft/public/transformer.js';
import type { KvHost } from '../host/host.js';
import { KvMachine } from '../host/machine.js';
import type { HostState } from '../protocol/protocol.js';
import type { Configuration } from '../shared/configuration.js';
import type { KvMessage } from '../shared/messages.js';
import { components, counters, health, restore } from './host.js';

const hostOf = ({ host }: KvMachine): KvHost => host;

/** The `machine` option of `replicated(ironkv)`. */
export const kvMachine: HostedMachine<Configuration, HostState, KvMessage, KvMachine> = {
  create: (configuration, me, io) => new KvMachine(configuration, me, io),
  components: components.map((component) => projectedComponent(component, hostOf, (s: HostState) => s)),
  restore: ({ host }, state) => restore(host, state),
  health: ({ host }) => health(host),
  counters: ({ host }) => counters(host),
};
