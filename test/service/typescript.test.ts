/** The loader runs TypeScript as tsc does, or refuses it by name and line. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source code
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import ts from 'typescript';
import { afterAll, expect, it } from 'vitest';
import { importModule } from '../../src/services/modules/modules.js';
import { compileTypeScript } from '../../src/services/modules/typescript/compile.js';

const directory = realpathSync(mkdtempSync(join(tmpdir(), 'ironkeel-typescript-')));
afterAll(() => rmSync(directory, { recursive: true }));

const write = (name: string, source: string): string => {
  writeFileSync(join(directory, name), source);
  return join(directory, name);
};

let modules = 0;

/** The module's exports as JSON, which shows the order of keys too, or why it does not load. */
const outcomeOf = async (source: string, extension = 'ts'): Promise<string> => {
  const file = write(`m${modules++}.${extension}`, source);
  const loaded = await importModule(file);
  return loaded._tag === 'Right' ? JSON.stringify(loaded.right) : loaded.left.replace(`${file} cannot be loaded: `, '');
};

const byTsc = (source: string): string =>
  ts.transpileModule(source, { compilerOptions: { target: ts.ScriptTarget.ES2025, module: ts.ModuleKind.ESNext } })
    .outputText;

const linesOf = (text: string): number => text.split('\n').length;

