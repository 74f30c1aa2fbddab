/** What the parts of a host share: the cluster's shape, and the I/O of the current step. */
import type { ActionRecord, EndPoint, StepIo } from '../../../src/host/index.js';
import { type Configuration, quorumOf, usesChain } from '../shared/configuration.js';
import type { WormMessage } from '../shared/messages.js';

export type Io = StepIo<WormMessage, ActionRecord>;

export class Context {
  readonly me: EndPoint;
  readonly parameters: Configuration['parameters'];
  readonly servers: readonly EndPoint[];
  readonly otherServers: readonly EndPoint[];
  /** This node's index among the servers; -1 if it only has a library. */
  readonly index: number;
  readonly quorum: number;
  readonly usesChain: boolean;
  /** Messages between this node's own parts, which the step consumes before it ends. */
  readonly local: WormMessage[] = [];
  io!: Io;
  nowMs = 0;

  constructor(configuration: Configuration, me: EndPoint) {
    this.me = me;
    this.parameters = configuration.parameters;
    this.servers = [...configuration.roles.server];
    this.otherServers = this.servers.filter((server) => server !== me);
    this.index = this.servers.indexOf(me);
    this.quorum = quorumOf(configuration);
    this.usesChain = usesChain(configuration);
  }

  send(target: EndPoint, message: WormMessage): void {
    if (target === this.me) this.local.push(message);
    else this.io.send(target, message);
  }

  sendToServer(index: number, message: WormMessage): void {
    this.send(this.servers[index] as EndPoint, message);
  }

  sendToServers(message: WormMessage): void {
    this.io.broadcast(this.otherServers, message);
    if (this.index >= 0) this.local.push(message);
  }
}
