/** Generates well-typed TLA+ expressions and actions over the integer variables x and y. */
import type { Random } from '../../src/platform/random.js';

export const types = ['int', 'bool', 'set', 'sets', 'seq', 'fn', 'rec', 'recs'] as const;
export type Type = (typeof types)[number];

interface Context {
  readonly depth: number;
  /** Expressions that are in scope. One that is `isPrimed` may not be primed again. */
  readonly known: readonly { readonly type: Type; readonly text: string; readonly isPrimed: boolean }[];
  readonly mayPrime: boolean;
}

const literals: Readonly<Record<Type, readonly string[]>> = {
  int: ['0', '1', '2', '3', 'x', 'y', 'x', 'y'],
  bool: ['TRUE', 'FALSE', '(x < y)'],
  set: ['{}', '{2, 1}', '(0..2)', '{x, y}', '(1..x)'],
  sets: ['{}', '{{}, {x}}'],
  seq: ['<<>>', '<<1, 2>>', '<<x, y, 0>>'],
  fn: ['(0 :> 1 @@ 2 :> x)', '<<y, 3>>'],
  rec: ['[a |-> x, b |-> {1}]', '[b |-> {}, a |-> 0]'],
  recs: ['{}', '[a : {0, x}, b : SUBSET {1}]'],
};

/** `$type` is a subexpression. `#` is a new bound integer, which is in scope in `$#type`. `$@type` may use `@`. */
const templates: Readonly<Record<Type, readonly string[]>> = {
  int: [
    '$int + $int',
    '$int - $int',
    '($int * $int) % 7',
    '- $int',
    '$int \\div $int',
    '$int % $int',
    'Cardinality($set)',
    'Cardinality($sets)',
    'Cardinality($recs)',
    'Cardinality($set \\X $set)',
    'Len($seq)',
    'Head($seq)',
    '$fn[$int]',
    '$rec.a',
    'CHOOSE # \\in $set : $#bool',
  ],
  bool: [
    '$bool /\\ $bool',
    '$bool \\/ $bool',
    '$bool => $bool',
    '$bool <=> $bool',
    '~ $bool',
    '$int < $int',
    '$int >= $int',
    '$int = $int',
    '$set = $set',
    '$sets # $sets',
    '$fn = $seq',
    '$rec = $rec',
    '$int \\in $set',
    '$set \\in $sets',
    '$rec \\notin $recs',
    '$set \\subseteq $set',
    '$fn \\in [($set \\cap (0..2)) -> ($set \\cap (0..3))]',
    '\\A # \\in $set : $#bool',
    '\\E # \\in $set : $#bool',
  ],
  set: [
    '{$int, $int, $int}',
    '($int % 4)..($int % 5)',
    '$set \\cup $set',
    '$set \\cap $set',
    '$set \\ $set',
    '{# \\in $set : $#bool}',
    '{$#int : # \\in $set}',
    'UNION $sets',
    'DOMAIN $fn',
    '$rec.b',
  ],
  sets: [
    'SUBSET ($set \\cap (0..3))',
    '{$set, $set}',
    '$sets \\cup $sets',
    '$sets \\ $sets',
    '$sets \\cap $sets',
    '{$#set : # \\in $set}',
  ],
  seq: ['<<$int, $int>>', 'Append($seq, $int)', 'Tail($seq)', '$seq \\o $seq', '[$seq EXCEPT ![$int] = $@int]'],
  fn: [
    '[# \\in $set |-> $#int]',
    '$fn @@ $fn',
    '$int :> $int',
    '[$fn EXCEPT ![$int] = $@int, ![$int] = $@int]',
    '$seq',
  ],
  rec: ['[a |-> $int, b |-> $set]', '[$rec EXCEPT !.a = $@int]', '[<<$rec>> EXCEPT ![1].a = $@int][1]'],
  recs: ['{$rec, $rec}', '[a : $set, b : $sets]', '$recs \\cup $recs', '$recs \\ $recs'],
};

