/**
 * The last step of the build: what a module imports from another, and what it exports, becomes a constant of its own
 * (docs/adr/0029-cold-memory.md). V8 reads every imported or exported name anew at each use, since it might be
 * assigned; a constant it takes into the code. Every line stays where the source map has it.
 *
 *     node scripts/bind-constants.mjs FOLDER
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

// `import` would first search nine megabytes for what they export.
const ts = createRequire(import.meta.url)('typescript');

/** The name under which `name` crosses the module's border. */
const outer = (name) => `${name}$`;

/** Sound since no imports form a cycle (`npm run imports`): a module has run before one that imports it does. */
const boundImport = ({ importClause, moduleSpecifier: { text: from } }) => {
  const elements = importClause?.namedBindings?.elements ?? [];
  if (!from.startsWith('.') || elements.length === 0 || importClause.name !== undefined) return undefined;
  const imported = elements.map(({ propertyName, name }) => `${(propertyName ?? name).text} as ${outer(name.text)}`);
  const constants = elements.map(({ name }) => `${name.text} = ${outer(name.text)}`);
  return `import { ${imported.join(', ')} } from '${from}'; const ${constants.join(', ')};`;
};

const isExported = ({ modifiers }) => modifiers?.length === 1 && modifiers[0].kind === ts.SyntaxKind.ExportKeyword;

/** The names that a statement declares and that may be assigned. */
const variablesOf = (statement) =>
  ts.isVariableStatement(statement) && (statement.declarationList.flags & ts.NodeFlags.Const) === 0
    ? statement.declarationList.declarations.map(({ name }) => name.text)
    : [];

/** Who imports a variable would keep its first value. */
const refuseVariables = ({ statements, fileName }) => {
  const listed = statements
    .filter((statement) => ts.isExportDeclaration(statement) && statement.moduleSpecifier === undefined)
    .flatMap(({ exportClause }) => exportClause.elements.map(({ propertyName, name }) => (propertyName ?? name).text));
  for (const statement of statements)
    for (const name of variablesOf(statement))
      if (isExported(statement) || listed.includes(name))
        throw new Error(`${fileName} exports the variable ${name}: export a function that reads it`);
};

/** The constants that a statement exports; none where it takes a value apart. */
const constantsOf = (statement) => {
  if (!ts.isVariableStatement(statement) || !isExported(statement)) return [];
  const names = statement.declarationList.declarations.map(({ name }) => name);
  return names.every(ts.isIdentifier) ? names.map(({ text }) => text) : [];
};

const boundStatement = (statement, text) => {
  if (ts.isImportDeclaration(statement)) {
    const bound = boundImport(statement);
    return bound === undefined ? text : bound + text.replace(/[^\n]/g, '');
  }
  const names = constantsOf(statement);
  if (names.length === 0) return text;
  const exported = names.map((name) => ` const ${outer(name)} = ${name}; export { ${outer(name)} as ${name} };`);
  return text.replace('export', ' '.repeat('export'.length)) + exported.join('');
};

const boundModule = (path) => {
  const source = readFileSync(path, 'utf8');
  const options = { languageVersion: ts.ScriptTarget.Latest, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };
  const file = ts.createSourceFile(path, source, options);
  refuseVariables(file);
  const parts = file.statements.map((statement) => {
    const start = statement.getStart(file);
    return source.slice(statement.pos, start) + boundStatement(statement, source.slice(start, statement.end));
  });
  return parts.join('') + source.slice(file.endOfFileToken.pos);
};

const [folder] = process.argv.slice(2);
for (const name of readdirSync(folder, { recursive: true }))
  if (name.endsWith('.js')) writeFileSync(join(folder, name), boundModule(join(folder, name)));
