/** Injects an exception into a correct host, so that the protocol takes over as its understudy. */

import type { LoopParts } from '../../host/main-loop.js';
import type { Violation } from '../../spec/check.js';

const message = 'the simulator injected this exception';

/** Whether `violation` reports the injected exception, and not a bug. */
export const isInjected = ({ code, evidence }: Violation): boolean =>
  code === 'HOST_THREW' && evidence.message === message;

/** Makes the host throw in step number `step`, if `mayFail()` is true then. A real bug still stops the node. */
export const failingAt = <M, W>(loop: LoopParts<M, W>, step: number, mayFail: () => boolean): LoopParts<M, W> => {
  let steps = 0;
  return {
    ...loop,
    host: {
      wakeAtMs: () => loop.host.wakeAtMs(),
      next: (io) => {
        if (++steps !== step || !mayFail()) return loop.host.next(io);
        // The node must hand these packets to the understudy.
        io.receiveAll(2);
        throw new Error(message);
      },
    },
    understudy: (violation, record) => (isInjected(violation) ? loop.understudy?.(violation, record) : undefined),
  };
};
