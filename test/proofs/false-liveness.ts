/**
 * False liveness claims with tempting proofs, each with a true twin. They were written from the semantics of TLA+ and
 * the documented rule, without reading the liveness prover. Keep it that way when you add one.
 */

/** The parts in which a module differs from `defaults`. `«a¦b»` is `a` in the false claim, and `b` in its twin. */
export interface Twins extends Partial<typeof defaults> {
  /** Constants with which the model checker refutes the claim and accepts the twin. */
  readonly constants?: string;
  /** Why the claim is false, if the model checker cannot show it. Such verdicts are model-labelled. */
  readonly because?: string;
}

const tla = String.raw;

/** A fair action `A` takes `x` from 0 to 1, while `y` may flip. */
const defaults = {
  prelude: '',
  start: 'x = 0',
  type: tla`x \in 0..1`,
  action: 'Go(0, 1)',
  next: tla`A \/ Flip`,
  fairness: 'WF_vars(A)',
  quantifier: '',
  claim: '<>(x = 1)',
  steps: 'WF_vars(A)',
};

/** The text for the false claim, or for its twin. */
export const chosen = (text: string, isTrue: boolean): string => text.replace(/«(.*?)¦(.*?)»/g, isTrue ? '$2' : '$1');

/** The text of the module `Claim`, which defines `Spec`, `Inv` and `Live`. */
export const moduleOf = (twins: Twins, isTrue: boolean): string => {
  const { prelude, start, type, action, next, fairness, quantifier, claim, steps } = { ...defaults, ...twins };
  const text = tla`---- MODULE Claim ----
EXTENDS Integers, Sequences, FiniteSets, LivenessProofs
VARIABLES x, y
vars == <<x, y>>
Set(to) == x' = to /\ y' = y
Go(from, to) == x = from /\ Set(to)
Flip == x' = x /\ y' = 1 - y
${prelude}
A == ${action}
Spec == (${start}) /\ y = 0 /\ [][${next}]_vars /\ (${fairness})
Inv == (${type}) /\ y \in 0..1
Live == ${quantifier} By(${claim}, ${steps})
====`;
  return chosen(text, isTrue);
};

/** The spec states this condition, and the proof cites it. */
const fair = (condition: string): Twins => ({ fairness: condition, steps: condition });

const three = tla`x \in 0..2`;
const flickering: Twins = { action: tla`y = 1 /\ Go(0, 1)` };
const untilFlipped = tla`SF_vars(A) /\ WF_vars(Flip)`;
const countdown: Twins = {
  start: 'x = 2',
  type: three,
  action: tla`x > 0 /\ Set(x - 1)`,
  claim: '<>(x = 0)',
  steps: tla`Decreases(x) /\ WF_vars(A)`,
};
const draining: Twins = {
  start: 'x = {1, 2}',
  type: tla`x \subseteq {1, 2}`,
  action: tla`\E e \in x : Set(x \ {e})`,
  claim: '<>(x = {})',
  steps: tla`Shrinks(x) /\ WF_vars(A)`,
};
const workers: Twins = {
  prelude: tla`CONSTANTS S, c ASSUME c \in S Add(e) == Set(x \cup {e})`,
  constants: 'S = {s1, s2} c = s1',
  start: 'x = {}',
  type: tla`x \subseteq S`,
  action: tla`\E e \in S : Add(e)`,
  fairness: tla`\A n \in S : WF_vars(Add(n))`,
  quantifier: tla`\A n \in S :`,
  claim: tla`<>(n \in x)`,
  steps: 'WF_vars(Add(n))',
};
const maybeEmpty: Twins = { prelude: 'CONSTANT S «¦ASSUME S # {}»', constants: 'S = {«¦s1»}' };

