/** Random modules whose states the model checker can enumerate. */
import type { Random } from '../../../src/platform/random.js';
import { moduleText } from '../specs.js';

const r = String.raw;

type Table = Readonly<Record<string, string>>;

/**
 * Alternatives are separated by semicolons. `?T` is an expression of type T, `$` is a new name, and `?$T` may use it
 * as a value of the type `bound`. B is the type of formulas.
 */
export interface Family {
  readonly declarations: string;
  readonly typeInvariant: string;
  readonly variables: Table;
  readonly bound: string;
  readonly leaves: Table;
  readonly rules: Table;
  /** Every model of the assumptions, up to symmetry. */
  readonly configurations: readonly string[];
}

const logic = r`?B /\ ?B; ?B \/ ?B; ~?B; ?B => ?B; ?B <=> ?B; ?S \subseteq ?S; ?S = ?S; \A $ \in ?S : ?$B;
  \E $ \in ?S : ?$B; ?S \in SUBSET ?S; \E $ \in SUBSET ?S : $ = ?S; ?F = ?F; ?F \in [?S -> ?S]`;
const sets = r`?S \cup ?S; ?S \cap ?S; ?S \ ?S; {$ \in ?S : ?$B}; DOMAIN ?F; UNION {?$S : $ \in ?S}; IF ?B THEN ?S ELSE ?S`;

/** Integers (I), and sets (S), functions (F), sequences (Q) and sets of records (M) of them. */
export const data: Family = {
  declarations: r`CONSTANT K ASSUME K \in 0..1 Lists == Seq(0..1) Short == UNION {[1..k -> 0..1] : k \in 0..2}`,
  typeInvariant: r`i \in 0..2 /\ s \in SUBSET (0..1) /\ f \in [0..1 -> 0..1] /\ q \in Lists /\ Len(q) <= 2 /\ m \in SUBSET ([t : {"a"}, n : 0..1] \cup [t : {"b"}])`,
  variables: { i: 'I', s: 'S', f: 'F', q: 'Q', m: 'M' },
  bound: 'I',
  leaves: {
    B: r`?I < ?I; ?I \in s; q = <<>>; m = {}`,
    I: 'i; K; 0; 1; 2; -1',
    S: 's; {}; 0..1',
    F: 'f',
    Q: 'q; <<>>',
    M: 'm; {}',
  },
  rules: {
    B: r`${logic}; ?I = ?I; ?I >= ?I; ?I \in ?S; ?Q = ?Q; ?M = ?M; ?F = ?Q; ?Q \in Seq(?S);
      [t |-> "a", n |-> ?I] \in ?M; <<?I, ?I>> \in ?S \X ?S; \A $ \in [?S -> 0..1] : $ # ?F`,
    I: r`?I + ?I; ?I - ?I; ?I * 2; ?I % 2; ?I % (i + 1); ?I \div 2; ?F[?I]; ?Q[?I]; Len(?Q); Head(?Q); Cardinality(?M);
      IF ?B THEN ?I ELSE ?I; Cardinality(?S); CHOOSE $ \in ?S : ?$B; CASE ?B -> ?I [] ?B -> ?I [] OTHER -> 0;
      LET $ == ?I IN ?$I`,
    S: r`${sets}; {?I, ?I}; ?I..?I; {?$I : $ \in ?S}; DOMAIN ?Q; {$.n : $ \in {r$ \in ?M : r$.t = "a"}}`,
    F: r`[?F EXCEPT ![?I] = ?I]; [?F EXCEPT ![?I] = 1 - @]; [$ \in ?S |-> ?$I]; (?I :> ?I) @@ ?F; IF ?B THEN ?F ELSE ?F`,
    Q: r`Append(?Q, ?I); Tail(?Q); ?Q \o ?Q; <<?I>>; SubSeq(?Q, ?I, ?I); [?Q EXCEPT ![?I] = ?I]; IF ?B THEN ?Q ELSE ?Q;
      SelectSeq(?Q, LAMBDA $ : ?$B)`,
    M: r`?M \cup {[t |-> "a", n |-> ?I]}; ?M \ {[t |-> "b"]}; ?M \cup {[t |-> "b"]}; ?M \cap ?M; [t : {"a"}, n : ?S]`,
  },
  configurations: ['K = 0 Lists <- Short', 'K = 1 Lists <- Short'],
};

const subsetsOf = <T>(items: readonly T[]): T[][] =>
  items.reduce<T[][]>((all, item) => all.flatMap((subset) => [subset, [...subset, item]]), [[]]);

