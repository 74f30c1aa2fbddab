/** Finds the test files that do more in a campaign than in CI. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';

const importsOf = (file) =>
  [...readFileSync(file, 'utf8').matchAll(/(?:from |import[ (])'(\.[^']*)\.js'/g)].map(([, path]) =>
    join(dirname(file), `${path}.ts`),
  );

/** Maps each TypeScript file in the `directories` to the files that it imports. */
export const importsUnder = (...directories) =>
  new Map(
    directories
      .flatMap((directory) => readdirSync(directory, { recursive: true }).map((name) => join(directory, name)))
      .filter((file) => file.endsWith('.ts'))
      .map((file) => [file, importsOf(file)]),
  );

/**
 * The campaign tier, and every test that imports test/campaign-size.ts, even indirectly. If there are `filters`, a path
 * must contain one of them. Throws if a filter matches nothing.
 */
export const campaignFiles = (filters) => {
  const imports = importsUnder('test');
  const sources = [...imports.keys()];
  const sized = new Set([join('test', 'campaign-size.ts')]);
  for (const reached of sized) for (const [file, imported] of imports) if (imported.includes(reached)) sized.add(file);
  const files = sources.filter((file) => file.endsWith(sized.has(file) ? '.test.ts' : '.campaign.test.ts'));
  const matching = (filter) => {
    const found = files.filter((file) => file.includes(normalize(filter)));
    if (found.length === 0)
      throw new Error(`No campaign test matches "${filter}". Run with only --list to see them all.`);
    return found;
  };
  return filters.length === 0 ? files : [...new Set(filters.flatMap(matching))];
};
