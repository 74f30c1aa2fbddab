/** The host of a compiled system. It delivers packets to the resources, and runs the processes in turn. */
import type { ActionRecord } from '../../../host/action-record.js';
import type { Host } from '../../../host/host.js';
import type { StepIo } from '../../../host/step/step-io.js';
import { bootSource } from '../../../spec/boot.js';
import type { Packet } from '../../../spec/packet.js';
import { scrambled } from '../shared/choices.js';
import { type Addresses, idleLabelsMax, type NodeLayout, type ProcessState, type Variables } from '../shared/layout.js';
import { type NodeMessage, replyOf, requestOf, statusOf } from '../shared/messages.js';
import { type ArgumentCheck, errorResult } from '../shared/rejection.js';
import { dataIn } from '../values/parse.js';
import { textOf } from '../values/text.js';
import type { CompiledSpec } from './compiled.js';
import { HostProcess } from './process.js';
import { NodeResources } from './resources.js';

type Io = StepIo<NodeMessage, ActionRecord>;

const packetsMax = 256;

/** The labels that a process may run before the next process has its turn. */
const turnLabelsMax = 1024;

/** A step ends after this many actions, even if a process never blocks. */
const stepActionsMax = 4096;

export class CompiledNode implements Host<NodeMessage, ActionRecord> {
  variables: Variables;
  readonly processes: readonly HostProcess[];
  readonly resources: NodeResources;
  /** Labels that have run since the process started. */
  labelCount = 0;
  readonly #layout: NodeLayout;
  readonly #addresses: Addresses;
  readonly #checkArguments: ArgumentCheck;
  /** Grows whenever something happens that a blocked process may be waiting for. */
  #effects = 0;
  #actionsLeft = 0;
  #isUnfinished = false;

  constructor(layout: NodeLayout, addresses: Addresses, compiled: CompiledSpec, checkArguments: ArgumentCheck) {
    const labels = compiled(layout.runtime);
    this.#layout = layout;
    this.#addresses = addresses;
    this.#checkArguments = checkArguments;
    this.variables = layout.variables;
    this.resources = new NodeResources(layout, addresses);
    this.processes = layout.processes.map((_, i) => new HostProcess(layout, i, labels, this.resources));
  }

  get nodes(): Addresses['nodes'] {
    return this.#addresses.nodes;
  }

  get processStates(): ProcessState[] {
    return this.processes.map(({ state }) => state);
  }

  next(io: Io): void {
    const packets = io.receiveAll(packetsMax);
    this.resources.nowMs = io.clock();
    for (let index = 0; index < packets.length; index++)
      this.#complete(io, { action: this.#deliver(packets[index] as Packet<NodeMessage>), index });
    this.#effects++;
    this.#actionsLeft = stepActionsMax;
    do {
      const effects = this.#effects;
      this.#tick(io);
      for (const process of this.processes) if (process.blockedAt !== this.#effects) this.#run(io, process);
      this.#acquire(io);
      this.#isUnfinished = this.#effects !== effects;
    } while (this.#isUnfinished && this.#actionsLeft > 0);
  }

  /** Every process is blocked once a step has finished, so only a packet or a resource's timer can change that. */
  wakeAtMs(): number {
    return this.#isUnfinished ? 0 : this.resources.dueAtMs();
  }

  /** Returns the name of the action. */
  #deliver({ source, message }: Packet<NodeMessage>): string {
    const { resources } = this;
    switch (message.tag) {
      case 'resource': {
        const node = this.#addresses.nodes.indexOf(source) + 1;
        if (node === 0) return 'ignore';
        const payload = dataIn(message.payload);
        if (payload === undefined || resources.all[message.resource]?.receive?.(node, payload) !== true) this.#drop();
        return 'deliver';
      }
      case 'request': {
        const [clients, request] = [resources.all.find((one) => one.request), requestOf(source, message)];
        const problem = this.#checkArguments(request);
        if (problem !== undefined) {
          this.#drop();
          resources.sends.push(replyOf(request.client, request.seqno, { result: errorResult(problem) }));
          return 'refuse';
        }
        if (clients?.request?.(request) === true) return 'request';
        this.#drop();
        return clients?.refuse?.(request) === true ? 'refuse' : 'request';
      }
      case 'statusRequest':
        resources.sends.push([source, statusOf(message.nonce, this.#layout, this.processStates, resources.dropped)]);
        return 'status';
      case 'boot':
        if (source !== bootSource) return 'ignore';
        for (const resource of resources.all) resource.boot?.(message.seed);
        return 'boot';
      default:
        return 'ignore';
    }
  }

  #drop(): void {
    this.resources.dropped++;
    this.resources.sends.length = 0;
  }

  /** Records an action, and releases what it has sent. */
  #complete(io: Io, record: ActionRecord): void {
    const { sends } = this.resources;
    io.record(record);
    for (const [target, message] of sends) io.send(target, message);
    sends.length = 0;
  }

  #completeEffect(io: Io, record: ActionRecord): void {
    this.#complete(io, record);
    this.#effects++;
    this.#actionsLeft--;
  }

  #tick(io: Io): void {
    const { all, nowMs } = this.resources;
    for (let i = 0; i < all.length; i++) {
      if ((all[i]?.dueAtMs?.() ?? Infinity) > nowMs) continue;
      all[i]?.tick?.();
      this.#completeEffect(io, { action: 'tick', witness: i });
    }
  }

  #acquire(io: Io): void {
    const { all, wants, sends } = this.resources;
    for (const [index, wanted] of wants.splice(0)) {
      if (all[index]?.acquire?.(wanted) === true)
        this.#completeEffect(io, { action: 'acquire', witness: [index, textOf(wanted)] });
      else sends.length = 0;
    }
  }

  /**
   * Runs a process until it blocks. Labels without effect are recorded only once it is known that they lead somewhere.
   * If they form a loop, the process takes them back and tries their other choices. If all loop, it waits where it was.
   */
  #run(io: Io, process: HostProcess): void {
    let visited = [process.state];
    const path: (readonly [from: ProcessState, record: ActionRecord])[] = [];
    for (let count = 0; count < turnLabelsMax; count++) {
      const done = process.next(this.variables, scrambled(this.resources.nowMs + this.labelCount), visited);
      if (done === undefined) {
        const last = process.hasLooped ? path.pop() : undefined;
        if (last !== undefined) {
          process.state = last[0];
          continue;
        }
        process.blockedAt = this.#effects;
        this.#record(io, path);
        return;
      }
      if (!done.hasEffect && visited.length <= idleLabelsMax) {
        visited.push(done.state);
        path.push([process.state, done.record]);
      } else {
        this.variables = done.variables;
        this.#record(io, path);
        this.#completeEffect(io, done.record);
        this.labelCount++;
        visited = [done.state];
      }
      process.state = done.state;
    }
    this.#record(io, path);
    this.#effects++;
  }

  /** Records the labels of `path`, and empties it. */
  #record(io: Io, path: (readonly [ProcessState, ActionRecord])[]): void {
    for (const [, record] of path) io.record(record);
    this.labelCount += path.length;
    this.#actionsLeft -= path.length;
    path.length = 0;
  }
}
