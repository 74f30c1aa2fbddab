/** Wraps a host's step IO, to observe it or to inject a bug for a self-test. */
import type { Host } from '../../../host/host.js';
import type { StepIo } from '../../../host/step/step-io.js';

/** Patches `next` in place. A wrapper object would hide the host's state from the abstraction function. */
export const steppingOver = <H extends Host<M, W>, M, W>(host: H, change: (io: StepIo<M, W>) => StepIo<M, W>): H => {
  const next = host.next.bind(host);
  return Object.defineProperty(host, 'next', { value: (io: StepIo<M, W>) => next(change(io)) });
};

export const delegating = <M, W>(io: StepIo<M, W>): StepIo<M, W> => ({
  me: io.me,
  links: io.links,
  durability: io.durability,
  syncMs: io.syncMs,
  receiveAll: (countMax) => io.receiveAll(countMax),
  receive: () => io.receive(),
  clock: () => io.clock(),
  send: (target, message, settled) => io.send(target, message, settled),
  broadcast: (targets, message) => io.broadcast(targets, message),
  deliverToSelf: (message) => io.deliverToSelf(message),
  record: (action) => io.record(action),
  touch: (component, key) => io.touch(component, key),
});

export const losingSends = <M, W>(io: StepIo<M, W>): StepIo<M, W> => ({
  ...delegating(io),
  send: () => undefined,
  broadcast: () => undefined,
});

/** Marks every packet as settled, so that none waits for the WAL. */
export const settlingSends = <M, W>(io: StepIo<M, W>): StepIo<M, W> => ({
  ...delegating(io),
  send: (target, message) => io.send(target, message, true),
  broadcast: (targets, message) => {
    for (const target of targets) io.send(target, message, true);
  },
});

/** Drops the sends and recorded actions of any step that received no packet. */
export const silentUnlessAsked = <M, W>(io: StepIo<M, W>): StepIo<M, W> => {
  const plain = delegating(io);
  let asked = false;
  let toSelf = 0;
  return {
    ...plain,
    receiveAll: (countMax) => {
      const packets = io.receiveAll(countMax);
      asked ||= packets.length > 0;
      return packets;
    },
    receive: () => {
      const packet = io.receive();
      asked ||= packet !== undefined;
      return packet;
    },
    send: (target, message) => (asked ? plain.send(target, message) : undefined),
    broadcast: (targets, message) => (asked ? plain.broadcast(targets, message) : undefined),
    deliverToSelf: (message) => (asked ? plain.deliverToSelf(message) : toSelf++),
    record: (action) => (asked ? plain.record(action) : undefined),
  };
};

/** Receives after each send, which breaks the reduction obligation. */
export const receivingAfterSends = <M, W>(io: StepIo<M, W>): StepIo<M, W> => {
  const send: typeof io.send = (target, message) => {
    io.send(target, message);
    io.receive();
  };
  const broadcast: typeof io.broadcast = (targets, message) => {
    for (const target of targets) send(target, message);
  };
  return { ...delegating(io), send, broadcast };
};
