/** msgpackr's decoder without its native addon. The package declares no types for this entry point. */
declare module 'msgpackr/unpack-no-eval' {
  export { Unpackr } from 'msgpackr';
}
