/**
 * Guards the public API. api/README.md describes the files and the rules.
 *
 *   node scripts/api-report.mjs check              fails on a breaking change, or if api/current is out of date
 *   node scripts/api-report.mjs update             rewrites api/current, then fails on a breaking change
 *   node scripts/api-report.mjs freeze NAME [DIR]  saves the API of the built checkout DIR as api/releases/NAME
 *
 * It reads the project in the working directory, which must be built.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { commandsOf } from './api/commands.mjs';
import { commandBreaksBetween } from './api/compare-commands.mjs';
import { declarationBreaks, errorsIn } from './api/compare-declarations.mjs';
import { declarationsOf } from './api/declarations.mjs';
import { documentedNamesOf, isDocumented } from './api/documented.mjs';
import { acceptedIn, unaccepted } from './api/known-breaks.mjs';

const root = process.cwd();
const currentDirectory = 'api/current';
const releasesDirectory = 'api/releases';
const knownBreaksFile = 'api/known-breaks.txt';
const documentedFile = 'documented.txt';
const files = { declarations: 'exports.d.ts', commands: 'commands.json' };

/** JSON with each flag, argument and list of words on one line. */
const jsonText = (value) =>
  `${JSON.stringify(value, undefined, 2)
    .replace(/(?<="(?:choices|--[\w-]+)": )\[[^\]]*\]/g, (list) => list.replace(/\s+/g, ' '))
    .replace(
      /\{\s+"(?:value": "(?:none|required|optional)"|name": "[^"]*",\s+"(?:mandatory|variadic|choices))[^}]*\}/g,
      (one) => one.replace(/\s+/g, ' '),
    )}\n`;

const reportOf = (checkout) => ({ declarations: declarationsOf(checkout), commands: jsonText(commandsOf(checkout)) });

const read = (directory) =>
  Object.fromEntries(Object.entries(files).map(([part, name]) => [part, readFileSync(join(directory, name), 'utf8')]));

const write = (directory, report) => {
  const errors = errorsIn(root, report.declarations);
  if (errors.length > 0) throw new Error(`The declaration report does not compile:\n${errors.join('\n')}`);
  mkdirSync(directory, { recursive: true });
  for (const [part, name] of Object.entries(files)) writeFileSync(join(directory, name), report[part]);
};

/** The breaking changes since the last release. Only its frozen report counts, so `update` cannot hide one. */
const breakProblems = (report) => {
  const names = existsSync(releasesDirectory) ? readdirSync(releasesDirectory) : [];
  const name = names.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).at(-1);
  if (name === undefined) return [`${releasesDirectory} holds no release to compare with. Restore it from git.`];
  const directory = join(releasesDirectory, name);
  const release = read(directory);
  const documented = new Set(readFileSync(join(directory, documentedFile), 'utf8').split(/\s+/));
  const breaks = declarationBreaks(root, release.declarations, report.declarations);
  const found = [
    ...breaks.filter((finding) => isDocumented(finding, documented)),
    ...commandBreaksBetween(JSON.parse(release.commands), JSON.parse(report.commands)),
  ];
  return unaccepted(new Map([[name, found]]), existsSync(knownBreaksFile) ? acceptedIn(knownBreaksFile) : []);
};

const staleProblems = (report) => {
  const saved = existsSync(currentDirectory) ? read(currentDirectory) : {};
  return Object.entries(files)
    .filter(([part]) => saved[part] !== report[part])
    .map(([, name]) => `${currentDirectory}/${name} is out of date. Run \`npm run api:update\` and commit the result.`);
};

const commands = {
  check: () => {
    const report = reportOf(root);
    return [...breakProblems(report), ...staleProblems(report)];
  },
  update: () => {
    const report = reportOf(root);
    write(currentDirectory, report);
    return breakProblems(report);
  },
  freeze: (name = '', checkout = '.') => {
    if (!/^\w[\w.-]*$/.test(name))
      return ['freeze needs the name of the release, as in `npm run api:freeze -- 0.2.0`.'];
    const directory = join(releasesDirectory, name);
    if (existsSync(directory)) return [`${directory} exists. A frozen release is never rewritten.`];
    write(directory, reportOf(resolve(checkout)));
    writeFileSync(join(directory, documentedFile), `${documentedNamesOf(checkout).join('\n')}\n`);
    return [];
  },
};

const [command = '', ...words] = process.argv.slice(2);
const problems = Object.hasOwn(commands, command)
  ? commands[command](...words)
  : [`Unknown command "${command}". Use check, update or freeze.`];
for (const problem of problems) console.error(problem);
if (problems.length === 0) console.log(`api-report: ${command} passed`);
process.exitCode = problems.length === 0 ? 0 : 1;
