/** The hooks that Node 26 uses, called directly so that the tests run on every version. */
import module, { type ResolveFnOutput, type ResolveHookContext } from 'node:module';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { inThreadHooks, load, resolve } from '../../src/system/modules/hooks.js';
import { registerModuleHooks } from '../../src/system/modules/in-thread.js';

const importedBy = (parentURL: string, condition = 'import'): ResolveHookContext =>
  ({ parentURL, conditions: ['node', condition], importAttributes: {} }) as ResolveHookContext;

/** Node's own resolution, in a project that has only TypeScript files. */
const resolveInProject = (specifier: string, context?: Partial<ResolveHookContext>): ResolveFnOutput => {
  if (specifier === 'ironkeel') return { url: String(context?.parentURL) };
  if (specifier.endsWith('.ts')) return { url: new URL(specifier, context?.parentURL).href };
  throw Object.assign(new Error(`no ${specifier}`), { code: 'ERR_MODULE_NOT_FOUND' });
};

describe.each([
  ['synchronous', inThreadHooks],
  ['asynchronous', { resolve, load }],
] as const)('the %s hooks', (_, hooks) => {
  const urlOf = async (specifier: string, parent: string): Promise<string> =>
    (await hooks.resolve(specifier, importedBy(parent), resolveInProject)).url;

  it('find TypeScript sources, and pass on the mark of a copy', async () => {
    expect(await urlOf('./host.js', 'file:///p/system.ts?apart=judge')).toBe('file:///p/host.ts?apart=judge');
    await expect(urlOf('./host.js', 'file:///p/system.mjs')).rejects.toThrow('no ./host.js');
  });

  it('resolve the package from the copy that runs', async () => {
    expect(await urlOf('ironkeel', 'file:///p/system.ts?apart=judge')).toBe(
      new URL('../../dist/', import.meta.url).href,
    );
  });

  it('strip types', async () => {
    const context = { ...importedBy(''), format: undefined };
    const loaded = await hooks.load('file:///p/a.ts', context, () => ({ format: 'module', source: 'let a: number;' }));
    expect(loaded.source).toBe('let a;');
  });
});

it('the synchronous hooks leave require alone', () => {
  const context = importedBy('file:///p/a.ts?apart=judge', 'require');
  expect(inThreadHooks.resolve('./b.ts', context, resolveInProject).url).toBe('file:///p/b.ts');
});

describe('registration', () => {
  const { node } = process.versions;
  const original = { register: module.register, registerHooks: Reflect.get(module, 'registerHooks') as unknown };
  const pretendNode = (value: string): unknown => Object.defineProperty(process.versions, 'node', { value });

  afterEach(() => {
    pretendNode(node);
    Object.assign(module, original);
  });

  it.each([
    ['24.0.0', 1, 0],
    ['24.12.0', 0, 1],
    ['26.0.0', 0, 1],
  ])('on Node %s uses the interface that is not deprecated', (version, asynchronous, synchronous) => {
    const [register, registerHooks] = [vi.fn(), vi.fn()];
    pretendNode(version);
    Object.assign(module, { register, registerHooks });
    registerModuleHooks(inThreadHooks, new URL('file:///hooks.js'));
    expect([register.mock.calls.length, registerHooks.mock.calls.length]).toEqual([asynchronous, synchronous]);
  });
});
