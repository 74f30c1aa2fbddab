/** Every other registered system passes the refinement suite. */
import { registeredSuites } from './registered-systems.js';

await registeredSuites('others');
