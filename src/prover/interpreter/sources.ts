/** Reads the source, the location and the captured variables of a live function, so no module has to be resolved. */
import { Session } from 'node:inspector';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type AnyNode, type Function as FunctionNode, parse } from 'acorn';
import { E } from '../../spec/prelude.js';

/** A parsed function, with what it has captured. */
export interface Source {
  readonly node: FunctionNode;
  /** The innermost scope comes first. */
  readonly scopes: readonly object[];
  /** Absent for generated code. `line` counts from 0. */
  readonly location?: { readonly scriptId: string; readonly line: number; readonly code: string };
}

/** A position in the user's code. */
export interface Place {
  readonly source: Source;
  readonly node: Pick<AnyNode, 'loc'>;
}

interface RemoteObject {
  readonly objectId?: string;
  readonly value?: { readonly scriptId: string; readonly lineNumber: number };
}

interface Script {
  readonly url: string;
  readonly text: string;
  /** Few scripts need to be parsed, because few of these names are used. */
  readonly mayHaveFunction: (name: string) => boolean;
  expressions?: readonly FunctionNode[];
}

/** It consumes only the keyword, because a comment that ends in "function" may precede a function. */
const functionName = /\bfunction\b(?=[\s*]*([\p{ID_Continue}$]+))/gu;
/** A comment before a function's name, or an escape in it. Only the parser can find such a name. */
const obscuredName = /\bfunction\b[\s*]*(\/[/*]|<!--|-->|[\p{ID_Continue}$]*\\)/u;
const scripts = new Map<string, Script>();
const objectGroup = 'ironkeel.prove';
/** The inspector names objects by IDs. This global variable converts between the two. */
const mailbox = Symbol.for(objectGroup);
const mailboxCode = `globalThis[Symbol.for('${objectGroup}')]`;

/** A session of this thread answers before `post` returns. */
const post = <A>(session: Session, method: string, params: object = {}): A => {
  let answer: { readonly error: Error | null; readonly result: unknown } | undefined;
  session.post(method, params, (error, result) => {
    answer = { error, result };
  });
  if (answer === undefined || answer.error) throw answer?.error ?? new Error(`the inspector did not answer ${method}`);
  return answer.result as A;
};

const withSession = <A>(work: (session: Session) => A): A => {
  const session = new Session();
  session.connect();
  try {
    return work(session);
  } finally {
    session.disconnect();
    Reflect.deleteProperty(globalThis, mailbox);
  }
};

/**
 * The function without its name. The text does not show what that name is bound to, so it is looked up like any other
 * outer name.
 */
const parsed = (code: string): FunctionNode | undefined => {
  // The second form is that of a method, as in `apply(state) { ... }`.
  for (const wrapped of [`(${code})`, `({${code}})`])
    try {
      const [statement] = parse(wrapped, { ecmaVersion: 'latest', sourceType: 'module', locations: true }).body;
      const outer = statement?.type === 'ExpressionStatement' ? statement.expression : undefined;
      const [property] = outer?.type === 'ObjectExpression' ? outer.properties : [];
      const node = property?.type === 'Property' ? property.value : outer;
      if (node?.type === 'ArrowFunctionExpression' || node?.type === 'FunctionExpression') return { ...node, id: null };
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
  return undefined;
};

/** A function that captures nothing. */
export const sourceOfCode = (code: string): Source => ({ node: parsed(code) as FunctionNode, scopes: [globalThis] });

/** In a script, `<!--` starts a comment. `parsed` reads a module, and takes it for the operators `<`, `!` and `--`. */
const mayHaveHtmlComment = (code: string, node: FunctionNode): boolean =>
  code.includes('<!--') &&
  nodesIn(node as AnyNode).some((one) => one.type === 'UpdateExpression' && one.prefix && one.operator === '--');

interface ListedScope {
  readonly object: object;
  readonly description: string;
}

/**
 * Whether `node` mentions the name of an enclosing function that calls `eval`, which makes that function capture its
 * `arguments`. Evaluated code is a script of its own, in which `isEnclosingName` would not find the function.
 */
const namesCallerOfEval = (node: FunctionNode, { object, description }: ListedScope): boolean =>
  Object.hasOwn(object, 'arguments') &&
  nodesIn(node as AnyNode).some((one) => one.type === 'Identifier' && description === `Closure (${one.name})`);

/** `undefined` for a class, and for a built-in or bound function. The variables have their values of this moment. */
export const sourceOf = (fn: object): Source | undefined => {
  const code = Function.prototype.toString.call(fn);
  const node = parsed(code);
  if (node === undefined || mayHaveHtmlComment(code, node)) return undefined;
  return withSession((session) => {
    Reflect.set(globalThis, mailbox, fn);
    const { result } = post<{ result: RemoteObject }>(session, 'Runtime.evaluate', {
      expression: mailboxCode,
      objectGroup,
    });
    const { internalProperties } = post<{ internalProperties: readonly { name: string; value: RemoteObject }[] }>(
      session,
      'Runtime.getProperties',
      { objectId: result.objectId, ownProperties: true },
    );
    const internal = new Map(internalProperties.map(({ name, value }) => [name, value]));
    const start = internal.get('[[FunctionLocation]]')?.value;
    const objectId = internal.get('[[Scopes]]')?.objectId;
    if (start === undefined || objectId === undefined) return undefined;
    post(session, 'Runtime.callFunctionOn', {
      objectId,
      functionDeclaration: `function () { ${mailboxCode} = this; }`,
    });
    const listed = Array.from(Reflect.get(globalThis, mailbox) as ArrayLike<ListedScope>);
    // A `with` statement also finds inherited properties.
    if (listed.some(({ description }) => description.startsWith('With'))) return undefined;
    if (listed.some((scope) => namesCallerOfEval(node, scope))) return undefined;
    const scopes = listed.map(({ object }) => object);
    // In another realm, even `[]` and `{}` have other prototypes, and cannot be stored.
    if (scopes.at(-1) !== globalThis) return undefined;
    return { node, scopes, location: { scriptId: start.scriptId, line: start.lineNumber, code } };
  });
};

const scriptOf = (scriptId: string): Script =>
  scripts.getOrInsertComputed(scriptId, () =>
    withSession((session) => {
      let url = '';
      session.on('Debugger.scriptParsed', ({ params }) => {
        if (params.scriptId === scriptId) ({ url } = params);
      });
      post(session, 'Debugger.enable');
      const text = post<{ scriptSource: string }>(session, 'Debugger.getScriptSource', { scriptId }).scriptSource;
      post(session, 'Debugger.disable');
      const names = new Set(text.matchAll(functionName).map(([, name]) => name));
      const isObscured = obscuredName.test(text);
      return { url, text, mayHaveFunction: (name) => isObscured || names.has(name) };
    }),
  );

const namedExpressionsIn = (text: string): readonly FunctionNode[] => {
  const options = {
    ecmaVersion: 'latest',
    allowImportExportEverywhere: true,
    allowReturnOutsideFunction: true,
  } as const;
  const program = E.tryCatch(() => parse(text, { ...options, sourceType: 'module' }), String);
  const nodes = nodesIn(E.isRight(program) ? program.right : parse(text, options));
  return [...nodes].filter((node) => node.type === 'FunctionExpression').filter(({ id }) => id);
};

/** Whether `name` may mean a function expression that is or encloses `source`. The inspector omits such a name. */
export const isEnclosingName = ({ location }: Source, name: string): boolean => {
  const script = location && scriptOf(location.scriptId);
  if (location === undefined || !script?.mayHaveFunction(name)) return false;
  script.expressions ??= namedExpressionsIn(script.text);
  return script.expressions.some(
    ({ id, start, end }) => id?.name === name && script.text.slice(start, end).includes(location.code),
  );
};

/** The URL of the file that holds the function. It is empty for generated code. */
export const urlOf = ({ location }: Source): string => (location ? scriptOf(location.scriptId).url : '');

/** As `file:line`. */
export const placeText = ({ source, node }: Place): string => {
  const url = urlOf(source);
  const file = url.startsWith('file:') ? relative('.', fileURLToPath(url)) : url || '<generated>';
  return `${file}:${(source.location?.line ?? 0) + (node.loc?.start.line ?? 1)}`;
};

/** The node and all nodes below it. */
export function* nodesIn(node: AnyNode): Generator<AnyNode> {
  yield node;
  for (const child of Object.values(node).flat())
    if (typeof (child as AnyNode | null)?.type === 'string') yield* nodesIn(child as AnyNode);
}