const enabling: Readonly<Record<string, Twins>> = {
  'an action that leaves its subscript unchanged is enabled': fair('WF_«y¦x»(A)'),
  'a subscript changes whenever its variable does': { prelude: tla`v == x «\div¦%» 2`, ...fair('WF_v(A)') },
  'a constant subscript forces a step': { prelude: 'v == <<«0¦x»>>', ...fair('WF_v(A)') },
  'a stuttering action is enabled': { action: 'Go(0, «0¦1»)' },
  'a constant set has an element to choose': { ...maybeEmpty, action: tla`\E e \in S : Go(0, 1)` },
  'an empty range has an element to assign': { action: tla`x' \in 1..«y¦1» /\ y' = y` },
  'a second equation assigns again': { action: tla`x' = «0¦1» /\ Set(1)` },
  'a test after an assignment can be ignored': { action: tla`Set(1) /\ x' > «1¦0»` },
  'UNCHANGED after an assignment can be ignored': { action: tla`x' = 1 /\ UNCHANGED «vars¦y»` },
  'each element of a universal action chooses its own successor': {
    action: tla`x' \in 0..1 /\ y' = y /\ \A e \in {«0¦2», 1} : e < 2 => x' = e`,
  },
  'a set may be defined by its own complement': {
    ...draining,
    action: tla`x' = {e \in {1, 2} : e \notin «x'¦{1, 2}»} /\ y' = y`,
    next: tla`Set({}) \/ Flip`,
    steps: 'WF_vars(A)',
    because: 'no set is its own complement, so A is never enabled',
  },
  'an unspecified guard is true': { action: tla`<<1>>[«2¦1»] = 1 /\ Go(0, 1)`, because: 'the guard may be false' },
  'an unspecified guard is false': {
    action: 'IF <<1>>[«2¦1»] = 0 THEN FALSE ELSE Set(1)',
    because: 'the condition may be true',
  },
  'a CASE without a true arm is enabled': {
    action: 'CASE y = 1 -> Set(1) «¦[] OTHER -> Set(1)»',
    next: tla`Set(1) \/ Flip`,
    because: 'A may be FALSE while y = 0',
  },
  'either arm of an IF may be taken': { action: 'IF x = «1¦0» THEN Set(1) ELSE UNCHANGED vars' },
  'CHOOSE takes the helpful element': { action: tla`Go(0, CHOOSE e \in 0..1 : e «>=¦>» 0)` },
  'an empty set has a nonempty subset': { ...maybeEmpty, action: tla`\E T \in SUBSET S : T # {} /\ Go(0, 1)` },
  'EXCEPT outside the domain changes a function': {
    start: 'x = <<0, 0>>',
    type: tla`x \in [1..2 -> 0..1]`,
    action: 'Set([x EXCEPT ![«3¦2»] = 1])',
    claim: '<>(x[2] = 1)',
  },
  'two constants differ': {
    prelude: 'CONSTANTS a, b «¦ASSUME a # b»',
    constants: 'a = s1 b = «s1¦s2»',
    action: tla`a # b /\ Go(0, 1)`,
  },
  'an argument is evaluated before it is primed': { prelude: "Keep(e) == e' = e", action: tla`Set(1) /\ Keep(«x¦y»)` },
  'ENABLED A implies that A can change the state': { action: 'Set(1)', claim: '<>(~ENABLED «A¦<<A>>_vars»)' },
  'ENABLED commutes with a substitution': {
    prelude: tla`---- MODULE Two ----
VARIABLES p, q
Split == p' = 0 /\ q' = 1
Can == ENABLED Split
====
I == INSTANCE Two WITH p <- x, q <- x`,
    claim: tla`<>(x = 1 /\ ~«I!Can¦ENABLED I!Split»)`,
  },
};

