/**
 * Module hooks that load a system once more for each mutant, under addresses that end in `?mutant=N`, so that the rest
 * of the package is loaded, and compiled by the engine, only once. N is a place in the list of mutants; that of no
 * mutant gives the system as it is.
 */
const numberIn = (url) => /\?mutant=(-?\d+)$/.exec(url ?? '')?.[1];

/** What a module of a mutant imports from a system or from the replication library is the mutant's, too. */
const resolve = (specifier, context, next) => {
  const resolved = next(specifier, context);
  const number = numberIn(context.parentURL);
  const own =
    number !== undefined && /\/dist\/(systems|src\/replication)\//.test(resolved.url) && !resolved.url.includes('?');
  return own ? { ...resolved, url: `${resolved.url}?mutant=${number}` } : resolved;
};

/** Changes the one place. */
const load = (mutants, url, context, next) => {
  const loaded = next(url, context);
  const mutant = mutants[numberIn(url)];
  if (mutant === undefined || !url.split('?')[0].endsWith(`/dist/${mutant.file}`)) return loaded;
  const source = Buffer.from(loaded.source).toString();
  return { ...loaded, source: source.slice(0, mutant.start) + mutant.instead + source.slice(mutant.end) };
};

/** The hooks for `module.registerHooks`. */
export const mutantHooks = (mutants) => ({ resolve, load: (url, context, next) => load(mutants, url, context, next) });
