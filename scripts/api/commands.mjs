/**
 * The report of everything that programs use without importing the package: commands, arguments, flags, `--json`
 * fields, log events, metrics and HTTP routes. All of it is derived from the code, wherever in it they are declared.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isOwn, membersOf, programOf, sorted, ts } from './compiler.mjs';
import { ValueFlow } from './value-flow.mjs';

const calleeOf = ({ expression }) => (expression.name ?? expression).text;

const sortedObject = (entries) => Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1)));

const fieldList = (fields) =>
  sortedObject([...fields].filter(([path]) => path !== '').map(([path, kinds]) => [path, sorted(kinds).join(' | ')]));

const placeOf = (node) => {
  const file = node.getSourceFile();
  return `${file.fileName}:${file.getLineAndCharacterOfPosition(node.getStart()).line + 1}`;
};

const nodesIn = (root, accept) => {
  const found = [];
  const visit = (node) => {
    if (accept(node)) found.push(node);
    ts.forEachChild(node, visit);
  };
  visit(root);
  return found;
};

/** The object that `conclude` prints around the fields of every command. */
const envelopeOf = (flow, call) =>
  flow
    .originsOf(call.expression)
    .flatMap((fn) => nodesIn(fn, (node) => ts.isCallExpression(node) && calleeOf(node) === 'stringify'))
    .flatMap(
      ({ arguments: [printed] }) => printed.properties?.filter((member) => !ts.isSpreadAssignment(member)) ?? [],
    );

/** The `fields` that each command of a system returns, as `[command, expressions]`. */
const systemCommandsOf = (flow) =>
  flow
    .valuesOfMember('SystemTools', 'commands')
    .flatMap((table) => flow.entriesOf(table))
    .map(([name, command]) => {
      const results = (flow.memberOf(command, 'run') ?? []).flatMap((run) => flow.resultsOf(run));
      const fields = results.map((result) => flow.memberOf(result, 'fields'));
      if (results.length === 0 || fields.includes(undefined))
        throw new Error(
          `${placeOf(command)}: cannot tell what the command ${name} prints. Return object literals from its run.`,
        );
      return [name, fields.flat()];
    });

/** What one call of `conclude` prints, as `[command, expressions]`. A call without a literal name serves systems. */
const conclusionsOf = (flow, call) => {
  const [conclusion] = call.arguments;
  const names = (flow.memberOf(conclusion, 'command') ?? []).flatMap((node) => flow.stringsOf(node));
  if (names.length === 0) return systemCommandsOf(flow);
  const values = flow.memberOf(conclusion, 'fields');
  if (values === undefined)
    throw new Error(`${placeOf(call)}: cannot tell what this prints. Pass conclude an object literal.`);
  return names.map((name) => [name, values]);
};

/** Every command prints its `--json` object through `conclude({ command, fields })`. */
const jsonOf = (flow, checker) => {
  const isConclusion = (call) =>
    calleeOf(call) === 'conclude' &&
    call.arguments.length > 0 &&
    checker.getContextualType(call.arguments[0])?.getProperty('fields') !== undefined;
  const commands = new Map();
  for (const call of flow.calls.filter(isConclusion)) {
    for (const [name, values] of conclusionsOf(flow, call)) {
      if (!commands.has(name)) commands.set(name, { fields: new Map(), variants: [] });
      const { fields, variants } = commands.get(name);
      for (const member of envelopeOf(flow, call))
        flow.collect(member.initializer ?? member.name, member.name.text, fields);
      variants.push(...values.flatMap((node) => flow.collect(node, '', fields)));
    }
  }
  return sortedObject(
    [...commands].map(([name, { fields, variants }]) => {
      const outputs = sorted(variants.map((keys) => sorted(keys).join(' ')));
      return [name, { outputs: outputs.filter(Boolean), fields: fieldList(fields) }];
    }),
  );
};

/** Every event goes through a function of the type `Log`, as `(level, event, fields)`. */
const logEventsOf = (flow, checker) => {
  const events = new Map();
  const isLog = (call) =>
    call.arguments.length >= 2 &&
    /log$/i.test(calleeOf(call) ?? '') &&
    checker.getTypeAtLocation(call.expression).getNonNullableType().aliasSymbol?.name === 'Log';
  for (const {
    arguments: [, event, values],
  } of flow.calls.filter(isLog)) {
    for (const name of flow.stringsOf(event)) {
      if (!events.has(name)) events.set(name, new Map());
      if (values !== undefined) flow.collectFields(values, events.get(name));
    }
  }
  return sortedObject([...events].map(([name, fields]) => [name, fieldList(fields)]));
};

