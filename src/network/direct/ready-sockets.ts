/**
 * Moves the work of ready sockets out of the poll callbacks of koffi, the FFI library, which open no callback scope.
 * Node would run no `nextTick` or promise callback after such work. Worse, a native call that calls back, as zlib does
 * on an error, would run them in the middle of it, or abort the process if async hooks are enabled.
 */
import { setImmediate } from 'node:timers';

const ready: (() => void)[] = [];

/** Lets the sockets that the last poll found ready receive and send, unless they already have. */
export const serveReadySockets = (): void => {
  for (let serve = ready.shift(); serve !== undefined; serve = ready.shift()) serve();
};

/** Calls `serve` after the current poll, in the same turn of the event loop. */
export const serveAfterPoll = (serve: () => void): void => {
  // One immediate each, so that a socket that throws does not strand the others.
  if (!ready.includes(serve)) ready.push(serve);
  setImmediate(serveReadySockets);
};
