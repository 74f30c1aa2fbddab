/** The hooks that load users' modules, called directly. */
import type { ResolveFnOutput, ResolveHookContext } from 'node:module';
import { describe, expect, it } from 'vitest';
import { moduleHooks } from '../../src/services/modules/hooks.js';

const importedBy = (parentURL: string, condition = 'import'): ResolveHookContext =>
  ({ parentURL, conditions: ['node', condition], importAttributes: {} }) as ResolveHookContext;

/** Node's own resolution, in a project that has only TypeScript files. */
const resolveInProject = (specifier: string, context?: Partial<ResolveHookContext>): ResolveFnOutput => {
  if (specifier === 'ironkeel') return { url: String(context?.parentURL) };
  if (specifier.endsWith('.ts')) return { url: new URL(specifier, context?.parentURL).href };
  throw Object.assign(new Error(`no ${specifier}`), { code: 'ERR_MODULE_NOT_FOUND' });
};

describe('the module hooks', () => {
  const hooks = moduleHooks({ virtualModules: new Map(), onImport: () => {}, onLoad: () => {} });
  const urlOf = (specifier: string, parent: string, condition?: string): string =>
    hooks.resolve(specifier, importedBy(parent, condition), resolveInProject).url;

  it('find TypeScript sources, and pass on the mark of a copy', () => {
    expect(urlOf('./host.js', 'file:///p/system.ts?apart=judge')).toBe('file:///p/host.ts?apart=judge');
    expect(() => urlOf('./host.js', 'file:///p/system.mjs')).toThrow('no ./host.js');
  });

  it('resolve the package from the copy that runs', () => {
    expect(urlOf('ironkeel', 'file:///p/system.ts?apart=judge')).toBe(new URL('../../dist/', import.meta.url).href);
  });

  it('strip types', () => {
    const context = { ...importedBy(''), format: undefined };
    const loaded = hooks.load('file:///p/a.ts', context, () => ({ format: 'module', source: 'let a: number;' }));
    expect(loaded.source).toBe('let a;');
  });

  it('leave require alone', () => {
    expect(urlOf('./b.ts', 'file:///p/a.ts?apart=judge', 'require')).toBe('file:///p/b.ts');
  });
});