export class Expressions {
  readonly #random: Random;
  #names = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  value(type: Type, depth: number): string {
    return this.#of(type, { depth, known: [], mayPrime: true });
  }

  /** An action that assigns both variables values in 0..2, each before it is read. */
  action(depth: number): string {
    return this.#assigning(['x', 'y'], { depth, known: [], mayPrime: false });
  }

  #fresh(): string {
    return `n${this.#names++}`;
  }

  #of(type: Type, context: Context): string {
    const random = this.#random;
    const known = context.known.filter((item) => item.type === type && (context.mayPrime || !item.isPrimed));
    if (context.depth <= 0)
      return known.length > 0 && random.int(0, 2) > 0 ? random.pick(known).text : random.pick(literals[type]);
    const inner = { ...context, depth: context.depth - random.int(1, 2) };
    if (random.int(0, 2) === 0) return `(${this.#general(type, inner)})`;
    const bound = this.#fresh();
    const text = random
      .pick(templates[type])
      .replace(/\$([#@]?)([a-z]+)|#(?= \\in)/g, (_, scope: string, part: Type | undefined) => {
        if (part === undefined) return bound;
        const added =
          scope === '' ? [] : [{ type: 'int' as const, text: scope === '#' ? bound : '@', isPrimed: scope === '@' }];
        return this.#of(part, { ...inner, known: [...inner.known, ...added] });
      });
    return `(${text})`;
  }

  /** The forms that exist for every type. */
  #general(type: Type, context: Context): string {
    const random = this.#random;
    const other = random.pick(types);
    const [name, parameter] = [this.#fresh(), this.#fresh()];
    const unprimed = { ...context, mayPrime: false };
    const knowing = (outer: Context, itsType: Type, text: string, isPrimed: boolean): Context => ({
      ...outer,
      known: [...outer.known, { type: itsType, text, isPrimed }],
    });
    const of = (wanted: Type, inner = context): string => this.#of(wanted, inner);
    const forms = [
      () => `IF ${of('bool')} THEN ${of(type)} ELSE ${of(type)}`,
      () => `CASE ${of('bool')} -> ${of(type)} [] ${of('bool')} -> ${of(type)} [] OTHER -> ${of(type)}`,
      () => `LET ${name} == ${of(other)} IN ${of(type, knowing(context, other, name, context.mayPrime))}`,
      () => `LET ${name} == ${of(type, unprimed)} IN ${of(type, knowing(context, type, name, false))}`,
      // The body may prime the parameter, so the argument must be substituted and not evaluated.
      () =>
        `LET ${name}(${parameter}) == ${of(type, knowing(context, type, parameter, false))} IN ${name}(${of(type, unprimed)})`,
      () => {
        const body = of(other, knowing(context, 'int', parameter, context.mayPrime));
        return `LET ${name}(${parameter}) == ${body} IN ${of(type, knowing(context, other, `${name}(${of('int')})`, context.mayPrime))}`;
      },
      () =>
        `LET ${name}(${name}F(_)) == ${name}F(${of('int', unprimed)}) IN ${name}(LAMBDA ${parameter} : ${of(type, knowing(context, 'int', parameter, false))})`,
      () => {
        const step = of(type, knowing(context, type, `${name}(${parameter} - 1)`, context.mayPrime));
        return `LET RECURSIVE ${name}(_) ${name}(${parameter}) == IF ${parameter} < 1 THEN ${of(type)} ELSE ${step} IN ${name}(2)`;
      },
      () => (context.mayPrime ? `${of(type, unprimed)}'` : of(type)),
      () => (context.mayPrime ? `${of(type, unprimed)}'` : of(type)),
      () => (type === 'bool' ? `ENABLED ${this.#assigning(['x', 'y'], unprimed)}` : of(type)),
      () => (type === 'bool' && context.mayPrime ? `UNCHANGED ${of(other, unprimed)}` : of(type)),
    ];
    return random.pick(forms)();
  }

  #assigning(variables: readonly string[], context: Context): string {
    const random = this.#random;
    const inner = { ...context, depth: context.depth - 1 };
    const of = (type: Type): string => this.#of(type, { ...inner, depth: Math.min(inner.depth, 2) });
    const again = (known: Context['known'] = []): string =>
      this.#assigning(variables, { ...inner, known: [...inner.known, ...known] });
    const name = this.#fresh();
    const bound = [{ type: 'int' as const, text: name, isPrimed: false }];
    const [first, second] = random.int(0, 1) === 0 ? variables : variables.toReversed();
    const simple = [
      () => `${first}' = ${of('int')} % 3`,
      () => `${first}' \\in ${of('set')} \\cap (0..2)`,
      () => `UNCHANGED ${first}`,
      () => `LET ${name}(v, e) == v' = e IN ${name}(${first}, ${of('int')} % 3)`,
      () => `LET ${name}(v, e) == v = e IN ${name}(${first}', ${of('int')} % 3)`,
    ];
    const both = [
      () => `${this.#assigning([first as string], inner)} /\\ ${this.#assigning([second as string], inner)}`,
      () => `LET ${name} == ${first}' + 1 IN ${this.#assigning([first as string], inner)} /\\ ${second}' = ${name} % 3`,
      () => `LET ${name} == <<x, <<y>>>> IN UNCHANGED ${name}`,
    ];
    const compound = [
      () => `${again()} \\/ ${again()}`,
      () => `${again()} /\\ ${again()}`,
      () => `${of('bool')} /\\ ${again()}`,
      () => `IF ${of('bool')} THEN ${again()} ELSE ${again()}`,
      () => `\\E ${name} \\in ${of('set')} : ${again(bound)}`,
      () => `\\A ${name} \\in {1, x} : ${again(bound)}`,
      () => `LET ${name} == ${of('int')} IN ${again(bound)}`,
      () => `LET ${name}op(${name}) == ${again(bound)} IN ${name}op(${of('int')}) \\/ ${name}op(1)`,
      () => `[${again()}]_<<${variables.join(', ')}>>`,
      () => `<<${again()}>>_${first}`,
    ];
    const isCompound = context.depth > 0 && random.int(0, 2) > 0;
    return `(${random.pick(isCompound ? compound : second === undefined ? simple : both)()})`;
  }
}
