/** `ironkeel/client`: parts of clients, with sessions and without. */
export * from '../spec/index.js';
export * from './asking.js';
export * from './asking-client.js';
export { drawToken } from './draw-token.js';
export * from './failure.js';
export * from './gateway-sessions.js';
export * from './request-core.js';
export * from './retry-clock.js';
export * from './session-opener.js';
export * from './session-port.js';
export * from './session-window.js';
export * from './shared-socket.js';
export * from './timed-client.js';
export * from './waiting-queue.js';
