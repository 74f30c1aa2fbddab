/** Preloaded into a node, which then keeps 48 MiB for each TCP connection. */
const { subscribe } = require('node:diagnostics_channel');

const kept = [];
subscribe('net.server.socket', () => kept.push(Buffer.alloc(48 * 2 ** 20, 1)));
