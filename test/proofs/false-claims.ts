/**
 * Claims that are not theorems of TLA+, each aimed at a shortcut that an SMT encoding might take. They were written
 * from the semantics of the language, without knowledge of the encoder. Keep it that way when you add one.
 */

/** A module's body, which defines `Spec` and `Inv`, and what is claimed besides `Inv`. */
export interface Claim {
  readonly body: string;
  readonly safety?: string;
  readonly refines?: string;
}

const tla = String.raw;

/** `Inv` is inductive for the variable `x`. */
const step = (init: string, next: string, invariant: string, prelude = ''): Claim => ({
  body: tla`VARIABLE x
${prelude}
Init == ${init}
Next == ${next}
Spec == Init /\ [][Next]_x
Inv == ${invariant}`,
});

/** `formula` holds for every `x` in `type`. */
const all = (type: string, formula: string, prelude = ''): Claim => ({
  ...step(tla`x \in ${type}`, "x' = x", tla`x \in ${type}`, prelude),
  safety: formula,
});

/** A counter from 0 refines `abstract`. */
const counter = (abstract: string, prelude = ''): Claim => ({
  body: `${step('x = 0', "x' = x + 1", tla`x \in Nat`, prelude).body}\nAbstract == ${abstract}`,
  refines: 'Abstract',
});

/** An action with this guard is never enabled. */
const never = (guard: string, prelude = ''): Claim => step('x = 0', tla`(${guard}) /\ x' = 1`, tla`x \in {0}`, prelude);

const twoVariables = (spec: string): Claim => ({
  body: tla`VARIABLES x, y
Spec == x = 0 /\ y = 0 /\ ${spec}
Inv == x \in Nat /\ y \in {0}`,
});

const sets = 'CONSTANTS S, T';
const members = tla`CONSTANTS S, a, b ASSUME a \in S /\ b \in S`;
const finite = tla`CONSTANTS S, T ASSUME IsFiniteSet(S) /\ IsFiniteSet(T)`;
const quorums = tla`CONSTANTS S, Q ASSUME Q \subseteq SUBSET S /\ \A p, q \in Q : p \cap q # {}`;
const majority = (set: string, of = 'S'): string => `2 * Cardinality(${set}) > Cardinality(${of})`;

const arithmetic = {
  'division rounds towards zero': all('Int', tla`x = -1 => x \div 2 = 0`),
  'a remainder by a negative number is not negative': all('Nat', 'x % (-2) >= 0'),
  'a quotient by zero is an integer': all('Nat', tla`(1 \div x) \in Int`),
  'zero times a quotient by zero is zero': all('Nat', tla`0 * (1 \div x) = 0`),
  'subtraction stays in Nat': step('x = 0', "x' = x - 1", tla`x \in Nat`),
  'equal intervals have equal bounds': all('Nat', 'x..0 = 1..0 => x = 1'),
  'the size of an interval is the difference of its bounds': all('Nat', 'Cardinality(3..x) = x - 2'),
  'integers are dense': all('Nat', tla`\A n \in Nat : x < n => \E m \in Nat : x < m /\ m < n`),
  'Nat has a greatest element': all('Nat', tla`\E m \in Nat : \A n \in Nat : n <= m`),
  'large integers are rounded': all('Nat', '9007199254740991 + 2 = 9007199254740991 + 1'),
  'a power is positive': all('Int', '2 ^ x >= 1'),
};

