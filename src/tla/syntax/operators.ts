/** The operator symbols of TLA+, with their precedence ranges (Lamport, Specifying Systems, table 6). */

export interface Operator {
  /** The name in the syntax tree, whichever way the operator was spelled. */
  readonly name: string;
  readonly low: number;
  readonly high: number;
  readonly isAssociative: boolean;
}

type Row = readonly [low: number, high: number, names: string, associativity?: 'left'];

const tableOf = (rows: readonly Row[]): ReadonlyMap<string, Operator> =>
  new Map(
    rows.flatMap(([low, high, names, left]) =>
      names.split(' ').map((name) => [name, { name, low, high, isAssociative: left !== undefined }] as const),
    ),
  );

export const prefixOperators = tableOf([
  [4, 4, '~'],
  [4, 15, 'ENABLED UNCHANGED [] <>'],
  [8, 8, 'SUBSET UNION'],
  [9, 9, 'DOMAIN'],
  [12, 12, '-.'],
]);

export const infixOperators = tableOf([
  [1, 1, '=>'],
  [2, 2, '<=> ~> -+->'],
  [3, 3, '/\\ \\/', 'left'],
  [5, 5, '= # < > <= >= \\in \\notin \\subseteq \\subset \\supseteq \\supset -| |- |= =| ::= :='],
  [5, 5, '\\approx \\asymp \\cong \\doteq \\gg \\ll \\prec \\preceq \\succ \\succeq \\propto \\sim \\simeq'],
  [5, 5, '\\sqsubset \\sqsubseteq \\sqsupset \\sqsupseteq'],
  [5, 14, '\\cdot', 'left'],
  [6, 6, '@@', 'left'],
  [7, 7, ':> <:'],
  [8, 8, '\\'],
  [8, 8, '\\cap \\cup', 'left'],
  [9, 9, '.. ...'],
  [9, 13, '!!'],
  [9, 13, '## $ $$ ?? \\sqcap \\sqcup \\uplus', 'left'],
  [9, 14, '\\wr'],
  [10, 10, '+ ++ (+)', 'left'],
  [10, 11, '%'],
  [10, 11, '%% | ||', 'left'],
  [10, 13, '\\X', 'left'],
  [11, 11, '- -- (-)', 'left'],
  [13, 13, '* ** & && (.) (\\X) \\o \\bigcirc \\bullet \\star', 'left'],
  [13, 13, '/ // (/) \\div'],
  [14, 14, '^ ^^'],
]);

export const postfixOperators: ReadonlySet<string> = new Set(["'", '^+', '^*', '^#']);

/** In each group, the first spelling is the one that the parser sees. */
const spellingGroups = String.raw`
  ~ \lnot \neg ¬   /\ \land ∧   \/ \lor ∨   => ⇒ ⟹   <=> \equiv ≡ ⇔ ⟺   ~> ↝ ⇝   -+-> ⇸ ⥅   [] □   <> ◇ ⋄
  # /= ≠   <= =< \leq ≤   >= \geq ≥   \in ∈   \notin ∉   \subseteq ⊆   \subset ⊂   \supseteq ⊇   \supset ⊃
  \cap \intersect ∩   \cup \union ∪   \X \times ×   \o \circ ∘   \div ÷   \cdot ⋅   .. ‥   ... …   || ‖   !! ‼   ?? ⁇
  (+) \oplus ⊕   (-) \ominus ⊖   (.) \odot ⊙   (/) \oslash ⊘   (\X) \otimes ⊗   ^+ ⁺   := ≔   ::= ⩴
  -| ⊣   |- ⊢   |= ⊨   =| ⫤   \approx ≈   \asymp ≍   \cong ≅   \doteq ≐   \gg ≫   \ll ≪   \prec ≺   \preceq ⪯
  \succ ≻   \succeq ⪰   \propto ∝   \sim ∼   \simeq ≃   \sqsubset ⊏   \sqsubseteq ⊑   \sqsupset ⊐   \sqsupseteq ⊒
  \sqcap ⊓   \sqcup ⊔   \uplus ⊎   \wr ≀   \bigcirc ◯   \bullet ●   \star ⋆   == ≜   <- ← ⟵   -> → ⟶   |-> ↦ ⟼
  << ⟨ 〈   >> ⟩ 〉   >>_ ⟩_ 〉_   :: ∷   \A \forall ∀   \E \exists ∃   \AA ∀∀   \EE ∃∃`;

const punctuation = '( ) [ ] ]_ { } , : ; . ! @'.split(' ');

/** Every symbol that is not a word, with the spelling that the parser sees. */
export const spellings: ReadonlyMap<string, string> = new Map([
  ...[...punctuation, '-.', ...infixOperators.keys(), ...postfixOperators].map((text) => [text, text] as const),
  ...spellingGroups
    .trim()
    .split(/\s{2,}/)
    .map((group) => group.split(' '))
    .flatMap((group) => group.map((text) => [text, group[0] as string] as const)),
]);

export const keywords: ReadonlySet<string> = new Set(
  `ASSUME ASSUMPTION AXIOM BY CASE CHOOSE CONSTANT CONSTANTS COROLLARY DOMAIN ELSE ENABLED EXCEPT EXTENDS HIDE IF IN
  INSTANCE LAMBDA LEMMA LET LOCAL MODULE OBVIOUS OMITTED OTHER PROOF PROPOSITION PROVE QED RECURSIVE SUBSET THEN THEOREM
  UNCHANGED UNION USE VARIABLE VARIABLES WITH`.split(/\s+/),
);
