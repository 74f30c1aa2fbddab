/** `ironkeel/client`: building blocks for clients, with or without sessions. */
export * from '../spec/index.js';
export type { ClientWords } from './asking.js';
export { AskingClient, type AskingClientOptions } from './asking-client.js';
export { drawToken } from './draw-token.js';
export {
  type BadArgument,
  badArgument,
  type Closed,
  closedError,
  type Known,
  overloaded,
  type SessionExpired,
  type SessionFailure,
  sessionExpired,
  type Timeout,
  timedOut,
  timeoutProblem,
  type ValueTooLarge,
} from './failure.js';
export { GroupRouter } from './group-router.js';
export { type InFlight, InFlightCore } from './in-flight-core.js';
export { type Ended, type Request, RequestCore } from './request-core.js';
export { type Retry, RetryClock, type RetryOptions } from './retry-clock.js';
export { type Opening, SessionOpener } from './session-opener.js';
export {
  type ClientEffects,
  type ClientMachine,
  type ClientSocketOptions,
  openClientSocket,
  type SessionChoices,
  SessionPort,
} from './session-port.js';
export { type Numbered, type OpenSession, SessionWindow } from './session-window.js';
export { type Naming, type Seat, SharedSocket, type Tenant } from './shared-socket.js';
export { TimedClient, type TimedPort } from './timed-client.js';
export { WaitingQueue } from './waiting-queue.js';
