/** Generates local modules that use everything that the monitor's compiler supports. */
import type { Choices } from '../generated/choices.js';
import { moduleText } from '../specs.js';

export type Element = 'int' | 'node' | 'row' | 'packet';
/** A `tally` is a function from nodes to integers, and a `ledger` one from any integers to rows. */
export type Type = 'bool' | Element | `${Element}s` | 'tally' | 'ledger';

const elements: readonly Element[] = ['int', 'node', 'row', 'packet'];

const localVariables: Readonly<Record<string, readonly [type: Type, initial: string]>> = {
  flag: ['bool', 'n = First'],
  count: ['int', 'Weight[n]'],
  peer: ['node', 'n'],
  last: ['row', '[key |-> 0, owner |-> First]'],
  numbers: ['ints', '{1, Weight[n]}'],
  peers: ['nodes', '{n}'],
  table: ['rows', '{[key |-> 1, owner |-> n], [key |-> 2, owner |-> First]}'],
  spare: ['rows', '{}'],
  inbox: ['packets', '{}'],
};

/** Only modules with functions have these. The last three are used only by their values, so they are sparse. */
const functionVariables: Readonly<Record<string, readonly [type: Type | 'sparse', initial: string]>> = {
  tally: ['tally', '[k \\in Members |-> Weight[k]]'],
  ledger: ['ledger', '<<>>'],
  marks: ['sparse', '[k \\in Small |-> k + Weight[n]]'],
  piles: ['sparse', '[k \\in Seats |-> {}]'],
  grid: ['sparse', '[k \\in 0..2 |-> [j \\in Members |-> 0]]'],
};

/** The environment fills `asks`, and the nodes fill the others. */
export const channels: Readonly<Record<string, Type>> = { packets: 'packet', notes: 'row', lists: 'rows', asks: 'int' };

const domains: Readonly<Partial<Record<Type, readonly string[]>>> = {
  bool: ['BOOLEAN'],
  int: ['Nat', 'Int', '1..2', '(Nat \\ {1})', '({0} \\cup 2..3)', '(Int \\cap Small)', 'numbers[n]'],
  node: ['Seats', 'STRING'],
  row: ['Row'],
  packet: ['Packet'],
  rows: ['SUBSET Row'],
};

/** The expressions of each type that are in scope. */
type Scope = readonly (readonly [type: Type, text: string])[];

export interface RandomAction {
  readonly name: string;
  readonly parameters: readonly Type[];
  readonly receives?: string;
  readonly sends?: string;
  /** Guard `i` is also the definition `${name}G${i}`, and has a line of its own that ends with that name. */
  readonly guardCount: number;
}

export class RandomModule {
  readonly actions: RandomAction[] = [];
  readonly text: string;
  readonly #random: Choices;
  readonly #lines: string[] = [];
  /** The local variables. */
  readonly variables: typeof functionVariables;
  readonly #hasFunctions: boolean;
  readonly #ownState: Scope;
  #names = 0;

  constructor(random: Choices, hasFunctions = false) {
    this.#random = random;
    this.#hasFunctions = hasFunctions;
    this.variables = { ...localVariables, ...(hasFunctions && functionVariables) };
    this.#ownState = Object.entries(this.variables).flatMap(([name, [type]]) =>
      type === 'sparse' ? [] : [[type, `${name}[n]`] as const],
    );
    const next = [
      ...Object.keys(channels).map((receives) => this.#action([channels[receives] as Type], { receives })),
      ...['packets', 'notes', 'notes', 'lists'].map((sends) => this.#action([channels[sends] as Type], { sends })),
      ...[0, 1, 2, 2].map((length) =>
        this.#action(
          Array.from({ length }, () => random.oneOf('bool', 'int', 'int', 'node', 'row')),
          {},
        ),
      ),
    ];
    const initial = [
      ...Object.entries(this.variables).map(([name, [, value]]) => `${name} = [n \\in Nodes |-> ${value}]`),
      ...Object.keys(channels).map((name) => `${name} = {}`),
    ];
    const variables = [...Object.keys(this.variables), ...Object.keys(channels), 'ghost'];
    this.text = moduleText(
      'M',
      `EXTENDS Integers, FiniteSets, TLC
CONSTANTS Nodes, Members, Teams, Seats, Small, First, Weight, Partner, Limits, Quorums, QuorumsOf
VARIABLES ${variables.join(', ')}
Channels == <<${Object.keys(channels).join(', ')}>>
Row == [key : Nat, owner : Seats]
Packet == [row : Row, rows : SUBSET Row, size : 0..2]
Apply(F(_), argument) == F(argument)
Seat(node) == IF node = "z" THEN First ELSE node
${this.#lines.join('\n')}
Ask(a) == asks' = asks \\cup {a} /\\ UNCHANGED <<${variables.filter((name) => name !== 'asks').join(', ')}>>
Init == ${initial.join(' /\\ ')} /\\ ghost = 0
Next == (\\E a \\in Small : Ask(a)) \\/ \\E n \\in Nodes : ${next.join(' \\/ ')}
Spec == Init /\\ [][Next]_<<${variables.join(', ')}>>`,
    );
  }