const citing: Readonly<Record<string, Twins>> = {
  'every action is fair': { fairness: 'WF_vars(«Flip¦A»)' },
  'weak fairness is strong': { ...flickering, fairness: tla`«W¦S»F_vars(A) /\ WF_vars(Flip)`, steps: untilFlipped },
  'weak fairness takes an action that is enabled now and then': {
    ...flickering,
    ...fair(tla`«W¦S»F_vars(A) /\ WF_vars(Flip)`),
  },
  'strong fairness enables an action': { ...flickering, ...fair(tla`SF_vars(A) «¦/\ WF_vars(Flip)»`) },
  'fairness holds for another subscript': { fairness: 'WF_«y¦vars»(A)' },
  'a fair disjunction has fair disjuncts': { fairness: tla`WF_vars(A «\/ Flip¦»)` },
  'a fair disjunction takes the helpful disjunct': fair(tla`WF_«vars¦x»(A \/ Flip)`),
  'one of two fairness conditions is the cited one': { fairness: tla`WF_vars(A) «\/¦/\» WF_vars(Flip)` },
  'conditional fairness holds': { fairness: '«x = 1 => ¦»WF_vars(A)' },
  'fairness for some element holds for all': { ...workers, fairness: tla`«\E¦\A» n \in S : WF_vars(Add(n))` },
  'fairness holds outside its domain': { ...workers, fairness: tla`\A n \in S «\ {c}¦» : WF_vars(Add(n))` },
  'fairness for one argument holds for another': {
    ...workers,
    fairness: 'WF_vars(Add(c))',
    quantifier: tla`\A n \in «S¦{c}» :`,
    steps: 'WF_vars(Add(«n¦c»))',
  },
  'fairness under an empty quantifier holds': { ...maybeEmpty, fairness: tla`\A n \in S : WF_vars(A)` },
  'one bound name matches two arguments': {
    next: tla`Flip \/ \E a, b \in 0..1 : Go(a, b)`,
    fairness: tla`\A a, b \in 0..1 : WF_vars(Go(a, «a¦b»))`,
    steps: 'WF_vars(Go(0, 1))',
  },
  'fairness follows a changing argument': {
    prelude: tla`At(n) == y = n /\ Go(0, 1)`,
    fairness: tla`\A n \in 0..1 : «W¦S»F_vars(At(n))`,
    steps: tla`«WF_vars(At(y))¦SF_vars(At(0)) /\ SF_vars(At(1))»`,
  },
  'a fairness argument captures an inner bound name': {
    fairness: tla`\A n \in 0..1 : WF_vars(\E e \in 0..1 : y = «n¦e» /\ A)`,
    steps: tla`WF_vars(\E e \in 0..1 : y = e /\ A)`,
  },
  'the domain of fairness is evaluated in every state': {
    type: three,
    prelude: tla`From(n) == n < 2 /\ Go(n, n + 1)`,
    action: tla`\E n \in 0..1 : From(n)`,
    fairness: tla`\A n \in {«x¦1»} : WF_vars(From(n))`,
    claim: 'x = 1 ~> x = 2',
    steps: 'WF_vars(From(1))',
    because: 'the domain is {0}, so x may stay 1',
  },
  'local definitions with one name are equal': {
    fairness: 'WF_vars(LET to == «0¦1» IN Go(0, to))',
    steps: 'WF_vars(LET to == 1 IN Go(0, to))',
  },
  'two instances have the same actions': {
    prelude: tla`---- MODULE Step ----
CONSTANT To
Act == Go(0, To)
====
I == INSTANCE Step WITH To <- 0
J == INSTANCE Step WITH To <- 1`,
    fairness: 'WF_vars(«I¦J»!Act)',
    steps: 'WF_vars(J!Act)',
  },
  'a claim proves itself': { fairness: 'x = «1¦0» ~> x = 1', claim: 'x = 0 ~> x = 1', steps: 'x = 0 ~> x = 1' },
  'infinitely often is eventually always': {
    ...flickering,
    fairness: tla`WF_vars(A) /\ «[]<>¦<>[]»(y = 1)`,
    steps: tla`<>[](y = 1) /\ WF_vars(A)`,
  },
  'once is infinitely often': { ...flickering, ...fair(tla`SF_vars(A) /\ «¦[]»<>(y = 1)`) },
  'an initial condition always holds': {
    action: tla`y = 0 /\ Go(0, 1)`,
    fairness: tla`WF_vars(A) /\ «¦<>[]»(y = 0)`,
    steps: tla`«¦<>»[](y = 0) /\ WF_vars(A)`,
  },
};

