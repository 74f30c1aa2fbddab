/** `ironkeel/client`: building blocks for clients, with or without sessions. */
export * from '../spec/index.js';
export { AskingCore, type AskingOutcome, type ClientWords } from './asking.js';
export { AskingClient, type AskingClientOptions } from './asking-client.js';
export { drawToken } from './draw-token.js';
export {
  type BadArgument,
  badArgument,
  type Closed,
  closedError,
  type KeyTooLong,
  type Known,
  keyTooLong,
  overloaded,
  type SessionExpired,
  type SessionFailure,
  sessionExpired,
  type Timeout,
  timedOut,
  timeoutProblem,
  type ValueTooLarge,
  valueTooLarge,
} from './failure.js';
export {
  type GatewayPlace,
  type GatewaySession,
  GatewaySessions,
  type GatewayWords,
  type OpenDoor,
} from './gateway-sessions.js';
export { type GroupMembers, GroupRouter, type GroupRouterEffects } from './group-router.js';
export { openGroupSocket } from './group-transport.js';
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
  type SessionClientOptions,
  SessionPort,
} from './session-port.js';
export { type Numbered, type OpenSession, SessionWindow } from './session-window.js';
export { type Naming, type Seat, SharedSocket, type Tenant } from './shared-socket.js';
export { TimedClient, type TimedPort } from './timed-client.js';
export { type Expiring, WaitingQueue } from './waiting-queue.js';
