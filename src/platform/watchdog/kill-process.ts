/** Ends this process from any thread, whatever the main thread is doing. */
import { constants } from 'node:os';

/** What a shell or a container runtime reports for a process that SIGKILL has ended. */
const killedExitCode = 128 + constants.signals.SIGKILL;

/**
 * The kernel discards a SIGKILL that process 1 sends to itself, as in a container without an init process. In a worker,
 * `process.exit` ends only the thread, so that case needs the C library.
 */
export const killProcess = (): void => {
  process.kill(process.pid, 'SIGKILL');
  const { dlopen } = process.getBuiltinModule('node:ffi');
  dlopen(null, { _exit: { arguments: ['i32'], return: 'void' } }).functions._exit(killedExitCode);
};