/** Nodes (N), sets (S) and functions (F) of nodes, and quorum systems (Q). */
export const quorums: Family = {
  declarations: r`CONSTANTS Nodes, Root, Quorums
ASSUME Root \in Nodes /\ IsFiniteSet(Nodes) /\ \E b, c \in Nodes : Nodes = {Root, b, c}
ASSUME Quorums \subseteq SUBSET Nodes /\ \A P, Q \in Quorums : P \cap Q # {}
Majorities == {Q \in SUBSET Nodes : 2 * Cardinality(Q) > Cardinality(Nodes)}`,
  typeInvariant: r`n \in Nodes /\ s \in SUBSET Nodes /\ f \in [Nodes -> Nodes]`,
  variables: { n: 'N', s: 'S', f: 'F' },
  bound: 'N',
  leaves: { B: r`?N = ?N; ?N \in s; s \in ?Q`, N: 'n; Root', S: 's; s; Nodes; {?N}', F: 'f', Q: 'Quorums; Majorities' },
  rules: {
    B: r`${logic}; ?N \in ?S; ?S \in ?Q; \E $ \in ?Q : $ \subseteq ?S; \A $ \in ?Q : $ \cap ?S # {}; ?Q \subseteq ?Q;
      \E Q$ \in ?Q : \A $ \in Q$ : ?$B; Cardinality(?S) > Cardinality(?S); Cardinality(?S) + Cardinality(?S) <= 2`,
    N: r`?F[?N]; f[?N]; IF ?B THEN ?N ELSE ?N; CHOOSE $ \in ?S \cup {n} : TRUE`,
    S: r`${sets}; {?N, ?N}; {?$N : $ \in ?S}; UNION ?Q`,
    F: r`[?F EXCEPT ![?N] = ?N]; [$ \in Nodes |-> ?$N]`,
    Q: r`Quorums; Majorities; {$ \in ?Q : ?N \in $}`,
  },
  configurations: [['a'], ['a', 'b'], ['a', 'b', 'c']].flatMap((nodes) =>
    subsetsOf(subsetsOf(nodes))
      .filter((system) => system.every((p) => system.every((q) => p.some((node) => q.includes(node)))))
      .map((system) => `Root = a Nodes = {${nodes}} Quorums = {${system.map((quorum) => `{${quorum}}`)}}`),
  ),
};

/** What a module asks: that Inv implies Safety, that it is inductive, or that the steps satisfy Step. */
export const questions = ['safety', 'induction', 'refinement'] as const;

/** A module with the definitions Inv, Next, Safety, Step, Spec and Abstract. */
export const randomModule = (random: Random, family: Family, question: (typeof questions)[number]): string => {
  const { variables, leaves, rules } = family;
  let names = 0;
  const fill = (template: string, depth: number, scope: readonly string[] = []): string => {
    const name = `x${names++}`;
    const filled = template.trim().replace(/\?(\$?)([A-Z])/g, (_, sees: string, type: string) => {
      const inner = sees === '' ? scope : [...scope, name];
      const options = ((depth > 0 ? rules : leaves)[type] as string).split(';');
      if (depth <= 0 && type === family.bound) options.push(...inner, ...inner);
      return fill(random.pick(options), depth - random.pick([1, 1, 2]), inner);
    });
    return `(${filled.replaceAll('$', name)})`;
  };
  const all = Object.keys(variables);
  const action = (v = random.pick(all)): string =>
    fill(r`\E $ \in ?S : ?$B /\ ${v}' = ?$${variables[v]} /\ UNCHANGED <<${all.filter((w) => w !== v)}>>`, 1);
  const next = {
    safety: 'UNCHANGED vars',
    induction: random.pick([
      action(),
      r`${action()} \/ ${action()}`,
      fill(`IF ?B THEN ${action()} ELSE ${action()}`, 1),
    ]),
    refinement: r`${action('s')} /\ Inv'`,
  };
  const step = random.pick([r`h \subseteq h'`, r`\E $ \in ?S : h' \ h \subseteq {$}`, "?B => ?B'", "h' = ?S"]);
  return moduleText(
    'M',
    r`EXTENDS Integers, Sequences, FiniteSets, TLC
${family.declarations}
VARIABLES ${all}
vars == <<${all}>>
Inv == ${family.typeInvariant} /\ ${fill('?B', 2)}
Next == ${next[question]}
Safety == ${question === 'safety' ? fill('?B', 3) : 'TRUE'}
h == ${fill(random.pick(['s', r`s \cap ?S`, r`?S \ s`]), 1)}
Step == [${question === 'refinement' ? fill(step, 1) : 'TRUE'}]_h
Spec == Inv /\ [][Next]_vars
Abstract == [][Step]_vars`,
  );
};
