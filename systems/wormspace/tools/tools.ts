/** What WormSpace adds to the command line. */
export { bench } from './bench.js';
export { operations } from './operations.js';
export { service } from './service.js';
