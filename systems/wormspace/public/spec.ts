/** `ironkeel/systems/wormspace/spec`: the object that a system names in `uses`. */
export { type Register, registers } from '../spec.js';
