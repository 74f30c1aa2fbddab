/**
 * Joins the built declarations of all entry points into one self-contained declaration file. It holds every export and
 * every type that an export mentions, sorted by name, without file paths, comments or private members.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { aliasChain, isOwn, isValue, programOf, resolved, sorted, ts } from './compiler.mjs';

/** The package's entry points as `[specifier, declaration file]`. An entry point without types has no file. */
const entryPointsOf = (root) => {
  const { name, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const entries = Object.entries(exports).flatMap(([key, { types }]) => {
    const specifier = name + key.slice(1);
    if (!key.includes('*')) return [[specifier, types && join(root, types)]];
    return readdirSync(join(root, types.split('*')[0]))
      .map((part) => [specifier.replace('*', part), join(root, types.replace('*', part))])
      .filter(([, path]) => existsSync(path));
  });
  return entries.sort(([a], [b]) => (a < b ? -1 : 1));
};

const identifierOf = (text) => text.replace(/\W/g, '_');
const byName = (a, b) => (a.name < b.name ? -1 : 1);
const statementOf = (node) => (ts.isVariableDeclaration(node) ? node.parent.parent : node);
const isTopLevel = (node) => ts.isSourceFile(node) || ts.isSourceFile(statementOf(node).parent);
const isDeprecated = (node) => node.getFullText().slice(0, node.getLeadingTriviaWidth()).includes('@deprecated');
const isPrivate = (node) => ts.isClassElement(node) && ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private;
const partsOf = (name) =>
  ts.isIdentifier(name) ? [name] : [...partsOf(name.left ?? name.expression), name.right ?? name.name];

/** The name by which a node refers to a declaration, if it does. */
const referenceIn = (node) => {
  if (ts.isTypeReferenceNode(node)) return node.typeName;
  if (ts.isTypeQueryNode(node)) return node.exprName;
  if (ts.isExpressionWithTypeArguments(node) || ts.isComputedPropertyName(node)) return node.expression;
  return ts.isImportTypeNode(node) && node.argument.literal.text.startsWith('.') ? node.qualifier : undefined;
};

class Rollup {
  #checker;
  /** The name in the report of each symbol. */
  #names = new Map();
  #taken = new Set();
  #pending = [];
  #reserved = new Map();
  #imports = new Set();
  /** The entry point being written. Its name tells apart declarations that share theirs. */
  #scope = '';
  #statements = new Map();

  constructor(checker) {
    this.#checker = checker;
  }

  /** Gives the exports of an entry point their names before any unexported type can take them. */
  reserve(specifier, module) {
    this.#scope = identifierOf(specifier.split('/').at(-1));
    this.#reserved.set(specifier, {
      scope: this.#scope,
      list: this.#exportList(module),
      symbols: this.#pending.splice(0),
    });
  }

  /** Adds an entry point, and everything that its exports mention. */
  add(specifier, file) {
    const { scope, list, symbols } = this.#reserved.get(specifier);
    this.#scope = scope;
    const augmented = (file?.statements ?? [])
      .filter((node) => ts.isModuleDeclaration(node) && ts.isStringLiteral(node.name))
      .flatMap((node) => node.body.statements.map((inner) => `export ${this.#textOf(inner)}`));
    const name = `entry_${identifierOf(specifier)}`;
    const text = `declare namespace ${name} { ${list} ${augmented.join('\n')} }\nexport { ${name} as "${specifier}" };`;
    this.#statements.set(`~${name}`, text);
    for (const symbol of [...symbols, ...this.#pending.splice(0)]) this.#write(symbol);
  }

  get text() {
    const names = sorted(this.#statements.keys());
    return [...sorted(this.#imports), ...names.map((name) => this.#statements.get(name))].join('\n');
  }

  #exportList(module) {
    const exports = module === undefined ? [] : [...this.#checker.getExportsOfModule(module)].sort(byName);
    const lines = exports.map((symbol) => {
      const local = this.#nameOf(symbol);
      const name = local === symbol.name ? local : `${local} as ${symbol.name}`;
      return `export ${isValue(this.#checker, symbol) && this.#passesStars(module, symbol.name) ? '' : 'type '}{ ${name} };`;
    });
    return lines.join('\n') || 'export {};';
  }

  /** False for a name that a module gets only through `export type *`. */
  #passesStars(module, name) {
    if (module.exports.has(name)) return true;
    return (module.exports.get(ts.InternalSymbolName.ExportStar)?.declarations ?? []).some(
      (star) => !star.isTypeOnly && this.#passesStars(this.#checker.getSymbolAtLocation(star.moduleSpecifier), name),
    );
  }

  #claim(symbol, wanted) {
    const isFree = (name) =>
      !this.#taken.has(name) &&
      this.#checker.resolveName(name, undefined, ts.SymbolFlags.Type | ts.SymbolFlags.Value, false) === undefined;
    let name = wanted;
    for (let n = 1; !isFree(name); n++) name = `${wanted}$${this.#scope}${n > 1 ? n : ''}`;
    this.#taken.add(name);
    this.#names.set(symbol, name);
    return name;
  }

  /** The name in the report of a top-level or imported symbol; undefined for anything else. */
  #nameOf(alias) {
    const symbol = resolved(this.#checker, alias);
    if (this.#names.has(symbol)) return this.#names.get(symbol);
    const [declaration] = symbol?.declarations ?? [];
    if (isOwn(declaration)) {
      if (!isTopLevel(declaration)) return undefined;
      this.#pending.push(symbol);
      return this.#claim(symbol, ts.isSourceFile(declaration) ? alias.name : symbol.name);
    }
    const last = aliasChain(this.#checker, alias).findLast(isOwn);
    if (last === undefined) return undefined;
    const name = this.#claim(symbol, alias.name);
    const from = ts.findAncestor(last, (node) => node.moduleSpecifier !== undefined).moduleSpecifier.text;
    const imported = ts.isImportClause(last) ? 'default' : (last.propertyName ?? last.name).text;
    const isNamespace = ts.isNamespaceImport(last) || ts.isNamespaceExport(last);
    this.#imports.add(`import ${isNamespace ? `* as ${name}` : `{ ${imported} as ${name} }`} from "${from}";`);
    return name;
  }

  #write(symbol) {
    const name = this.#names.get(symbol);
    const before = this.#pending.length;
    const texts = symbol.declarations.map((node) => {
      if (ts.isSourceFile(node)) return `declare namespace ${name} { ${this.#exportList(symbol)} }`;
      const text = this.#textOf(node, name).replace(/^(export )?(default )?(declare )?/, '');
      return `declare ${ts.isVariableDeclaration(node) ? 'const ' : ''}${text};`.replace(
        /^declare (?=type|interface)/,
        '',
      );
    });
    const mark = symbol.declarations.every((node) => !ts.isSourceFile(node) && isDeprecated(statementOf(node)));
    this.#statements.set(name, (mark ? '"deprecated";\n' : '') + texts.join('\n'));
    for (const mentioned of this.#pending.splice(before)) this.#write(mentioned);
  }

  /** The text of a declaration, with the report's names in place of the local ones. */
  #textOf(declaration, name) {
    const edits = name === undefined ? [] : [[declaration.name.getStart(), declaration.name.end, name]];
    const visit = (node) => {
      if (isPrivate(node) && !ts.isConstructorDeclaration(node)) {
        edits.push([node.getStart(), node.end, '']);
        return;
      }
      const reference = referenceIn(node);
      if (reference !== undefined) edits.push(...this.#renamed(node, partsOf(reference)));
      else if (ts.isImportTypeNode(node) && node.argument.literal.text.startsWith('.'))
        throw new Error(`${node.getSourceFile().fileName} mentions a whole module in ${node.getText()}. Name a type.`);
      ts.forEachChild(node, visit);
    };
    visit(declaration);
    let text = declaration.getSourceFile().text.slice(0, declaration.end);
    for (const [from, to, put] of edits.sort((a, b) => b[0] - a[0])) text = text.slice(0, from) + put + text.slice(to);
    return text.slice(declaration.getStart());
  }

  /** In `a.b.c`, the first part that is not one of the project's modules is the one to rename. */
  #renamed(node, parts) {
    const symbols = parts.map((part) => this.#checker.getSymbolAtLocation(part));
    const isModule = (symbol) =>
      resolved(this.#checker, symbol)?.declarations?.some((d) => isOwn(d) && ts.isSourceFile(d));
    const at = symbols.findIndex((symbol, i) => i === parts.length - 1 || !isModule(symbol));
    const name = this.#nameOf(symbols[at]);
    if (name === undefined) return [];
    if (!ts.isImportTypeNode(node)) return [[parts[0].getStart(), parts[at].end, name]];
    return [[node.getStart(), parts[at].end, node.isTypeOf ? `typeof ${name}` : name]];
  }
}

/** The declaration report of the built package in `root`. */
export const declarationsOf = (root) => {
  const entries = entryPointsOf(root);
  const program = programOf(
    root,
    entries.flatMap(([, path]) => path ?? []),
  );
  const checker = program.getTypeChecker();
  const rollup = new Rollup(checker);
  const files = entries.map(([specifier, path]) => [specifier, path && program.getSourceFile(path)]);
  for (const [specifier, file] of files) rollup.reserve(specifier, file && checker.getSymbolAtLocation(file));
  for (const [specifier, file] of files) rollup.add(specifier, file);
  const parsed = ts.createSourceFile('exports.d.ts', rollup.text, ts.ScriptTarget.Latest);
  const printed = ts.createPrinter({ removeComments: true, newLine: ts.NewLineKind.LineFeed }).printFile(parsed);
  const text = printed
    .replace(/^;\n/gm, '')
    .replace(/^"deprecated";$/gm, '/** @deprecated */')
    .replace(/^(import \{ (\w+)) as \2 /gm, '$1 ')
    .replace(/^( {4})+/gm, (indent) => indent.slice(indent.length / 2));
  return `// Generated by scripts/api-report.mjs. Do not edit.\n${text}`;
};