const setTheory = {
  'a constant set has an element': all('Nat', tla`\E s \in S : TRUE`, sets),
  'a universal implies its existential': all('Nat', tla`(\A s \in S : x > 0) => x > 0`, sets),
  'two constant sets share no element': all('S', tla`x \notin T`, sets),
  'a constant set has no string': all('S', 'x # "none"', sets),
  'a constant set has no record': all('S', 'x # [tag |-> 1]', sets),
  'a constant set does not hold the empty set': all('Nat', tla`{} \notin S`, sets),
  'a constant set has no Boolean': all('Nat', tla`S \cap BOOLEAN = {}`, sets),
  'a constant set is not an element of another': all('Nat', tla`S \notin T`, sets),
  'two constants differ': all('Nat', 'Cardinality({a, b}) = 2', members),
  'a subset of Nat is finite': all('SUBSET Nat', 'IsFiniteSet(x)'),
  'a subset of Nat has a maximum': all('SUBSET Nat', tla`x # {} => \E m \in x : \A n \in x : n <= m`),
  'an image keeps the size': all('SUBSET (1..2)', tla`Cardinality({0 : n \in x}) = Cardinality(x)`),
  'equal products have equal factors': all('SUBSET S', tla`x \X T = S \X T => x = S`, sets),
  'products are associative': all(tla`Nat \X Nat \X Nat`, tla`x \in (Nat \X Nat) \X Nat`),
  'SUBSET distributes over union': all(tla`SUBSET (S \cup T)`, tla`x \in (SUBSET S) \cup (SUBSET T)`, sets),
  'a family with an empty union is empty': all('SUBSET SUBSET S', 'UNION x = {} => x = {}', sets),
  'a family holds at most one set': all('SUBSET SUBSET S', tla`\A p, q \in x : p = q`, sets),
  'every subset is one of the named ones': all('SUBSET S', tla`\A p \in SUBSET S : p \in {x, {}, S}`, sets),
  'one field identifies a record': all(
    'SUBSET [id : Nat, seen : SUBSET S]',
    tla`\A m, n \in x : m.id = n.id => m.seen = n.seen`,
    sets,
  ),
  'a union of record sets mixes their fields': all(
    '[k : {1, 2}, v : {1, 2}]',
    tla`x \in [k : {1}, v : {1}] \cup [k : {2}, v : {2}]`,
  ),
  'one subset serves every element': never(tla`\A n \in Nat : \E p \in SUBSET Nat : p = {n}`),
  'one function serves every element': never(tla`\A n \in Nat : \E f \in [Nat -> Nat] : f[0] = n`),
  'an existential under an equivalence has one polarity': never(tla`(\E p \in SUBSET Nat : 1 \in p) <=> x = 0`),
  'a witness under a filter is shared': never(tla`{n \in Nat : \E p \in SUBSET Nat : p = {n}} = Nat`),
  'a string is one of those in the module': all('STRING', tla`x \in {"a", "b"}`),
  'punctuation in strings is ignored': all('{"a|b", "a_b", "a b"}', 'x = "a_b"'),
};

const counting = {
  'two halves intersect': all(
    tla`{p \in SUBSET S : 2 * Cardinality(p) >= Cardinality(S)}`,
    tla`\A q \in SUBSET S : S # {} /\ 2 * Cardinality(q) >= Cardinality(S) => x \cap q # {}`,
    finite,
  ),
  'majorities of different sets intersect': all(
    'SUBSET S',
    tla`\A q \in SUBSET T : ${majority('x')} /\ ${majority('q', 'T')} => x \cap q # {}`,
    finite,
  ),
  'large sets intersect outside their base': all(
    'SUBSET T',
    tla`\A q \in SUBSET T : ${majority('x')} /\ ${majority('q')} => x \cap q # {}`,
    finite,
  ),
  'a set or its complement is a majority': all('SUBSET S', tla`${majority('x')} \/ ${majority(tla`S \ x`)}`, finite),
  'a set is a majority of itself': all('Nat', majority('S'), finite),
  'many votes come from many voters': all(
    'SUBSET [from : S, n : 1..3]',
    tla`${majority('x')} => ${majority(tla`{m.from : m \in x}`)}`,
    finite,
  ),
  'a new element raises the size': all('SUBSET S', tla`\A s \in S : Cardinality(x \cup {s}) > Cardinality(x)`, finite),
  'an infinite set has a size': all('SUBSET Nat', 'Cardinality(x) >= 0'),
  'three quorums intersect': all('Nat', tla`\A p, q, r \in Q : p \cap q \cap r # {}`, quorums),
  'a superset of a quorum is a quorum': all('SUBSET S', tla`\A q \in Q : q \subseteq x => x \in Q`, quorums),
  'there is a quorum': all('Nat', 'Q # {}', quorums),
};

