/** Finds `--config` in the raw arguments or the environment. */
import { environmentValue } from './environment-flags.js';

/** The value of `--config`, for decisions that come before the flags are parsed. */
export const configPathIn = (argv: readonly string[]): string | undefined => {
  const words = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  const place = words.findLastIndex((word) => word === '--config' || word.startsWith('--config='));
  const given = words[place] === '--config' ? words[place + 1] : words[place]?.slice('--config='.length);
  return given ?? environmentValue('--config');
};