  /** Defines an action, and returns its disjunct of `Next`. */
  #action(parameters: readonly Type[], { receives, sends }: Pick<RandomAction, 'receives' | 'sends'>): string {
    const random = this.#random;
    const name = `A${this.actions.length}`;
    const names = parameters.map((_, i) => `p${i}`);
    const scope: Scope = [...this.#ownState, ...parameters.map((type, i) => [type, `p${i}`] as const)];
    const signature = `(${['n', ...names].join(', ')})`;
    const guards = Array.from({ length: random.int(0, 2) }, () =>
      random.chance(0.15) ? this.#partial(scope) : this.#expression('bool', scope, 3),
    );
    const written = Object.keys(this.variables).filter(() => random.chance(0.3));
    const effects = [
      ...written.map((variable) => `${variable}' = [${variable} EXCEPT ${this.#updates(variable, scope)}]`),
      ...(sends === undefined ? [] : [`${sends}' = ${sends} \\cup {p0}`]),
      random.oneOf("ghost' = ghost", "ghost' = (ghost + count[First] + Cardinality(notes)) % 7"),
    ];
    const kept = [...Object.keys(this.variables), ...Object.keys(channels)].filter(
      (variable) => variable !== sends && !written.includes(variable),
    );
    this.#lines.push(
      ...guards.map((guard, i) => `${name}G${i}${signature} == ${guard}`),
      `${name}Kept == <<${kept.join(', ')}>>`,
      `${name}Effects${signature} == ${effects.join(' /\\ ')}`,
      `${name}${signature} ==`,
      ...guards.map((guard, i) => `  /\\ ${guard} \\* ${name}G${i}`),
      `  /\\ ${name}Effects${signature} /\\ UNCHANGED ${name}Kept`,
    );
    this.actions.push({ name, parameters, guardCount: guards.length, receives, sends });
    // The names are bound in another order than the action takes them.
    const bounds = parameters.map((type, i) => `p${i} \\in ${receives ?? random.pick(domains[type] ?? [])}`).reverse();
    return `(${bounds.length === 0 ? '' : `\\E ${bounds.join(', ')} : `}${name}${signature})`;
  }

  /** A key may be outside the function's domain, and two updates may have the same key. */
  #updates(variable: string, scope: Scope): string {
    const random = this.#random;
    const of = (type: Type, old?: Type): string => this.#expression(type, old ? [...scope, [old, '@']] : scope, 1);
    const number = (): string => `(${random.oneOf('@ + ', '')}${of('int', 'int')}) % 5`;
    const updateOf: Readonly<Record<string, () => string>> = {
      tally: () => `[${of('node')}] = ${number()}`,
      ledger: () => `[${of('int')}].key = ${number()}`,
      last: () => `.key = ${number()}`,
      marks: () => `[${of('int')}] = ${number()}`,
      piles: () => `[${of('node')}] = ${random.oneOf('@ \\cup ', '', '')}${of('rows', 'rows')}`,
      grid: () =>
        random.chance(0.3) ? `[${of('int')}] = ${of('tally')}` : `[${of('int')}][${of('node')}] = ${number()}`,
    };
    const update = this.#hasFunctions ? updateOf[variable] : undefined;
    if (update === undefined) return `![n] = ${this.#newValue(variable, scope)}`;
    return random.either(
      () => `![n]${update()}`,
      () => `![n]${update()}, ![n]${update()}`,
      () => `![n] = [${random.oneOf('@', `${variable}[n]`)} EXCEPT !${update()}, !${update()}]`,
      this.variables[variable]?.[0] !== 'sparse' && (() => `![n] = ${this.#newValue(variable, scope)}`),
      this.variables[variable]?.[0] !== 'sparse' &&
        (() => `![n]${update()}, ![n] = ${this.#newValue(variable, scope)}`),
    );
  }

  /** An expression that uses a function, or enumerates a constant or a range. Each has a value. */
  #ofFunctions(type: Type, of: (type: Type) => string, scope: Scope, depth: number): string | undefined {
    const random = this.#random;
    const x = `f${++this.#names}`;
    const over = (bound: Type, wanted: Type): string =>
      this.#expression(wanted, [...scope, [bound, x], [bound, x]], depth);
    const seat = (): string => `Seat(${of('node')})`;
    const members = (): string => random.oneOf('Members', '(Members \\ {First})', `DOMAIN ${of('tally')}`);
    const quantifier = random.oneOf('\\E', '\\A');
    const forms: Partial<Record<Type, readonly (() => string)[]>> = {
      bool: [
        () => `${quantifier} ${x} \\in ${members()} : ${over('node', 'bool')}`,
        () => `${quantifier} ${x} \\in 1..(${of('int')} % 4) : ${over('int', 'bool')}`,
        () => `${quantifier} ${x} \\in BOOLEAN : ${over('bool', 'bool')}`,
        () => `${quantifier} ${x} \\in Teams : ${over('nodes', 'bool')}`,
        () => `\\E ${x} \\in ${random.oneOf('Quorums', 'Teams')} : ${x} \\subseteq ${of('nodes')}`,
        () => `${of('node')} \\in Members`,
        () => `${of('int')} \\in DOMAIN ${of('ledger')}`,
        () => `${of('tally')} \\in [${random.oneOf('Members', '{"a", "b"}')} -> 0..2]`,
        () => `${of('tally')} = ${random.chance(0.5) ? of('tally') : '[a |-> 0, b |-> 1, c |-> 2]'}`,
        () => `${of('ledger')} = ${of('ledger')}`,
        () => `${of('rows')} \\in DOMAIN (${of('rows')} :> 1 @@ {last[n]} :> 2)`,
      ],
      int: [
        () => `${of('tally')}[${seat()}]`,
        () => `marks[n][${of('int')} % 3]`,
        () => `grid[n][${of('int')} % 3][${seat()}]`,
      ],
      row: [() => `[${of('row')} EXCEPT !.key = (@ + ${of('int')}) % 3]`],
      rows: [
        () => `piles[n][${seat()}]`,
        () => `LET L${x} == ${of('ledger')} IN {L${x}[${x}] : ${x} \\in DOMAIN L${x}}`,
      ],
      ints: [
        () => `DOMAIN ${of('ledger')}`,
        () => `{(${over('node', 'int')} + g${x}) % 4 : ${x} \\in ${members()}, g${x} \\in 0..1}`,
      ],
      nodes: [() => `{${x} \\in ${members()} : ${over('node', 'bool')}}`],
      tally: [
        () => `[${x} \\in Members |-> ${over('node', 'int')} % 3]`,
        () => `[${of('tally')} EXCEPT ![${of('node')}] = (@ + 1) % 3]`,
        () => `grid[n][${of('int')} % 3]`,
      ],
      ledger: [
        () => `(${of('int')} % 4) :> ${of('row')} @@ ${of('ledger')}`,
        () => `[${x} \\in ${of('ints')} |-> ${over('int', 'row')}]`,
      ],
    };
    return forms[type] && random.pick(forms[type])();
  }

  #newValue(variable: string, outer: Scope): string {
    const [type] = this.variables[variable] as readonly [Type, string];
    const scope: Scope = [...outer, [type, '@']];
    const any = (): string => this.#expression(type, scope, 2);
    if (type === 'int') return this.#random.chance(0.2) ? `(7 \\div ${any()}) % 5` : `${any()} % 5`;
    if (!type.endsWith('s')) return any();
    const element = type.slice(0, -1) as Element;
    const filter = (): string => this.#filter(element, '@', scope, 2);
    return this.#random.either(
      any,
      filter,
      () => `@ \\cup ${any()}`,
      () => `${variable}[n] \\cup {${this.#expression(element, scope, 1)}} \\cup ${any()}`,
      () => `${filter()} \\cup {${this.#expression(element, scope, 1)}}`,
      () => `@ \\ ${any()}`,
    );
  }

  /** A guard that may have no value. Inside a quantifier, the order of the elements would decide whether it fails. */
  #partial(scope: Scope): string {
    const of = (type: Type): string => this.#expression(type, scope, 1);
    return this.#random.either(
      () => `${of('int')} + 9007199254740990 > 0`,
      () => `${of('int')} * 4503599627370496 # 1`,
      () => `-9007199254740990 - ${of('int')} < 0`,
      () => `5 % ${of('int')} # 7`,
      () => `5 \\div ${of('int')} # 7`,
      () => `${of('row')}.absent # 1`,
      // A monitor refuses a module that selects a field of `First`, and also uses that constant whole.
      () => `(IF flag[n] THEN n ELSE ${of('node')}).length # 0`,
      () => `${of('rows')}.size # 9`,
      () => `~(${of('node')} < 1)`,
      () => `(IF ${of('bool')} THEN count[n] ELSE flag[n])`,
      () => `Cardinality(${of('row')}) # 9`,
      () => `Weight[IF ${of('bool')} THEN n ELSE "nobody"] # 9`,
      ...(this.#hasFunctions
        ? [() => `marks[n][${of('int')}] # 9`, () => `${of('ledger')}[${of('int')}] # last[n]`].flatMap((f) => [
            f,
            f,
            f,
          ])
        : []),
    );
  }

  #expression(type: Type, scope: Scope, depth: number): string {
    const random = this.#random;
    const known = scope.filter(([other]) => other === type).map(([, text]) => text);
    if (depth <= 0 || random.chance(0.15))
      return known.length > 0 && random.chance(0.8) ? random.pick([...known, ...known.slice(1)]) : this.#leaf(type);
    const of = (wanted: Type): string => this.#expression(wanted, scope, depth - 1);
    if (random.chance(0.85)) return `(${this.#compound(type, of, scope, depth - 1)})`;
    const name = `d${++this.#names}`;
    const inner = random.pick(elements);
    const body = (outer: Scope): string => this.#expression(type, [...outer, [inner, name]], depth - 1);
    return random.either(
      () => `(IF ${of('bool')} THEN ${of(type)} ELSE ${of(type)})`,
      () => `(LET ${name} == ${of(inner)} IN ${body(scope)})`,
      () => `(LET L${name}(${name}) == ${body(scope)} IN L${name}(${of(inner)}))`,
      () => `Apply(LAMBDA ${name} : ${body(scope)}, ${of(inner)})`,
      () => {
        const definition = `D${name}(n, ${name}) == ${body(this.#ownState)}`;
        this.#lines.push(definition);
        return `D${name}(n, ${of(inner)})`;
      },
    );
  }

  #leaf(type: Type): string {
    const random = this.#random;
    if (type === 'bool') return random.oneOf('TRUE', 'FALSE');
    if (type === 'int') return `${random.int(0, 3)}`;
    if (type === 'node') return random.oneOf('n', 'First', '"b"');
    if (type === 'tally' || type === 'ledger') return `${type}[n]`;
    if (type === 'row') return `[owner |-> ${this.#leaf('node')}, key |-> ${this.#leaf('int')}]`;
    return type === 'packet' ? '[row |-> last[n], rows |-> table[n], size |-> 1]' : '{}';
  }

  #compound(type: Type, of: (type: Type) => string, scope: Scope, depth: number): string {
    const random = this.#random;
    const isFunction = type === 'tally' || type === 'ledger';
    const ofFunctions = this.#hasFunctions && (isFunction || random.chance(0.4));
    const expression = ofFunctions ? this.#ofFunctions(type, of, scope, depth) : undefined;
    if (expression !== undefined) return expression;
    const element = random.pick(elements);
    switch (type) {
      case 'bool':
        return this.#test(of, scope, depth);
      case 'int':
        return random.either(
          () => `${of('int')} ${random.oneOf('+', '-', '*')} ${of('int')}`,
          () => `(${of('int')} - 2) ${random.oneOf('\\div', '%')} ${random.int(2, 3)}`,
          () => `-${of('int')}`,
          () => `Cardinality(${of(`${element}s`)})`,
          () => `${of('row')}.key`,
          () => random.oneOf(`Weight[${of('node')}]`, 'Weight["c"]', 'Limits.low', 'Limits.high'),
        );
      case 'node':
        return random.either(
          () => `${of('row')}["owner"]`,
          () => `Partner[${of('node')}][${of('bool')}]`,
        );
      case 'row':
        return random.chance(0.3) ? `${of('packet')}.row` : `[key |-> ${of('int')} % 3, owner |-> ${of('node')}]`;
      case 'packet':
        return `[rows |-> ${of('rows')}, size |-> ${of('int')} % 3, row |-> ${of('row')}]`;
      default: {
        const own = type.slice(0, -1) as Element;
        return random.either(
          () => `{${Array.from({ length: random.int(1, 3) }, () => of(own)).join(', ')}}`,
          () => `${of(type)} ${random.oneOf('\\cup', '\\union', '\\cap', '\\')} ${of(type)}`,
          () => this.#filter(own, of(type), scope, depth),
          type === 'rows' && (() => `${of('packet')}.rows`),
        );
      }
    }
  }

  #test(of: (type: Type) => string, scope: Scope, depth: number): string {
    const random = this.#random;
    const element = random.pick(elements);
    const any = random.oneOf<Type>('bool', element, element, `${element}s`);
    const typed = random.pick(Object.keys(domains) as Type[]);
    const x = `x${++this.#names}`;
    const y = `y${this.#names}`;
    const quantifier = random.oneOf('\\E', '\\A');
    return random.either(
      () => `${of('bool')} ${random.oneOf('/\\', '\\/', '=>', '<=>')} ${of('bool')}`,
      () => `~${of('bool')}`,
      () => `${of('int')} ${random.oneOf('<', '>', '<=', '=<', '>=', '\\geq')} ${of('int')}`,
      () => `${of(any)} ${random.oneOf('=', '#', '/=')} ${of(any)}`,
      () => `${of(element)} ${random.oneOf('\\in', '\\notin')} ${of(`${element}s`)}`,
      () => `${of(typed)} ${random.oneOf('\\in', '\\notin')} ${random.pick(domains[typed] ?? [])}`,
      () => `${of(`${element}s`)} \\subseteq ${of(`${element}s`)}`,
      () => `${quantifier} ${x} \\in ${of(`${element}s`)} : ${this.#about(element, x, scope, depth)}`,
      () => `${quantifier} ${x} \\in ${of('rows')} : ${this.#about('row', x, scope, depth)}`,
      () =>
        `${quantifier} ${random.oneOf(`${x}, ${y}`, `${x} \\in spare[n], ${y}`)} \\in ${of('rows')} : ${this.#about('row', x, [...scope, ['row', y]], depth)}`,
      () =>
        `\\E ${y} \\in ${random.oneOf('Quorums', `QuorumsOf[${of('node')}]`)} : \\A ${x} \\in ${y} : ${random.chance(0.5) ? `${x} \\in ${of('nodes')}` : this.#about('node', x, scope, depth)}`,
    );
  }

  #filter(element: Element, set: string, scope: Scope, depth: number): string {
    const x = `x${++this.#names}`;
    return `{${x} \\in ${set} : ${this.#about(element, x, scope, depth)}}`;
  }

  /** A test of `x`, often in a shape that does or almost does allow a table to use its index. */
  #about(element: Element, x: string, outer: Scope, depth: number): string {
    const random = this.#random;
    const scope: Scope = [...outer, [element, x], [element, x]];
    const rest = (): string => this.#expression('bool', scope, depth);
    if ((element !== 'row' && element !== 'packet') || random.chance(0.25)) return rest();
    const [field, type] =
      element === 'row' ? random.oneOf(['key', 'int'], ['owner', 'node']) : (['row', 'row'] as const);
    const value = this.#expression(type, random.chance(0.3) ? scope : outer, 1);
    const first = `${x}.${field} ${random.oneOf('=', '#')} ${value}`;
    return random.chance(0.4) ? first : `${first} ${random.oneOf('/\\', '\\/', '=>')} ${rest()}`;
  }
}