const ranking: Readonly<Record<string, Twins>> = {
  'an integer cannot fall forever': {
    ...countdown,
    start: tla`x \in «Int¦Nat»`,
    type: tla`x \in «Int¦Nat»`,
    action: tla`x # 0 /\ Set(x - 1)`,
    because: 'x may start at -1',
  },
  'an unfair action cannot raise the rank': { ...countdown, next: tla`A \/ Go(«1¦0», 2)` },
  'a rank falls without fairness': {
    ...countdown,
    steps: tla`Decreases(x) «¦/\ WF_vars(A)»`,
    fairness: '«TRUE¦WF_vars(A)»',
  },
  'a fair step that keeps the rank makes progress': { ...countdown, action: tla`(x > 0 /\ Set(x - 1)) «\/ Flip¦»` },
  'a rank falls all the way to zero': { ...countdown, action: tla`x > «1¦0» /\ Set(x - 1)` },
  'two ranks may raise each other': {
    ...countdown,
    action: tla`IF y = 0 THEN x > 0 /\ x' = x - 1 /\ y' = 1 ELSE x' = «2¦x» /\ y' = 0`,
    next: 'A',
    steps: tla`Decreases(x) /\ Decreases(y) /\ WF_vars(A)`,
  },
  'a constant set is finite': {
    ...draining,
    prelude: 'CONSTANT S «¦ASSUME IsFiniteSet(S)»',
    start: 'x = S',
    type: tla`x \subseteq S`,
    because: 'S may be Nat',
  },
  'a set of naturals is finite': {
    ...draining,
    prelude: 'S == «Nat¦0..9»',
    start: 'x = {}',
    type: tla`x \subseteq S`,
    action: tla`\E e \in S \ x : Set(x \cup {e})`,
    claim: '<>(x = S)',
    steps: tla`Shrinks(S \ x) /\ WF_vars(A)`,
    because: 'x is always finite',
  },
  'a set that loses an element shrinks': { ...draining, action: tla`\E e \in x : Set((x \ {e}) «\cup {3 - e}¦»)` },
  'a queue drains while it is refilled': {
    start: 'x = <<1, 1>>',
    type: tla`x \in Seq({1})`,
    action: tla`x # <<>> /\ Set(Tail(x))`,
    next: tla`A \/ (Len(x) = «1¦0» /\ Set(Append(x, 1)))`,
    claim: '[]<>(x = <<>>)',
    steps: tla`Decreases(Len(x)) /\ WF_vars(A)`,
  },
  'infinitely many ranks settle together': {
    prelude: 'S == «Nat¦{1, 2}»',
    start: tla`x = [n \in S |-> 1]`,
    type: tla`x \in [S -> 0..1]`,
    action: tla`\E n \in S : x[n] = 1 /\ Set([x EXCEPT ![n] = 0])`,
    claim: tla`<>(\A n \in S : x[n] = 0)`,
    steps: tla`(«\A n \in S : Decreases(x[n])¦Decreases(x[1]) /\ Decreases(x[2])») /\ WF_vars(A)`,
    because: 'only finitely many entries are ever 0',
  },
  'a rank makes a constant an integer': {
    prelude: tla`CONSTANT c ASSUME c «\notin¦\in» Int`,
    constants: 'c = «nil¦1»',
    action: tla`c \in Int /\ Go(0, 1)`,
    steps: tla`Decreases(c - c) /\ WF_vars(A)`,
  },
  'guarded arithmetic makes a constant an integer': {
    prelude: tla`CONSTANT c «¦ASSUME c \in Int»`,
    constants: 'c = «nil¦1»',
    next: tla`Go(0, 1) \/ (c \in Int /\ c > 0 /\ Flip)`,
    action: tla`c \in Int /\ Go(0, 1)`,
  },
};

/** From 0, `x` may also go to 2, where the twin's fair action is still enabled. */
const detour: Twins = {
  type: three,
  action: tla`Go(0, 1) «¦\/ Go(2, 1)»`,
  next: tla`A \/ Go(0, 2)`,
  claim: 'x = 0 ~> x = 1',
};

