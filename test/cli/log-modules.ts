/** For `--import`: logs each module whose URL contains `part` to stderr, as it is loaded. */
export const logModules = (part: string): string =>
  `data:text/javascript,${encodeURIComponent(`
  import { register } from 'node:module';
  register('data:text/javascript,' + encodeURIComponent(\`
    import { writeSync } from 'node:fs';
    export const load = (url, context, next) => {
      if (url.includes('${part}')) writeSync(2, JSON.stringify({ event: 'loaded', url }) + '\\\\n');
      return next(url, context);
    };
  \`));
`)}`;
