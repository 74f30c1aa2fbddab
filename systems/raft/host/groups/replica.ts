/** A member's copy of the replicated host: it applies entries and answers reads (GROUPS.md, "Entries"). */
import { E, type EndPoint, groupNameOf, versionSource } from '../../../../src/host/index.js';
import type { CapturedImage, Image, Pieces, Verifier } from '../../shared/core.js';
import type { Group, GroupConstants } from '../../shared/groups/constants.js';
import { type Directory, type Routes, routesOf, withRoster } from '../../shared/groups/directory.js';
import {
  batchCodec,
  bootSeedOf,
  collecting,
  groupImage,
  headCodec,
  type PlainMachine,
} from '../../shared/groups/entries.js';
import type { HostMachine, InnerMessages, MachineIo, ValueMachine } from '../../shared/groups/machine.js';
import type { InnerMessage, Relay, ReplicatedMessage } from '../../shared/groups/messages.js';
import type { Entry } from '../../shared/messages.js';
import { isSplit } from '../../shared/split-image.js';

/** What a replica does to its node. */
export interface ReplicaEffects extends Pick<MachineIo<InnerMessage>, 'touch'> {
  send(target: EndPoint, message: ReplicatedMessage, settled: boolean): void;
  /** The inner host has sent a message to itself. */
  loopBack(message: InnerMessage): void;
}

/** The applied state of a group. `H` is the code of the inner host. */
export class Replica<H extends HostMachine<InnerMessage>> {
  readonly machine: H;
  time = 0;
  started = false;
  directory: Directory = [];
  readonly #constants: GroupConstants;
  readonly #group: Group;
  readonly #inner: InnerMessages;
  readonly #effects: ReplicaEffects;
  /** Whether the inner host's messages leave the node now, and whether they may leave before the step is on disk. */
  #sends = false;
  #isSettled = false;

  constructor(
    constants: GroupConstants,
    group: Group,
    inner: InnerMessages,
    create: (io: MachineIo<InnerMessage>) => H,
    effects: ReplicaEffects,
  ) {
    this.#constants = constants;
    this.#group = group;
    this.#inner = inner;
    this.#effects = effects;
    this.machine = create({ send: (target, message) => this.#send(target, message), touch: effects.touch });
  }

  get routes(): Routes {
    return routesOf(this.#constants, this.directory);
  }

  /** The action that tells the inner host of a change of clocks; `undefined` if it has none. */
  get clockAction(): string | undefined {
    return this.#inner.clockAction?.(this.machine.version ?? 1);
  }

  /** Applies a committed entry. Only a leader sends what the inner host sends. */
  apply({ data, stamp }: Entry, leads: boolean, isSettled: boolean): void {
    const { machine } = this;
    this.#sends = leads;
    this.#isSettled = isSettled;
    if (stamp > this.time) this.time = stamp;
    machine.begin(this.time);
    if (!this.started) {
      const seed = bootSeedOf(this.#group.address, this.time);
      for (const message of this.#inner.firstInputs(seed)) machine.take(versionSource, message);
      this.started = true;
    }
    if (data.length === 0 && this.clockAction !== undefined) machine.perform({ name: this.clockAction, witness: '0' });
    const batch = batchCodec.decode(data);
    if (E.isLeft(batch)) return;
    const { before, inputs, after } = batch.right;
    let { directory } = this;
    for (const action of before) machine.perform(action);
    for (let i = 0; i < inputs.length; i++) {
      const input = this.#inner.inputs.decode(inputs[i] as Uint8Array);
      if (E.isLeft(input)) continue;
      if (input.right.tag === 'roster') directory = withRoster(directory, input.right.roster);
      else machine.take(input.right.source, input.right.message);
    }
    for (const action of after) machine.perform(action);
    this.directory = directory;
  }

  /** Answers a read whose barrier has passed. The result is that of `HostMachine.answer`. */
  answer(source: EndPoint, message: InnerMessage, timeMs: number): unknown {
    this.#sends = true;
    this.#isSettled = false;
    this.machine.begin(Math.max(timeMs, this.time));
    return this.machine.answer(source, message);
  }

  get pieces(): Pieces {
    return collecting(this.machine.piece, this.#storedForm?.wholeImageOf);
  }

  capture(): CapturedImage {
    return groupImage(this, this.machine.capture());
  }

  plainState(): PlainMachine | undefined {
    const { time, started, directory } = this;
    return this.#storedForm && { time, started, directory, inner: this.#storedForm.capture() };
  }

  install(image: Image, verifies?: Verifier): boolean {
    const installed = this.#installInner(image, verifies);
    if (installed === undefined) return false;
    this.time = installed.time;
    this.started = installed.started;
    this.directory = installed.directory;
    return true;
  }

  get #storedForm(): ValueMachine['storedForm'] {
    return (this.machine as ValueMachine).storedForm;
  }

  #installInner(image: Image, verifies: Verifier | undefined): PlainMachine | undefined {
    if (isSplit(image)) {
      const state = image.app as PlainMachine;
      this.#storedForm?.install(state.inner);
      return this.#storedForm && state;
    }
    const decoded = headCodec.decode(image.head);
    if (E.isLeft(decoded)) return undefined;
    const head = decoded.right;
    const verifiesInner = verifies && ((copy: CapturedImage): boolean => verifies(groupImage(head, copy)));
    return this.machine.install(head.inner, image.app as readonly Uint8Array[], verifiesInner) ? head : undefined;
  }

  #send(target: EndPoint, message: InnerMessage): void {
    if (!this.#sends) return;
    const from = this.#group.address;
    const route = this.routes.byAddress.get(target);
    if (route === undefined) {
      // The members of an unknown group are unknown too. The inner host repeats its message.
      if (groupNameOf(target) === undefined)
        this.#effects.send(target, this.#inner.envelope.wrap(message), this.#isSettled);
    } else if (target === from) this.#effects.loopBack(message);
    else {
      const relay: Relay = { tag: 'relay', from, to: target, message };
      for (const { address } of route.roster.members) this.#effects.send(address, relay, false);
    }
  }
}