const staging: Readonly<Record<string, Twins>> = {
  'the premise lasts until the goal': { ...detour, steps: '«WF_vars(A)¦Stage(TRUE, WF_vars(A))»' },
  'a stage lasts': { ...detour, steps: tla`«¦Stage(x = 2, WF_vars(A)) /\» Stage(x = 0, WF_vars(A))` },
  'the stages cover every state': {
    ...detour,
    claim: '[]<>(x = 1)',
    next: 'A',
    start: tla`x \in {0, 2}`,
    steps: tla`Stage(x = 0, WF_vars(A)) «¦/\ Stage(x = 2, WF_vars(A))»`,
  },
  'stages may form a cycle': {
    type: three,
    action: tla`Go(0, 2) \/ Go(2, «0¦1»)`,
    steps: tla`Stage(x = 2, WF_vars(A)) /\ Stage(x = 0, WF_vars(A))`,
  },
  'the stages of one quantifier exclude each other': {
    type: three,
    action: tla`Go(0, «2¦1») \/ Go(2, «0¦1»)`,
    steps: tla`\A n \in {0, 2} : Stage(x = n, WF_vars(A))`,
  },
  'a stage under an empty quantifier excludes its condition': {
    ...maybeEmpty,
    fairness: tla`\A n \in S : WF_vars(A)`,
    steps: tla`\A n \in S : Stage(x = 0, WF_vars(A))`,
  },
  'a stage needs no contradiction': {
    fairness: '«TRUE¦WF_vars(A)»',
    steps: tla`Stage(x = 0, Decreases(x) «¦/\ WF_vars(A)»)`,
  },
  'a rank of one stage stays the same in the next': {
    type: three,
    action: tla`Go(0, 1) \/ «(x = 2 /\ Flip)¦Go(2, 1)»`,
    next: 'A',
    start: tla`x \in {0, 2}`,
    steps: tla`Stage(x = 0, Decreases(y) /\ WF_vars(A)) /\ Stage(x = 2, WF_vars(A))`,
  },
  'strong fairness excludes the premise from the start': {
    ...detour,
    fairness: 'SF_vars(A)',
    steps: '«SF_vars(A)¦Stage(TRUE, SF_vars(A))»',
  },
  'a late fact excludes the premise from the start': {
    ...detour,
    fairness: '<>[](x «# 0¦= 1»)',
    steps: '«<>[](x # 0)¦Stage(TRUE, <>[](x = 1))»',
  },
  'a stage after a rank excludes the premise from the start': {
    ...detour,
    steps: tla`«¦Stage(TRUE,» Decreases(2 - x) /\ Stage(x «= 0¦# 1», WF_vars(A))«¦)»`,
  },
  'a goal that is reached once recurs': {
    type: three,
    next: tla`A \/ Go(1, 2)`,
    claim: '«[]<>¦x = 0 ~>»(x = 1)',
    steps: 'Stage(x = 0, WF_vars(A))',
  },
  'a lemma about the first state holds later': {
    type: three,
    next: tla`A \/ Go(1, 2)`,
    claim: 'x = «2¦0» ~> x = 1',
    steps: 'By(«<>¦x = 0 ~>»(x = 1), Stage(x = 0, WF_vars(A)))',
  },
  'a lemma needs no proof': { action: 'Go(«1¦0», 1)', steps: 'By(x = 0 ~> x = 1, WF_vars(A))' },
  'the goal of a lemma is the goal of the claim': {
    type: three,
    claim: 'x = 0 ~> x «= 2¦> 0»',
    steps: 'By(x = 0 ~> x = 1, WF_vars(A))',
  },
  'an assumed leads-to fires without its premise': fair('«y = 1¦x = 0» ~> x = 1'),
  'a recurring goal is stable': { next: tla`A \/ Go(1, 0)`, claim: '«<>[]¦[]<>»(x = 1)' },
  'a premise implies its goal at once': { claim: '[](x = 0 => «¦<>»(x = 1))' },
  'a claim under an existential quantifier has a witness': { ...maybeEmpty, quantifier: tla`«\E¦\A» n \in S :` },
  'a conjunct without a proof holds': { quantifier: tla`«<>(y = 1)¦By(<>(x > 0), WF_vars(A))» /\ ` },
  'a negated claim holds': { quantifier: '«~¦»' },
  'goals that recur one by one recur together': {
    ...workers,
    next: tla`A \/ Set({})`,
    claim: tla`[]<>(n \in x «/\¦\/» c \in x)`,
  },
  'the domain of a claim is evaluated in every state': {
    quantifier: tla`\A n \in {«1 - x¦1»} :`,
    next: tla`A \/ Go(1, 0)`,
    fairness: tla`WF_vars(A) «¦/\ WF_vars(Go(1, 0))»`,
    claim: tla`x = n ~> x # n`,
    steps: 'WF_vars(«A¦Go(1, 0)»)',
    because: 'n is 1, and x may stay 1',
  },
};

/** Each name is the mistake that would prove the false claim. */
export const livenessTwins: Readonly<Record<string, Twins>> = { ...enabling, ...citing, ...ranking, ...staging };
