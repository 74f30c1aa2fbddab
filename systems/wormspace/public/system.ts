/** `ironkeel/systems/wormspace/system`: the lower layer of a `stack`. */
export { wormspace } from '../system.js';
