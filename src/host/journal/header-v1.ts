/**
 * Reads the header of a version 1 journal, whose blocks have the current format. Its `configuration` was a digest,
 * which is now called `common`, and its cluster could not be reconfigured.
 */
import { firstConfiguration } from '../../network/incarnation-filter.js';

/** The fields of a version 1 header under their current names. */
export const upgradeHeaderV1 = (header: { readonly configuration?: unknown } | null): object => ({
  ...header,
  common: header?.configuration,
  configuration: firstConfiguration,
});
