/** The systems that are built on Raft pass the refinement suite. */
import { registeredSuites } from './registered-systems.js';

await registeredSuites('raft');