/** The labels of each metric that is added to the class `Figures`, or that a system lists under `figures`. */
const metricsOf = (flow, checker) => {
  const keysOf = (node) => (node === undefined ? [] : flow.fieldNamesOf(node));
  const isAdded = ({ expression, arguments: [name, , value] }) =>
    ts.isPropertyAccessExpression(expression) &&
    value !== undefined &&
    ts.isStringLiteral(name) &&
    checker.getTypeAtLocation(expression.expression).symbol?.name === 'Figures';
  const added = flow.calls
    .filter(isAdded)
    .map(({ arguments: [name, , , labels] }) => [name.text, sorted(keysOf(labels))]);
  const listed = flow.valuesNamed('figures').filter(ts.isObjectLiteralExpression).flatMap(keysOf);
  return sortedObject([...added, ...listed.map((name) => [name, []])]);
};

/** The paths that a file which imports `node:http` compares with or has in a table, which may list paths below them. */
const routesOf = (files) => {
  const servers = files.filter((file) => file.statements.some((node) => node.moduleSpecifier?.text === 'node:http'));
  const isRoute = (node) =>
    ts.isStringLiteral(node) &&
    /^\/\w/.test(node.text) &&
    (ts.isCaseClause(node.parent) ||
      ts.isBinaryExpression(node.parent) ||
      node.parent.name === node ||
      node.parent.elements?.[0] === node);
  const withChildren = ({ text, parent }) => [
    text,
    ...(parent.initializer?.properties ?? []).map(({ name }) => `${text}/${name.text}`),
  ];
  return sorted(servers.flatMap((file) => nodesIn(file, isRoute)).flatMap(withChildren));
};

/**
 * The words of flags that are checked after parsing. A function checks a flag if it returns a union of strings and is
 * either called with the flag's name or throws "--flag takes ...".
 */
const checkedWordsOf = (flow, checker) => {
  const words = new Map();
  const add = (flag, type) => {
    const members = membersOf(type).filter(({ flags }) => !(flags & ts.TypeFlags.Undefined));
    if (members.length > 0 && members.every((member) => member.isStringLiteral()))
      words.set(flag, sorted([...(words.get(flag) ?? []), ...members.map(({ value }) => value)]));
  };
  for (const call of flow.calls) {
    const [first] = call.arguments;
    if (first && ts.isStringLiteral(first) && /^--[\w-]+$/.test(first.text) && ts.isIdentifier(call.expression))
      add(first.text, checker.getTypeAtLocation(call));
  }
  for (const { expression } of flow.throws) {
    const [message] = expression.arguments ?? [];
    const flag = /^(--[\w-]+) takes /.exec(message?.head?.text ?? message?.text ?? '')?.[1];
    const fn = flag && ts.findAncestor(expression, ts.isFunctionLike);
    if (fn) add(flag, checker.getSignatureFromDeclaration(fn).getReturnType());
  }
  return sortedObject(words);
};

/** The operations of `ironkeel client`: the keys of every table called `operations` or `...Operations`. */
const operationsOf = (flow, files) => {
  const isTable = (node) =>
    ts.isVariableDeclaration(node) && /^operations$|Operations$/.test(node.name.text) && node.initializer;
  const tables = files.flatMap((file) =>
    file.statements
      .filter(ts.isVariableStatement)
      .flatMap(({ declarationList }) => declarationList.declarations.filter(isTable)),
  );
  const values = tables.flatMap(({ initializer }) =>
    ts.isFunctionLike(initializer) ? flow.resultsOf(initializer) : [initializer],
  );
  const entries = values.flatMap((value) => flow.entriesOf(value));
  return sorted(entries.filter(([, operation]) => flow.memberOf(operation, 'run')?.length > 0).map(([name]) => name));
};

const commandTreeOf = (root) => {
  const script = fileURLToPath(new URL('command-tree.mjs', import.meta.url));
  const tree = JSON.parse(execFileSync(process.execPath, [script], { cwd: root, encoding: 'utf8' }));
  return sortedObject(
    Object.entries(tree).map(([name, one]) => [name, { ...one, flags: sortedObject(Object.entries(one.flags)) }]),
  );
};

/** The command report of the built package in `root`. */
export const commandsOf = (root) => {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.build.json'), ts.sys.readFile);
  const program = programOf(root, ts.parseJsonConfigFileContent(config, ts.sys, root).fileNames);
  const checker = program.getTypeChecker();
  const files = program.getSourceFiles().filter(isOwn);
  const flow = new ValueFlow(program);
  return {
    commands: commandTreeOf(root),
    flagWords: checkedWordsOf(flow, checker),
    clientOperations: operationsOf(flow, files),
    json: jsonOf(flow, checker),
    logEvents: logEventsOf(flow, checker),
    metrics: metricsOf(flow, checker),
    routes: routesOf(files),
  };
};
