/** The license notices that must accompany bundled libraries. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The packages that the modules at these paths belong to. */
export const librariesIn = (moduleIds) =>
  [...new Set(moduleIds.flatMap((id) => /.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/.exec(id)?.[1] ?? []))].sort();

/** A package's name, version and license. Throws if it has no license file. */
export const noticeOf = (library) => {
  const read = (name) => readFileSync(join('node_modules', library, name), 'utf8');
  const license = readdirSync(join('node_modules', library)).find((name) => /^license$/i.test(name)) ?? 'LICENSE';
  return `${library} ${JSON.parse(read('package.json')).version}\n\n${read(license).replaceAll('\r', '').trim()}\n`;
};
