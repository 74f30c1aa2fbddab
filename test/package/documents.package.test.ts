/** What the documents name can be imported, and what they link is in the package. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { describe, expect, it } from 'vitest';
import { packed } from './packed.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const files = (await packed()).files.map(({ path }) => path);
const documents = files.filter((path) => path.endsWith('.md'));

/** Without blocks: these are programs, and type-checked. */
const proseOf = (path: string): string => read(path).replace(/```[\s\S]*?```/g, '');

/** Names that some file of the framework or of a system exports. */
const exportedSomewhere = (): ReadonlySet<string> => {
  const pattern = /^export (?:abstract )?(?:const|class|interface|type|function\*?) (\w+)/gm;
  const names = ['src', 'systems'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts'))
      .flatMap((path) => [...read(join(folder, path)).matchAll(pattern)].map(([, name = '']) => name)),
  );
  return new Set(names);
};

type Entry = string | { readonly types: string };

/** Names that people can import. */
const exportedByDoors = (): ReadonlySet<string> => {
  const { exports } = JSON.parse(read('package.json')) as { readonly exports: Readonly<Record<string, Entry>> };
  const systems = readdirSync(join(root, 'dist/systems'));
  const doors = Object.values(exports).flatMap((entry) =>
    typeof entry === 'string' ? [] : systems.map((system) => join(root, entry.types.replace('*', system))),
  );
  const program = ts.createProgram([...new Set(doors)], { module: ts.ModuleKind.NodeNext, skipLibCheck: true });
  const checker = program.getTypeChecker();
  const names = doors.flatMap((door) => {
    const file = program.getSourceFile(door);
    const symbol = file && checker.getSymbolAtLocation(file);
    if (symbol === undefined) throw new Error(`${door} exports nothing`);
    return checker.getExportsOfModule(symbol).map(({ name }) => name);
  });
  return new Set(names);
};

/** Fields, actions and messages that share their name with something inside. */
const otherThings = [
  'TooLarge',
  'actionOf',
  'activeVersion',
  'answerAgain',
  'chainReplied',
  'collisionProbability',
  'configText',
  'countSeal',
  'cpuMs',
  'createHost',
  'defaultInitValue',
  'deliveriesMax',
  'entriesFrom',
  'failedTimers',
  'inMemory',
  'indexOf',
  'isInteger',
  'keyAt',
  'isRead',
  'noRoom',
  'partOf',
  'pollMs',
  'protocolVersion',
  'quotaBytes',
  'replyBytes',
  'requestBytesMax',
  'requestsRedirected',
  'retryMs',
  'rolledBack',
  'sessionsMax',
  'spreadTrim',
  'takeBack',
  'timeoutMs',
  'upTo',
];

describe('the documents of the package', () => {
  it('mention only importable names, or give their file', () => {
    const [somewhere, doors] = [exportedSomewhere(), exportedByDoors()];
    const lacking = documents.flatMap((path) =>
      // Words in one case alone are names of faults, fields and flags.
      [...proseOf(path).matchAll(/`([A-Za-z]\w*)(?:\([^`]*\))?`/g)]
        .map(([, name = '']) => name)
        .filter((name) => /[a-z][A-Z]/.test(name) && somewhere.has(name) && !doors.has(name))
        .filter((name) => !otherThings.includes(name))
        .map((name) => `${path}: ${name}`),
    );
    expect(lacking).toEqual([]);
    for (const name of ['hostModel', 'PartPool', 'judgeHistory', 'seqNum']) expect(doors).toContain(name);
  });

  it('link only to files in the package', () => {
    const gone = documents.flatMap((path) =>
      [
        ...proseOf(path)
          .replace(/`[^`]*`/g, '')
          .matchAll(/\]\(([^)\s#]+)/g),
      ]
        .map(([, link = '']) => link)
        .filter((link) => !/^[a-z]+:/.test(link))
        .map((link) => relative(root, resolve(root, dirname(path), link)))
        .filter((target) => !files.some((file) => file === target || file.startsWith(`${target}/`)))
        .map((target) => `${path}: ${target}`),
    );
    // The README is also the repository's front page, and these two are of use only in a checkout.
    expect(gone).toEqual(['README.md: ARCHITECTURE.md', 'README.md: CONTRIBUTING.md']);
    expect(documents).toContain('docs/tutorial.md');
    expect(documents.filter((path) => /^(docs\/adr|src|systems)\//.test(path))).toEqual([]);
  });
});
