/**
 * The system calls of a UDP socket on 64-bit Linux, through koffi (docs/adr/0026-a-direct-socket.md). Constants and
 * layouts are those of the kernel's interface, which are the same on x64 and arm64.
 */
import { createRequire } from 'node:module';
import { isMainThread } from 'node:worker_threads';

/** Called when a descriptor is ready. A `status` other than 0 reports an error, which ends the polling. */
export type Ready = (status: number) => void;

/** The event loop's watch on one descriptor. */
export interface Poll {
  start(events: { readonly readable: boolean; readonly writable: boolean }, callback: Ready): void;
  close(): void;
}

/** Non-blocking system calls. Each returns -1 on failure, and `errno` gives the reason. */
export interface SystemCalls {
  socket(domain: number, type: number, protocol: number): number;
  setsockopt(fd: number, level: number, name: number, value: Int32Array, bytes: number): number;
  getsockopt(fd: number, level: number, name: number, value: Int32Array, bytes: Int32Array): number;
  bind(fd: number, address: Uint8Array, bytes: number): number;
  connect(fd: number, address: Uint8Array, bytes: number): number;
  getsockname(fd: number, address: Uint8Array, bytes: Int32Array): number;
  sendto(fd: number, data: Uint8Array, bytes: number, flags: number, to: bigint, toBytes: number): number;
  sendmmsg(fd: number, headers: bigint, count: number, flags: number): number;
  recvmmsg(fd: number, headers: bigint, count: number, flags: number, timeout: null): number;
  close(fd: number): number;
  /** Yields the CPU to other threads that are waiting for this core. */
  yield(): number;
  errno(): number;
  /** The native address of `bytes`, valid while they are alive. Passing it is twice as fast as passing a view. */
  addressOf(bytes: Uint8Array): bigint;
  /** Calls back while `fd` can be read. */
  poll(fd: number, callback: Ready): Poll;
}

/** The part of koffi's API that this module uses. */
interface Koffi {
  load(path: null): { func<F>(prototype: string): F };
  errno(): number;
  address(bytes: Uint8Array): bigint;
  readonly node: Pick<SystemCalls, 'poll'>;
}

const callsOf = (koffi: Koffi): SystemCalls => {
  const own = koffi.load(null);
  return {
    socket: own.func('int socket(int, int, int)'),
    setsockopt: own.func('int setsockopt(int, int, int, const void *, uint32_t)'),
    getsockopt: own.func('int getsockopt(int, int, int, void *, void *)'),
    bind: own.func('int bind(int, const void *, uint32_t)'),
    connect: own.func('int connect(int, const void *, uint32_t)'),
    getsockname: own.func('int getsockname(int, void *, void *)'),
    sendto: own.func('int64_t sendto(int, const void *, size_t, int, const void *, uint32_t)'),
    sendmmsg: own.func('int sendmmsg(int, void *, uint32_t, int)'),
    recvmmsg: own.func('int recvmmsg(int, void *, uint32_t, int, void *)'),
    close: own.func('int close(int)'),
    yield: own.func('int sched_yield()'),
    errno: () => koffi.errno(),
    addressOf: (bytes) => koffi.address(bytes),
    poll: (fd, callback) => koffi.node.poll(fd, callback),
  };
};

/** Returns `undefined` on other platforms, if koffi is unusable, or in a worker, whose exit would leak sockets. */
export const loadSystemCalls = (
  load = (): Koffi => createRequire(import.meta.url)('koffi'),
): SystemCalls | undefined => {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch) || !isMainThread) return undefined;
  try {
    const koffi = load();
    return typeof koffi.node.poll === 'function' ? callsOf(koffi) : undefined;
  } catch {
    return undefined;
  }
};

let loaded: { readonly calls: SystemCalls | undefined } | undefined;

/** Caches `loadSystemCalls`. Also returns `undefined` if the environment variable `IRONKEEL_SOCKET` is `node`. */
export const machineCalls = (): SystemCalls | undefined => {
  loaded ??= { calls: process.env.IRONKEEL_SOCKET === 'node' ? undefined : loadSystemCalls() };
  return loaded.calls;
};
