/** A resource that reads the text files of one directory: `files["index"]` yields the contents of index.txt. */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { DataError, externalResource } from 'ironkeel/mpcal';

export default externalResource({
  options: ['directory', 'missing'],
  create: ({ options, directory }) => {
    const root = resolve(directory, options.text('directory') ?? '.');
    if (!existsSync(root)) options.refuse('directory', `${root} does not exist; create it`);
    const missing = options.formula('missing', [])?.() ?? '';
    return () => ({
      read: ({ path: [name] }) => {
        if (typeof name !== 'string' || !/^[\w-]+$/.test(name))
          throw new DataError('the name of a file may have only letters, digits, "_" and "-"');
        const file = join(root, `${name}.txt`);
        return existsSync(file) ? readFileSync(file, 'utf8').trimEnd() : missing;
      },
    });
  },
});
