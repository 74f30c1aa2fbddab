/** Wraps a host's step IO, to observe it or to inject a bug for a self-test. */
import type { Host } from '../../../host/host.js';
import { delegating } from '../../../host/step/delegating.js';
import type { StepIo, WrappingIo } from '../../../host/step/step-io.js';

/** Patches `next` in place. A wrapper object would hide the host's state from the abstraction function. */
export const steppingOver = <H extends Host<M, W>, M, W>(
  host: H,
  change: (io: StepIo<M, W>) => WrappingIo<M, W>,
): H => {
  const next = host.next.bind(host);
  return Object.defineProperty(host, 'next', { value: (io: StepIo<M, W>) => next(change(io)) });
};

export const losingSends = <M, W>(io: StepIo<M, W>): WrappingIo<M, W> => ({
  ...delegating(io),
  send: () => undefined,
  broadcast: () => undefined,
});

/** Marks every packet as settled, so that none waits for the WAL. */
export const settlingSends = <M, W>(io: StepIo<M, W>): WrappingIo<M, W> => ({
  ...delegating(io),
  send: (target, message) => io.send(target, message, true),
  broadcast: (targets, message) => {
    for (const target of targets) io.send(target, message, true);
  },
});

/** Drops the sends and recorded actions of any step that received no packet. */
export const silentUnlessAsked = <M, W>(io: StepIo<M, W>): WrappingIo<M, W> => {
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
    send: (...sent) => (asked ? plain.send(...sent) : undefined),
    broadcast: (targets, message) => (asked ? plain.broadcast(targets, message) : undefined),
    deliverToSelf: (message) => (asked ? plain.deliverToSelf(message) : toSelf++),
    record: (action) => (asked ? plain.record(action) : undefined),
  };
};

/** Receives after each send, which breaks the reduction obligation. */
export const receivingAfterSends = <M, W>(io: StepIo<M, W>): WrappingIo<M, W> => {
  const send: typeof io.send = (target, message) => {
    io.send(target, message);
    io.receive();
  };
  const broadcast: typeof io.broadcast = (targets, message) => {
    for (const target of targets) send(target, message);
  };
  return { ...delegating(io), send, broadcast };
};
