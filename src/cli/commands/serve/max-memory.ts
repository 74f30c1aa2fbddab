/** The flag `--max-memory`. */
import { Option } from 'commander';
import { UsageError } from '../../../platform/outcome.js';

/** Redis takes 0 for no limit, and Node's heap flag counts megabytes. Either habit would make the store read-only. */
const bytesMin = 64 * 1024;

/**
 * `Mi` as in Kubernetes, and `mb` as in Redis and Docker, are powers of 1024. A bare `m` is refused, because those
 * three disagree about it.
 */
const sizeForm = /^(\d+(?:_\d{3})*)(?:(\.\d+)? ?([kmgt])(?:ib|i|b)|(?: ?b| )?)$/i;

/** The flag's value in bytes, rounded down. Throws a `UsageError`. */
const bytesIn = (text: string): number => {
  const [, whole = '0', fraction = '', prefix = 'b'] = sizeForm.exec(text) ?? [];
  const bytes = Math.floor(
    Number(whole.replaceAll('_', '') + fraction) * 1024 ** 'bkmgt'.indexOf(prefix.toLowerCase()),
  );
  if (Number.isSafeInteger(bytes) && bytes >= bytesMin) return bytes;
  throw new UsageError(`--max-memory must be a size of at least 64KiB, such as 512MiB or 2GiB, not "${text}"`);
};

/** The option of `serve`. */
export const maxMemoryOption = (): Option =>
  new Option(
    '--max-memory <size>',
    'memory quota of a key-value store, such as 2GiB (default: about 30% of the heap limit or 15% of the container for kv and etcd, and otherwise two thirds of that)',
  ).argParser(bytesIn);
