/** Reads node traces of version 1. They lack only `configuration`: clusters could not be reconfigured yet. */
import { firstConfiguration } from '../../network/incarnation-filter.js';

/** The fields of a version 1 trace, with those that later versions added. */
export const upgradeTraceV1 = (trace: object): object => ({ ...trace, configuration: firstConfiguration });
