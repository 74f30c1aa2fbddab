/** The base of a wrapper of the step I/O, which spreads it and replaces some members. */
import type { StepIo, WrappingIo } from './step-io.js';

/** Forwards every member and every argument to `io`. */
export const delegating = <M, W>(io: StepIo<M, W>): WrappingIo<M, W> => ({
  me: io.me,
  links: io.links,
  durability: io.durability,
  syncMs: io.syncMs,
  early: io.early,
  receiveAll: io.receiveAll.bind(io),
  receive: io.receive.bind(io),
  clock: io.clock.bind(io),
  send: io.send.bind(io),
  broadcast: io.broadcast.bind(io),
  deliverToSelf: io.deliverToSelf.bind(io),
  record: io.record.bind(io),
  touch: io.touch.bind(io),
});
