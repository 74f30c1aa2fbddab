/** For `--import`: logs each module whose URL contains `part` to stderr, as it is loaded. */
export const logModules = (part: string): string =>
  `data:text/javascript,${encodeURIComponent(`
  import { writeSync } from 'node:fs';
  import { registerHooks } from 'node:module';
  registerHooks({
    load: (url, context, next) => {
      if (url.includes('${part}')) writeSync(2, JSON.stringify({ event: 'loaded', url }) + '\\n');
      return next(url, context);
    },
  });
`)}`;
