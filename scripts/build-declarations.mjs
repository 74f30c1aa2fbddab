/** Puts the declarations that an entry point reaches beside the compiled code. The package ships only those. */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const emitted = 'dist/.declarations';
const systems = readdirSync('systems');
const entries = Object.values(JSON.parse(readFileSync('package.json', 'utf8')).exports).flatMap(({ types }) =>
  types === undefined ? [] : systems.map((system) => relative('dist', types.replace('*', system))),
);

// Iterating over a set also visits what is added meanwhile.
const reached = new Set(entries.filter((path) => existsSync(join(emitted, path))));
for (const path of reached) {
  const text = readFileSync(join(emitted, path), 'utf8');
  for (const [, stem, kind] of text.matchAll(/(?:from |import ?\(?)['"](\.[^'"]*)\.([cm]?)js['"]/g)) {
    const imported = join(dirname(path), `${stem}.d.${kind}ts`);
    // A comment may quote an import of the user's project.
    if (existsSync(join(emitted, imported))) reached.add(imported);
  }
  cpSync(join(emitted, path), join('dist', path));
}

for (const directory of ['src', 'systems'])
  for (const name of readdirSync(join('dist', directory), { recursive: true }))
    if (/\.d\.[cm]?ts$/.test(name) && !reached.has(join(directory, name))) rmSync(join('dist', directory, name));