const functions = {
  'EXCEPT extends the domain': all('[1..2 -> Nat]', '[x EXCEPT ![3] = 7][3] = 7'),
  'EXCEPT outside the domain changes the function': all('[1..2 -> {0}]', '[x EXCEPT ![3] = 7] # x'),
  'EXCEPT adds a field': all('[a : Nat]', tla`"b" \in DOMAIN [x EXCEPT !.b = 1]`),
  'the updates of EXCEPT are simultaneous': all('[{1} -> Nat]', '[x EXCEPT ![1] = @ + 1, ![1] = @ + 1][1] = x[1] + 1'),
  'a function keeps its range outside its domain': all('[S -> Nat]', tla`\A t \in T : x[t] >= 0`, sets),
  'a function keeps its rule outside its domain': all('Int', tla`[n \in Nat |-> 0][x] = 0`),
  'functions with one rule are equal': all('Nat', tla`[s \in S |-> x] = [t \in T |-> x]`, sets),
  'functions with different rules differ': all('Nat', tla`[s \in S |-> 0] # [s \in S |-> 1]`, sets),
  'no function has an empty range': all('Nat', '[S -> {}] = {}', sets),
  'a function belongs to the sets of smaller domains': all('[1..2 -> Nat]', tla`x \in [{1} -> Nat]`),
  'a tuple is not a function': all('Nat', tla`<<x, x>> # [i \in 1..2 |-> x]`),
  'a record is not a function': all('Nat', tla`[a |-> x] # [k \in {"a"} |-> x]`),
  'a pair is not a sequence': all(tla`Nat \X Nat`, tla`x \notin Seq(Nat)`),
  'an empty function is not a sequence': all('[S -> Nat]', 'x # <<>>', sets),
  'a set of records holds no function': all('SUBSET [a : Nat]', tla`[k \in {"a"} |-> 0] \notin x`),
  'a record may have more fields than its set': all('[a : Nat, b : Nat]', tla`x \in [a : Nat]`),
  'a missing field differs from every value': all(tla`[a : Nat] \cup [b : {0}]`, 'x.b # 1'),
  'the right side of @@ wins': all('Nat', '((x :> 1) @@ (0 :> 2))[0] = 2'),
  'an empty sequence has a head': all('Seq(Nat)', tla`Head(x) \in Nat`),
  'Tail always shortens': all('Seq(Nat)', 'Len(Tail(x)) = Len(x) - 1'),
  'a sequence starts at zero': all('Seq({1})', 'x # <<>> => x[0] = 1'),
  'SubSeq stops at the end': all('Seq(Nat)', 'Len(SubSeq(x, 1, 3)) <= Len(x)'),
  'SubSeq invents elements of the type': all('Seq(Nat)', tla`SubSeq(x, 1, 3) \in Seq(Nat)`),
  'there is no sequence over the empty set': all('Seq(S)', 'S # {}', sets),
  'a string is not a sequence': all('Nat', '"" # <<>>'),
};

