/** The engines that are built on Paxos pass the refinement suite. */
import { registeredSuites } from './registered-systems.js';

await registeredSuites('paxos');
