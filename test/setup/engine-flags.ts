/**
 * `ironkeel simulate` tunes V8 for its whole process, and tests run that command inside their worker. Tuning every
 * worker makes a test independent of the files that ran before it, and shortens the simulations.
 */
import { tuneEngineForSimulation } from '../../src/checks/simulator/v8-flags.js';

tuneEngineForSimulation();
