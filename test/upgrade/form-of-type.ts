/** The form of a value that is kept as JSON, from its type: what no schema describes. */
import ts from 'typescript';

/** Parts in braces: in one line where there is room. */
export const inBraces = (parts: readonly string[]): string => {
  const line = `{ ${parts.join(', ')} }`;
  if (line.length <= 100 && !line.includes('\n')) return line;
  return `{\n${parts.map((part) => `  ${part.replaceAll('\n', '\n  ')}\n`).join('')}}`;
};

const maps = ['PersistentMap', 'OrderedMap'];

/** States hold the cluster's constants in fields of these names, which are not stored. */
const fixedFields = ['constants', 'place'];

/** Writes types out, down to what JSON has. Aliases and names of interfaces are none of the form. */
class TypeWriter {
  readonly #checker: ts.TypeChecker;
  readonly #within: ts.Type[] = [];

  constructor(checker: ts.TypeChecker) {
    this.#checker = checker;
  }

  formOf(type: ts.Type): string {
    if (this.#within.includes(type)) return 'recursive';
    this.#within.push(type);
    const form = this.#expanded(type);
    this.#within.pop();
    return form;
  }

  #expanded(type: ts.Type): string {
    const checker = this.#checker;
    if (type.flags & ts.TypeFlags.Boolean) return 'boolean';
    if (type.isUnion()) return this.#all(type.types).sort().join(' | ');
    // An end point is text with a name of its own.
    if (type.isIntersection() && type.types.some((part) => part.flags & ts.TypeFlags.String)) return 'string';
    if (!type.isIntersection() && !(type.flags & ts.TypeFlags.Object)) return checker.typeToString(type);
    const own = type.getSymbol()?.name ?? '';
    // As which a snapshot writes, and reads, every map that is not ordered.
    const name = own === 'MapValue' ? 'PersistentMap' : own;
    if (name === 'Uint8Array') return 'bytes';
    if (checker.isArrayType(type) || checker.isTupleType(type) || maps.includes(name))
      return `${name}<${this.#all(checker.getTypeArguments(type as ts.TypeReference)).join(', ')}>`;
    const stored = type.getProperties().filter((field) => !(fixedFields.includes(field.name) && this.#isObject(field)));
    const fields = stored.map((field) => {
      const isOptional = field.flags & ts.SymbolFlags.Optional;
      return `${field.name}${isOptional ? '?' : ''}: ${this.formOf(checker.getTypeOfSymbol(field))}`;
    });
    const ofAnyName = checker.getIndexInfosOfType(type).map((info) => `...: ${this.formOf(info.type)}`);
    return inBraces([...fields.sort(), ...ofAnyName]);
  }

  #isObject(field: ts.Symbol): boolean {
    return (this.#checker.getTypeOfSymbol(field).flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) !== 0;
  }

  #all(types: readonly ts.Type[]): string[] {
    return types.map((type) => this.formOf(type));
  }
}

/** The form of each field of the interface `name`, which the file at `path` exports. */
export const formsOfFields = (path: string, name: string): Readonly<Record<string, string>> => {
  const program = ts.createProgram([path], {
    target: ts.ScriptTarget.ES2025,
    module: ts.ModuleKind.NodeNext,
    strict: true,
    exactOptionalPropertyTypes: true,
    types: [],
  });
  const checker = program.getTypeChecker();
  const file = program.getSourceFile(path);
  const module = file && checker.getSymbolAtLocation(file);
  const found = module && checker.getExportsOfModule(module).find((symbol) => symbol.name === name);
  if (found === undefined) throw new Error(`${path} exports no ${name}`);
  const writer = new TypeWriter(checker);
  const fields = checker.getDeclaredTypeOfSymbol(found).getProperties();
  return Object.fromEntries(fields.map((field) => [field.name, writer.formOf(checker.getTypeOfSymbol(field))]));
};
