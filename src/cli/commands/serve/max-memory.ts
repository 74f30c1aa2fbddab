/** The flag `--max-memory`. */
import { Option } from 'commander';
import { quantityIn } from '../../../system/cluster-file/units.js';
import { UsageError } from '../../../system/tools/outcome.js';

/** Redis takes 0 for no limit, and Node's heap flag counts megabytes. Either habit would make the store read-only. */
const bytesMin = 64 * 1024;

/** The flag's value in bytes. Throws a `UsageError`. */
const bytesIn = (text: string): number => {
  const bytes = quantityIn('memoryBytesMax', text);
  if (bytes !== undefined && Number.isSafeInteger(bytes) && bytes >= bytesMin) return bytes;
  throw new UsageError(`--max-memory must be a size of at least 64KiB, such as 512MiB or 2GiB, not "${text}"`);
};

/** The option of `serve`. */
export const maxMemoryOption = (): Option =>
  new Option(
    '--max-memory <size>',
    'memory quota of a key-value store, such as 2GiB (default: about a fifth of the heap limit or a tenth of the container, whichever is less)',
  ).argParser(bytesIn);
