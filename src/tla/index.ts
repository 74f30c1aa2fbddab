/** `ironkeel/tla`: checks TLA+ and PlusCal specs, and makes a module the spec of a system. */
export { checkTla, type TlaCheckOptions, type TlaCheckResult } from './check-file.js';
export type { TlaProofOptions, TlaProofResult } from './prove/api.js';
export { proveTla } from './prove/prove.js';
export type { ModuleRun } from './service/module-run.js';
export { type LinkedRun, type LinkTypes, majoritiesOf, provedModule } from './service/proved-module.js';
export {
  type TlaRefinementOptions,
  type TlaServiceOptions,
  type TlaStep,
  tlaRefinement,
  tlaService,
} from './service/service.js';
export { TlaError } from './syntax/source.js';
