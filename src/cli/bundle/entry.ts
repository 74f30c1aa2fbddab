/** The root module of the bundle: what the launcher calls. */
export { main } from '../main.js';
export { onStarted } from './started.js';
