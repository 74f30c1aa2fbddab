/** An application that uses some libraries, as a directory that a deployment replaces whole. */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { packageRoot } from '../../src/platform/package-root.js';
import type { Library } from './table.js';

/** One release of the application. */
export interface Image {
  readonly libraries: readonly Library[];
  /** The service's logic. Every reply starts with it. */
  readonly rate: number;
  readonly comment: string;
  /** The directory of a built Ironkeel. */
  readonly ironkeel: string;
}

const serviceText = (
  imports: string,
  names: readonly string[],
  rate: string,
): string => `import { S, service } from 'ironkeel';
${imports}
const request = (name, step) => ({
  args: { n: S.int(0, 1000) },
  returns: S.text(1000),
  apply: (state, { n }) => {
    const [own, text] = step(state.parts[name], n, ${rate});
    // The state depends on every reply so far, so a replica that was wrong once stays different.
    const sum = [...text].reduce((before, letter) => (before * 31 + letter.codePointAt(0)) % 1000003, state.sum);
    return [{ parts: { ...state.parts, [name]: own }, sum }, [${rate}, sum, text].join(' ')];
  },
});
export default service({
  name: 'shop',
  init: { parts: { ${names.map((name) => `${name}: {}`).join(', ')} }, sum: 0 },
  requests: { ${names.map((name) => `${name}: request('${name}', ${name})`).join(', ')} },
});
`;

/** A service with the same requests and no libraries, for clients. */
export const interfaceText = (libraries: readonly Library[]): string => {
  const names = libraries.map(({ name }) => name);
  return serviceText(names.map((name) => `const ${name} = (own) => [own, ''];`).join('\n'), names, '0');
};

const extensionOf = (libraries: readonly Library[]): string => (libraries.some(({ loader }) => loader) ? 'ts' : 'mjs');

/** The service's module, relative to the image. */
export const serviceFile = (libraries: readonly Library[]): string => `./service.${extensionOf(libraries)}`;

/** Node's flags for every process of the image. */
export const nodeFlags = (libraries: readonly Library[]): readonly string[] =>
  libraries.flatMap(({ loader }) => (loader === undefined ? [] : ['--import', loader]));

/** `node server.mjs ID DATA-DIRECTORY` embeds a node, and logs its events as `ironkeel serve` does. */
const serverText = (imports: string): string => `import { serve } from 'ironkeel';
${imports}
const [id, dataDir] = process.argv.slice(2);
const onEvent = ({ event, fields }) => console.error(JSON.stringify({ event, ...fields }));
const exit = (code, error) => {
  console.error(error.message);
  process.exit(code);
};
const node = await serve('cluster.yaml', { node: id, dataDir, traceDir: '..', onEvent }).catch((error) => exit(2, error));
process.on('SIGTERM', () => node.close().then(() => process.exit(0)));
node.stopped.then((error) => error && exit(1, error));
`;

/** `node apply.mjs STATE REQUESTS` executes requests without a node. Its last line has the state and the replies. */
const applyText = (service: string): string => `import api from '${service}';
let state = JSON.parse(process.argv[2]) ?? api.init;
const replies = JSON.parse(process.argv[3]).map((request) => {
  const [next, reply] = api.apply(state, request);
  state = next;
  return reply;
});
console.error(JSON.stringify({ state, replies }));
`;

const filesOf = ({ libraries, rate, comment }: Image): Readonly<Record<string, string>> => {
  const fileOf = (library: Library, role: string): string => `./${library.name}-${role}.${extensionOf([library])}`;
  const steps = libraries.map((one) => `import { step as ${one.name} } from '${fileOf(one, 'step')}';`);
  const imports = [...steps, "import { rate } from './rate.mjs';", `// ${comment}`].join('\n');
  const names = libraries.map(({ name }) => name);
  return {
    'package.json': '{ "type": "module" }',
    'rate.mjs': `export const rate = ${rate};`,
    [serviceFile(libraries)]: serviceText(imports, names, 'rate'),
    'server.mjs': serverText(libraries.map((one) => `import '${fileOf(one, 'program')}';`).join('\n')),
    'apply.mjs': applyText(serviceFile(libraries)),
    ...Object.fromEntries(
      libraries.flatMap((one) => [
        [fileOf(one, 'step'), one.module],
        [fileOf(one, 'program'), one.program],
        ...Object.entries(one.files?.(rate) ?? {}),
      ]),
    ),
  };
};

/** Replaces `directory` with the image, and with `config` as its `cluster.yaml`. The packages are links. */
export const unpack = (directory: string, image: Image, config: string): void => {
  rmSync(directory, { recursive: true, force: true });
  for (const [name, text] of Object.entries({ ...filesOf(image), 'cluster.yaml': config })) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  mkdirSync(join(directory, 'node_modules'));
  symlinkSync(image.ironkeel, join(directory, 'node_modules', 'ironkeel'));
  for (const library of image.libraries)
    symlinkSync(join(packageRoot, 'node_modules', library.package), join(directory, 'node_modules', library.package));
};
