/** `ironkeel/replication/tools`: what any engine adds to the command line. */
export { type EngineTools, serviceTools } from './tools.js';
