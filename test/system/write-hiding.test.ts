/** Only code that can hide a write gives steps an extra run. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are programs
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findingsIn, hidingCommonJs, type SourceFile } from '../../src/services/modules/write-hiding.js';

const inModule = (source: string, format: SourceFile['format'] = 'module') =>
  findingsIn([{ file: 'a.js', format, source }], undefined);

const inCommonJs = (source: string) =>
  hidingCommonJs([{ file: 'a.cjs', format: 'commonjs', source, covers: (name) => name !== './unknown' }]);

it.each([
  '// A slow node can catch up later.',
  '/* try { f(); } catch (error) {} */',
  'const a = "catch (error) {", b = `catch`, c = /catch (it)/, d = `catch${a} finally {`;',
  'const a = { catch: 1, finally: 2 }; a.catch + a.finally;',
  'try { f(); } finally { if (a) { g(); } } function h() { return 1; }',
  '// Reflect.set(a), eval(b) and tryCatch(c)',
])('finds nothing in %s', (source) => expect(inModule(source)).toEqual({}));

it('finds nothing in a compiled monitor, although it has a catch', () => {
  const source = readFileSync('examples/election/compiled.ts', 'utf8');
  expect(inModule(source, 'typescript')).toEqual({});
  expect(inModule(source.replace(/.*/, ''), 'typescript').catches).toMatch(/^a\.js:\d+ has a catch$/);
});

it.each([
  ['\ntry { f(); } catch (error) {}', 'a.js:2 has a catch'],
  ['try { f(); } catch /* all */ {}', 'a.js:1 has a catch'],
  ['const a = `${(() => { try { f(); } catch {} })()}`;', 'a.js:1 has a catch'],
  ['write(state).catch(log);', 'a.js:1 has a catch'],
  ['() => { try { f(); } finally { if (a) { g(); } return 1; } }', 'a.js:1 has a finally'],
  ['() => { try { f(); } finally { g(`}`); return 1; } }', 'a.js:1 has a finally'],
  ['new Function("try { f(); } catch {}");', 'a.js:1 uses Function'],
  ['catch ((( no JavaScript', 'a.js is not parsed, and may catch an error'],
])('finds a catch in %s', (source, catches) => expect(inModule(source).catches).toBe(catches));

it.each(['E.tryCatch(f, g)', 'Reflect.set(a, b, c)', 'Reflect.deleteProperty(a, b)', 'eval(a)'])(
  'finds that a write may fail silently in %s',
  (source) => expect(inModule(source)).toEqual({ indirect: expect.stringMatching(/^a\.js:1 uses \w+$/) }),
);

it.each([
  ['/* A license. */\n"use strict"; exports.a = require("./known"); // No catch.', undefined],
  ['exports.a = 1;', 'a.cjs is not in strict mode'],
  ['function f() {\n"use strict"; }', 'a.cjs is not in strict mode'],
  ['"use strict"; try { f(); } catch {}', 'a.cjs:1 has a catch'],
  ['"use strict"; Reflect.set(a, b, c);', 'a.cjs:1 uses Reflect'],
  ...['require(name)', 'require("./a" + name)', 'require("./unknown")', 'require("node:vm")', 'f(require)'].map(
    (call) => [`"use strict"; ${call};`, 'a.cjs:1 loads code that may not be in strict mode'],
  ),
])('judges the CommonJS %s', (source, finding) => expect(inCommonJs(source as string)).toBe(finding));