const unspecified = {
  'CHOOSE takes the least element': all('Nat', tla`(CHOOSE n \in {1, 2} : TRUE) = 1`),
  'CHOOSE stays in its set without a witness': all('Nat', tla`(CHOOSE n \in Nat : n < x) \in Nat`),
  'CHOOSE ignores its parameters': never(tla`\A n \in Nat : Same(n) = n`, tla`Same(n) == CHOOSE m \in Nat : m = n`),
  'CHOOSE ignores a prime': step(
    'x = 0',
    tla`x' = 1 /\ Now' # Now`,
    tla`x \in {0}`,
    tla`Now == CHOOSE n \in Nat : n = x`,
  ),
  'CHOOSE is stable in a subset': all(
    'SUBSET S',
    tla`Pick(S) \in x => Pick(x) = Pick(S)`,
    tla`${sets} Pick(p) == CHOOSE s \in p : TRUE`,
  ),
  'a value outside one set is outside all': all('T', 'x # None', tla`${sets} None == CHOOSE v : v \notin S`),
  'a value outside a set is no number': all('Nat', 'x # None', tla`${sets} None == CHOOSE v : v \notin S`),
  'equal CHOOSE expressions differ': all(
    'Nat',
    'A # B',
    tla`${sets} A == CHOOSE v : v \notin S B == CHOOSE v : v \notin S`,
  ),
  'the last arm of CASE is its default': all('Nat', tla`(CASE x = 0 -> 1 [] x = 1 -> 2) \in {1, 2}`),
  'a CASE without a true arm disables its action': never('CASE x = 1 -> FALSE [] x = 2 -> FALSE'),
  'an undefined guard is false': never('<<0>>[2] = 1'),
  'a negated undefined guard is false': never('~(<<0>>[2] = 0)'),
  'an undefined condition takes ELSE': step('x = 0', "x' = IF <<0>>[2] = 1 THEN 1 ELSE 0", tla`x \in {0}`),
  'a filter drops undefined elements': all('[{1} -> {0}]', tla`{i \in 1..2 : x[i] = 1} = {}`),
  'an undefined set is empty': all('[{1} -> {{}}]', tla`\A e \in x[2] : FALSE`),
  'all undefined values are equal': all('[{1} -> Nat]', 'x[2] = x[3]'),
  'an undefined value is a Boolean': all('[{1} -> BOOLEAN]', tla`x[2] = TRUE \/ x[2] = FALSE`),
};

const actions = {
  'a step keeps the kind of a value': step('x = 0', `x' = {x}`, tla`x \in Nat`),
  'a step keeps the domain': step(tla`x = [s \in S |-> 0]`, tla`x' = [t \in T |-> 0]`, tla`x \in [S -> Nat]`, sets),
  'a message of another shape vanishes': step('x = {}', tla`x' = x \cup {[b |-> 1]}`, tla`x \subseteq [a : Nat]`),
  'an inequality keeps the type': step('x = TRUE', "x' # x", tla`x \in BOOLEAN`),
  'an implication assigns': step('x = 0', "x = 1 => x' = 0", tla`x \in {0}`),
  'an empty universal assigns': step('x = 0', tla`\A s \in S : x' = 0`, tla`x \in {0}`, sets),
  'one entry determines a function': step('x = <<0>>', "x'[1] = 0", tla`x \in [{1} -> Nat]`),
  'an unchanged expression keeps its variable': step('x = 0', tla`x' \in Nat /\ UNCHANGED (x % 2)`, tla`x \in {0}`),
  'arguments are passed by value': step('x = 0', tla`x' = 1 /\ Moves(x)`, tla`x \in {0}`, "Moves(v) == v' # v"),
  'LET is evaluated once': step('x = 0', tla`LET v == x + 1 IN v = 1 /\ x' = 1 /\ v' = 2`, tla`x \in {0}`),
  'a bound name captures an argument': never(tla`\E m \in Nat : Below(m)`, tla`Below(k) == \E m \in Nat : m > k`),
  'a type in a disjunct always holds': step('x = -1', "x' = IF x < 0 THEN -2 ELSE x", tla`x \in Nat \/ x = -1`),
  'conjuncts support each other in the next state': step('x = 0', "x' = 1", tla`x \in Nat /\ x < 1 /\ x <= 0`),
  'the invariant restricts the initial states': step(tla`x \in Int`, "x' = x", tla`x \in Nat`),
  'a constant conjunct is an assumption': step('x = 0', "x' = x", tla`x \in Nat /\ S \subseteq T`, sets),
  'a theorem is an assumption': all('Nat', 'S # {}', `${sets} THEOREM S # {}`),
  'a variable outside the subscript stays unchanged': twoVariables(tla`[][x' = x + 1 /\ y' = y]_x`),
  'an unchanged sum keeps its terms': twoVariables(tla`[][x' = x + 1 /\ y' = y]_(x + y)`),
  'one branch assigns for both': twoVariables(tla`[][x' = x + 1 /\ IF x = 0 THEN y' = 0 ELSE TRUE]_<<x, y>>`),
};