it.each([
  'export enum A { x, y = 5, z, "a b", default = -1, w, }',
  'export const enum A { x = 1 << 2, y = x | 1, z = A.y + A["x"] }',
  'export enum A {}',
  'export enum A { x = "x", y = x, z = `z`, w = "a" + "b", v = `<${x}>` }',
  'enum A { x = "a" } const text = "t"; export enum B { y = A.x, z = text }',
  'export enum A { x = [1, 2].length, y = Math.max(1, 7), z = (<T, U>(n: number) => n)<1, 2>(3) }',
  'export enum A { A = 1, B = A + 1 }',
  'const x = 100; export enum A { x = 1 }\nexport enum A { y = x + 1 }',
  'export const seen = []; { enum A { x } seen.push(A); } { enum A { y } seen.push(A); }',
  'export const seen = []; for (const n of [1, 2]) { enum A { x = n } seen.push(A); }',
  'const one = [1] as const\nenum A {\n  // first\n  x = 1 /* , */,\n  y\n}\n(() => {})()\nexport { A }',
  'class A { y = 1; constructor(public x: number, private readonly z = 3, w = 0) {} } export const a = new A(2);',
  'class A { y = 1 } class B extends A { z = 1; constructor(readonly x: readonly number[], override y = 5) { super(); } } export const b = new B([]);',
  'class A { constructor(x: string); constructor(protected x: unknown, public type = 1) {} } export const a = new A("x");',
  'abstract class A { declare x: number; abstract y: number; z?: number; static s = 1 } export const keys = Object.keys(new A());',
  'const A = { B: { c: 1 } }; import B = A.B; export import c = A.B.c; export const b = B;',
  'export const n = <number>(<unknown>1);',
  'namespace A { export type T = 1; export interface I { x: `{${string}` }; namespace B.C { type U = 2 } } export const a = 1;',
  'export namespace A {} export const a = 1;',
  'declare namespace A { const x: number; namespace B { function f(): void } } declare enum E { x } export const a = 1;',
  'declare global { namespace A { var x: 1 } } declare module "m" { namespace B { const y: 1 } } export const a = 1;',
  'const namespace = 1, module = { enum: 2 }, accessor = [3]; export const a = [namespace, module.enum, accessor as unknown, "@"];',
  'export const log = []; { using a = { [Symbol.dispose]: () => log.push(2) }; log.push(1); }',
  'export let a = 1\ntype T = number\n;[a] = [2]',
  'export let a = 1\nexport type T = number\n;-a',
  'export let a = 1\ninterface I {}\n(() => { a = 2 })()',
  'export const a = "x"\ndeclare const b: 1\n;`y`.length',
  'export const a = [1]\nfunction f(): void\nfunction f() {}\n;[0].length',
  'export const a = [1] as unknown\n[0].length',
  'export const a = 1 as number\n+ 2',
  'export const a = 1 satisfies unknown\n(2)',
  'class A { a = {}\n  private readonly ["b"] = 2\n  public *c() {}\n  static readonly ["d"] = 1 } export const a = new A()',
  'abstract class A { a = [1]\n  abstract b: number\n  ;[0] = 2 } export const a = new (A as any)()',
  'const f = () => { return <\n  A,\n  B,\n>(a: A, b: B) => [a, b] }; export const a = f()(1, 2)',
  'const f = () => { return <{\n  a: number\n}>({ a: 1 }) }; export const a = f()',
  'const f = async <\n  A,\n>(a: A) => a; export const a = await f(1)',
  'const f = <A,>(a: A) => a; export const a = f<{\n  a: 1\n}>\n({ a: 1 })',
  'const f = (): {\n  a: number\n} => ({ a: 1 }); export const a = f()',
  'const readonly = [1]; let a = 0; { a = 1 +\nreadonly[0] } export { a }',
])('runs as under tsc, on the same lines: %s', async (source) => {
  const expected = await outcomeOf(byTsc(source), 'mjs');
  expect(expected).toMatch(/^\{"/);
  expect(await outcomeOf(source)).toBe(expected);
  expect(linesOf(compileTypeScript(source, 'm.ts'))).toBe(linesOf(source));
});

it('gives generated enums the members that tsc gives them', async () => {
  const kinds = fc.constantFrom('next', 'number', 'string', 'template', 'alias', 'qualified', 'sum', 'merge');
  const enumOf = (members: readonly string[]): string => {
    let source = 'enum A { m0 = 1';
    let isNumber = true;
    for (const [i, kind] of members.entries()) {
      const values: Record<string, string> = {
        next: isNumber ? '' : '= 0',
        number: `= ${i - 2}`,
        string: `= 'm${i}'`,
        template: `= \`t\${m${i}}\``,
        alias: `= m${i}`,
        qualified: `= A.m${i}`,
        sum: `= m${i} + 1`,
        merge: `= m${i}`,
      };
      source += `${kind === 'merge' ? '}\nenum A {' : ','} m${i + 1} ${values[kind]}`;
      isNumber = ['next', 'number'].includes(kind) || (isNumber && !['string', 'template'].includes(kind));
    }
    return `${source} }`;
  };
  const run = (code: string): unknown => new Function(`${code}; return Object.entries(A);`)();
  const property = fc.property(fc.array(kinds, { maxLength: 8 }).map(enumOf), (source) => {
    expect(run(compileTypeScript(source, 'm.ts'))).toEqual(run(byTsc(source)));
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});

it.each([
  ['class A {}\nnamespace A { export const max = 500; }', /^the namespace A has values.* \(2:1\)$/],
  ['\nexport namespace A.B { export function f() {} }', /^the namespace A has values.* \(2:8\)$/],
  ['namespace A { type T = 1;\nexport namespace B { export enum E { x } } }', /^the namespace B has .* \(2:8\)$/],
  ['declare namespace A {}\nmodule B { console.log(1) }', /^the namespace B has values.* \(2:1\)$/],
  ['namespace type { export class A {} }', /^the namespace type has values/],
  ['const d = (c) => c;\n@d class A {}', /^decorators are not supported.* \(2:1\)$/],
  ['class A {\n  m(@d x) {} }', /^decorators are not supported.* \(2:5\)$/],
  ['class A {\n  static accessor #x = 1 }', /^accessor fields are not supported.* \(2:10\)$/],
  ['\nimport fs = require("node:fs"); fs.constants;', /^require is not defined in ES module scope.*\.ts:2\)$/],
  ['const A = { B: {} }; import B = A.B;\nimport c = B.c; c;', /^B is not defined .*\.ts:2\)$/],
  ['\nexport = 1;', /^module is not defined in ES module scope.*\.ts:2\)$/],
  ['declare const enum A { x }\nexport const a = A.x;', /^A is not defined .*\.ts:2\)$/],
])('refuses by name and line: %s', async (source, refusal) => {
  expect(await outcomeOf(source)).toMatch(refusal);
});

const mistaken = 'export default {\n  apply: (n) => {\n    n++;\n    const a = = 1;\n  },\n};\n';

it.each(['ts', 'mjs'])("reports a syntax error inside a handler's block at its line, in .%s", async (extension) => {
  expect(await outcomeOf(mistaken, extension)).toMatch(/ \(4:15\)$/);
  const imported = write(`mistaken.${extension}`, mistaken);
  write('good.mjs', '');
  const importer = `import './mistaken.${extension}'; import './good.mjs';`;
  expect(await outcomeOf(importer)).toContain(` (${imported}:4:15)`);
});

it('names the imported file that declares a name twice', async () => {
  const imported = write('twice.ts', 'const a = 1;\nconst a = 2;');
  expect(await outcomeOf("import './twice.js';")).toContain(`has already been declared (${imported}`);
});
