/**
 * Equivalent ways to write a formula. A new feature of the language gets a row here. In a template, `?` or `?1` is the
 * first operand, `?2` is the second, and `$` is a new name. The first row of a table is the plain form.
 */

const tla = String.raw;

/** The module Helpers. A spec extends it, and also instantiates it as H. */
export const helpers = tla`EXTENDS Integers
Id(e) == e
Second(d, e) == e
Call(F(_), e) == F(e)
Relay(F(_), e) == Call(F, e)
Later(e) == e'
Gets(v, e) == v' = e
Is(v, e) == v = e
Same(v) == UNCHANGED v
Both(d, e) == d /\ e
Either(d, e) == d \/ e
Can(e) == ENABLED e
Weak(v, e) == WF_v(e)
Strong(v, e) == SF_v(e)
Leads(d, e) == d ~> e
RECURSIVE Deep(_, _)
Deep(k, e) == IF k = 0 THEN e ELSE Deep(k - 1, e)`;

/** The module Keyed, which a spec instantiates as K(c). */
export const keyed = 'CONSTANT C\nId(e) == e\nGiven == C';

export const forms = {
  plus: ['(?1 + ?2) % 3'],
  '=': ['?1 = ?2', tla`?1 \in {?2}`],
  '#': ['?1 # ?2'],
  '<=': ['?1 <= ?2', tla`?1 \in 0..?2`],
  not: ['~?1'],
  implies: ['?1 => ?2'],
  and: [tla`?1 /\ ?2`, 'Both(?1, ?2)'],
  or: [tla`?1 \/ ?2`, 'Either(?1, ?2)'],
  if: ['IF ?1 THEN ?2 ELSE ?3', 'CASE ?1 -> ?2 [] OTHER -> ?3'],
  prime: ["?1'", 'Later(?1)', 'Call(Later, ?1)', 'H!Later(?1)'],
  enabled: ['ENABLED ?1', 'Can(?1)', 'H!Can(?1)'],
  assert: ['Assert(?1, "no")'],
  always: ['[]?1'],
  eventually: ['<>?1'],
  leadsTo: ['?1 ~> ?2', '[](?1 => <>?2)', 'Leads(?1, ?2)', 'H!Leads(?1, ?2)'],
  WF: ['WF_?2(?1)', 'Weak(?2, ?1)', 'H!Weak(?2, ?1)', tla`[]<>(~ENABLED <<?1>>_?2) \/ []<><<?1>>_?2`],
  SF: ['SF_?2(?1)', 'Strong(?2, ?1)', '[]<>(ENABLED <<?1>>_?2) => []<><<?1>>_?2'],
  assign: ["?1' = ?2", 'Gets(?1, ?2)', "Is(?1', ?2)", tla`?1' \in {?2}`, 'H!Gets(?1, ?2)', 'Later(?1) = ?2'],
  choose: [tla`?1' \in {?2, ?3}`, tla`\E $ \in {?2, ?3} : ?1' = $`],
  except: ['[f EXCEPT ![?1] = ?2 % 2]', '?1 :> ?2 % 2 @@ f', tla`[$ \in P |-> IF $ = ?1 THEN ?2 % 2 ELSE f[$]]`],
  keep: ['UNCHANGED ?1', "?1' = ?1", 'Same(?1)', 'UNCHANGED <<<<?1>>>>', 'H!Same(?1)', 'UNCHANGED (LET $ == ?1 IN $)'],
} as const;

const aroundAnything = [
  'Id(?)',
  'Second(x, ?)',
  'Call(Id, ?)',
  'Relay(LAMBDA $ : $, ?)',
  'Call(LAMBDA $ : ?, 0)',
  'LET $ == ? IN $',
  'LET $($a) == ? IN $(y)',
  'LET $($a) == $a IN $(?)',
  'H!Id(?)',
  'K(0)!Id(?)',
  'IF Yes THEN ? ELSE FALSE',
  'CASE ~Yes -> FALSE [] OTHER -> ?',
];

/** Each of these equals its operand. The constant Yes is TRUE. */
export const wrappers = {
  formula: [
    ...aroundAnything,
    tla`\E $ \in {0} : ?`,
    tla`\A $ \in {0} : ?`,
    'Yes => ?',
    tla`~Yes \/ ?`,
    tla`\E <<$, $a>> \in {<<0, 1>>} : ?`,
  ],
  number: [
    ...aroundAnything,
    '<<0, ?>>[2]',
    tla`[$ \in {0} |-> ?][0]`,
    tla`CHOOSE $ \in 0..2 : $ = ?`,
    'K(?)!Given',
    tla`LET $[$a \in {0}] == ? IN $[0]`,
    'Deep(1, ?)',
  ],
};

/** The prover refuses ENABLED in an instance, fairness that is written out, recursion, and assignments under `\A`. */
export const isProvable = (template: string): boolean => !/H!(Can|Weak)|\[\]<>|Deep|\\A/.test(template);

/** How a variable stores a number. The `writes` build equal values in different ways. */
export interface Encoding {
  readonly read: string;
  readonly writes: readonly string[];
}

export const plainEncoding: Encoding = { read: '?', writes: ['?'] };

export const encodings: readonly Encoding[] = [
  plainEncoding,
  {
    read: '?.v',
    writes: [
      '[v |-> ?, w |-> 0]',
      '[w |-> 0, v |-> ?]',
      '[[v |-> 0, w |-> 0] EXCEPT !.v = @ + ?]',
      '"w" :> 0 @@ "v" :> ?',
      tla`[$ \in {"v", "w"} |-> IF $ = "v" THEN ? ELSE 0]`,
    ],
  },
  {
    read: 'Len(?)',
    writes: [
      'SubSeq(<<1, 2>>, 1, ?)',
      tla`[$ \in 1..? |-> $]`,
      'SelectSeq(<<1, 2>>, LAMBDA $ : $ <= ?)',
      tla`Tail([$ \in 1..(? + 1) |-> $ - 1])`,
    ],
  },
  {
    read: 'Cardinality(?)',
    writes: [
      '1..?',
      tla`{$ \in {2, 1} : $ <= ?}`,
      'UNION SUBSET (1..?)',
      tla`(0..?) \ {0}`,
      'DOMAIN SubSeq(<<0, 0>>, 1, ?)',
      tla`(1..?) \cap Nat`,
    ],
  },
  {
    read: 'Cardinality(?[1])',
    writes: [tla`<<(1..?) \X {1}>>`, tla`1 :> {<<$, 1>> : $ \in 1..?}`, tla`<<{$ \in [1..2 -> 1..?] : $[2] = 1}>>`],
  },
];

/** How the checked module instantiates Core, and the prefixes under which it finds the spec and the property there. */
export interface Layout {
  readonly instances: string;
  readonly spec?: string;
  readonly property?: string;
}

export const layouts: readonly Layout[] = [
  { instances: 'INSTANCE Core' },
  { instances: 'I == INSTANCE Core WITH x <- y, y <- x', spec: 'I' },
  { instances: 'I(set) == INSTANCE Core WITH P <- set', spec: 'I(P)' },
  { instances: 'I(v) == INSTANCE Core WITH x <- v', spec: 'I(x)' },
  { instances: 'J == INSTANCE Middle WITH x <- y, y <- x', spec: 'J!I' },
  { instances: 'I == INSTANCE Core\nJ == INSTANCE Core WITH x <- <<x, y>>[1]', spec: 'I', property: 'J' },
];