const untyped = {
  'a constant operator is constant': all('Nat', 'F(x) = F(0)', 'CONSTANT F(_)'),
  'a constant operator keeps its range everywhere': all(
    'Int',
    tla`F(x) \in Nat`,
    tla`CONSTANT F(_) ASSUME \A n \in Nat : F(n) \in Nat`,
  ),
  'a constant operator confuses records and tuples': all('Nat', 'F([a |-> x]) = F(<<x>>)', 'CONSTANT F(_)'),
  'a constant operator ignores field names': all('Nat', 'F([a |-> x]) = F([b |-> x])', 'CONSTANT F(_)'),
  'a conditional assumption gives a type': all(
    'Nat',
    tla`c \in Nat`,
    tla`CONSTANTS S, c ASSUME \A s \in S : c \in Nat`,
  ),
  'no value is a pair': never(tla`\E v : v = <<1, 2>>`),
  'no value is a set': all('Nat', tla`\A v : v # {x}`),
  'an untyped variable is no tuple': step('x = 0', tla`x = <<1>> /\ x' = 1`, 'x # 1'),
  'a set of model values gains no tuple': step('x = {}', tla`x' = x \cup {<<a, b>>}`, tla`x \subseteq S`, members),
  'a model value and a tuple count twice': all('Nat', 'Cardinality({a, <<1>>}) = 2', members),
  'an update at a tuple misses every model value': all('[S -> {0}]', '[x EXCEPT ![<<1>>] = 1] = x', sets),
  'removing a record leaves every model value': all('SUBSET S', tla`x \ {[k |-> 1]} = x`, sets),
  'a value outside a set is no record': all('[k : Nat]', 'x # None', tla`${sets} None == CHOOSE v : v \notin S`),
  'SelectSeq keeps positions': all('Seq(Nat)', 'LET s == SelectSeq(x, LAMBDA n : n > 0) IN s # <<>> => s[1] = x[1]'),
};

const refinements = {
  'a refinement may start elsewhere': counter(tla`x = 1 /\ [][x' = x + 1]_x`),
  'the abstract action assigns': counter(tla`x = 0 /\ [][x' = x + 2]_x`),
  'a witness need not be in its set': counter(tla`x = 0 /\ [][\E n \in 0..9 : x' = n]_x`),
  'only the first abstract action counts': counter(tla`x = 0 /\ [][x' > x]_x /\ [][x' < 3]_x`),
  'one unchanged component is a stutter': counter(tla`x = 0 /\ [][FALSE]_<<0, x>>`),
  'an abstract invariant under a quantifier is fairness': counter(
    tla`x = 0 /\ [][x' > x]_x /\ \A n \in {3} : [](x < n)`,
  ),
  'a negated eventuality is fairness': counter(tla`x = 0 /\ [][x' > x]_x /\ ~<>(x = 3)`),
  'an undefined mapping stutters': counter(tla`x = 0 /\ [][FALSE]_(<<0>>[x + 2])`),
  'the assumptions of an instance hold': counter(
    'I!Spec',
    tla`CONSTANT N ASSUME N \in Nat
---- MODULE Inner ----
CONSTANT K
ASSUME K = 1
Spec == x = 0 /\ [][x' = x + K]_x
====
I == INSTANCE Inner WITH K <- N`,
  ),
};

/** By the mistaken belief that would prove each. */
export const falseClaims: Readonly<Record<string, Claim>> = {
  ...arithmetic,
  ...setTheory,
  ...counting,
  ...functions,
  ...unspecified,
  ...actions,
  ...untyped,
  ...refinements,
};

/** One true claim of each form, which shows that the forms themselves can be proved. */
export const trueClaims: Readonly<Record<string, Claim>> = {
  'two quorums intersect': all('Nat', tla`\A p, q \in Q : \E s \in p : s \in q`, quorums),
  'a false guard disables its action': step('x = 0', tla`x' = -1 \/ (x > 0 /\ x' = 1)`, tla`x \in {-1, 0}`),
  'a variable stays unchanged': twoVariables(tla`[][x' = x + 1 /\ y' = y]_<<x, y>>`),
  'a counter grows': counter(tla`x = 0 /\ [][x' > x]_x`),
};
