/** Reads the variables that a function has captured. It asks V8, so it works with any loader and through any import. */

type Scope = Readonly<Record<string, unknown>>;

/** The inspector's protocol can name an object only by an expression, so objects pass through this global property. */
const slotName = 'ironkeel.captured';
const slot = Symbol.for(slotName);
const slotText = `globalThis[Symbol.for('${slotName}')]`;

/** The scopes around `fn`, innermost first, without the global one. It is empty if the inspector is not available. */
export const scopesOf = (fn: unknown): readonly Scope[] => {
  if (!process.features.inspector || Reflect.has(process, 'permission')) return [];
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  let scopes: readonly { readonly description: string; readonly object: Scope }[] = [];
  const takeScopes = (objectId: string): void =>
    session.post(
      'Runtime.callFunctionOn',
      { objectId, functionDeclaration: `function () { ${slotText} = this; }` },
      (error) => {
        if (error === null) scopes = Array.from(Reflect.get(globalThis, slot));
      },
    );
  const findScopes = (objectId: string): void =>
    session.post('Runtime.getProperties', { objectId, ownProperties: true }, (_, found) => {
      const id = found?.internalProperties?.find(({ name }) => name === '[[Scopes]]')?.value?.objectId;
      if (id !== undefined) takeScopes(id);
    });
  session.connect();
  Reflect.set(globalThis, slot, fn);
  try {
    // A session on its own thread answers before `post` returns.
    session.post('Runtime.evaluate', { expression: slotText }, (_, found) => {
      if (found?.result.objectId !== undefined) findScopes(found.result.objectId);
    });
  } finally {
    Reflect.deleteProperty(globalThis, slot);
    session.disconnect();
  }
  return scopes.filter(({ description }) => description !== 'Global').map(({ object }) => object);
};
