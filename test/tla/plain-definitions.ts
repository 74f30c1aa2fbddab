/** A plain definition of each built-in operator, as one law per line. A law holds for all values of its `domains`. */

export const domains: Readonly<Record<string, string>> = {
  a: '0..5',
  b: '1..3',
  S: 'SUBSET {1, 2, 4}',
  T: 'SUBSET {2, 3}',
  s: 'Lists(1..2, 3)',
  t: 'Lists(1..3, 2)',
  f: 'Maps({1, 2, 4})',
  g: 'Maps({2, 3})',
  // Functions with counts of 0 or less, which are no bags. The definitions still say what happens to them.
  Left: String.raw`UNION {[D -> -1..2] : D \in SUBSET {1, 2}}`,
  Right: String.raw`UNION {[D -> -1..1] : D \in SUBSET {2, 3}}`,
  R: String.raw`[V \X V -> BOOLEAN]`,
  G: '[node : {V}, edge : SUBSET {<<1, 2>>, <<2, 1>>, <<2, 3>>, <<3, 1>>, <<3, 3>>}]',
  U: '[node : {V}, edge : SUBSET {{1, 2}, {2, 3}, {1, 3}, {3}}]',
};

/** `Mix` is neither commutative nor associative, so it shows the order of a fold and of its arguments. */
export const helpers = String.raw`
V == 1..3
Lists(X, n) == UNION {[1..m -> X] : m \in 0..n}
Maps(X) == UNION {[D -> 1..2] : D \in SUBSET X}
Mix(x, y) == 3 * x + y
Odd(x) == x % 2 = 1
Image(h) == {h[x] : x \in DOMAIN h}
Least(X) == IF X = {} THEN 0 ELSE CHOOSE x \in X : \A y \in X : x <= y
Most(X) == IF X = {} THEN 0 ELSE CHOOSE x \in X : \A y \in X : x >= y
RECURSIVE Up(_, _, _), Down(_, _, _)
Up(F(_, _), z, X) == IF X = {} THEN z ELSE F(Most(X), Up(F, z, X \ {Most(X)}))
Down(F(_, _), z, X) == IF X = {} THEN z ELSE F(Least(X), Down(F, z, X \ {Least(X)}))
Total(F(_), X) == Up(LAMBDA x, y : F(x) + y, 0, X)
Size(X) == Total(LAMBDA x : 1, X)
Pick(q, I) == Up(LAMBDA i, r : Append(r, q[i]), <<>>, I)
Distinct(h) == \A x, y \in DOMAIN h : x # y => h[x] # h[y]
At(h, x) == IF x \in DOMAIN h THEN h[x] ELSE 0
Bag(F(_)) == [x \in {y \in 0..5 : F(y) > 0} |-> F(x)]
Bit(n, i) == Odd(n \div 2 ^ i)
Bits(F(_)) == Total(LAMBDA i : 2 ^ i, {i \in 0..2 : F(i)})
Hits(p, q) == {i \in 1..(Len(q) + 1) : \A j \in DOMAIN p : At(q, i + j - 1) = p[j]}
Pairs(r) == {p \in V \X V : r[p]}
Same == {<<x, x>> : x \in V}
Flip(E) == {<<p[2], p[1]>> : p \in E}
Then(E, F) == {p \in V \X V : \E x \in V : <<p[1], x>> \in E /\ <<x, p[2]>> \in F}
Plus(E) == E \cup Then(E, E \cup Then(E, E))
Star(E) == Plus(E) \cup Same
Arcs(H) == {p \in V \X V : Image(p) \in H.edge}
Walks(E) == {p \in Lists(V, 3) \ {<<>>} : \A i \in 2..Len(p) : <<p[i - 1], p[i]>> \in E}
Out(E, X) == {p[2] : p \in {e \in E : e[1] \in X}}
Parts(H) == {K \in [node : SUBSET V, edge : SUBSET H.edge] : K.edge \subseteq K.node \X K.node}`;

const relationLaws = Object.entries({
  Reflexive: String.raw`Same \subseteq E`,
  Irreflexive: String.raw`Same \cap E = {}`,
  Symmetric: 'E = Flip(E)',
  Asymmetric: String.raw`E \cap Flip(E) = {}`,
  AntiSymmetric: String.raw`E \cap Flip(E) \subseteq Same`,
  Transitive: String.raw`Then(E, E) \subseteq E`,
  PartiallyOrdered: String.raw`E \cap Flip(E) = Same /\ Plus(E) = E`,
  StrictlyPartiallyOrdered: String.raw`E \cap Same = {} /\ Plus(E) = E`,
  TotallyOrdered: String.raw`E \cap Flip(E) = Same /\ Plus(E) = E /\ Cardinality(E) = 6`,
  StrictlyTotallyOrdered: String.raw`E \cap Same = {} /\ Plus(E) = E /\ Cardinality(E) = 3`,
}).map(
  ([name, plain]) => `LET E == Pairs(R) IN {Is${name}(R, V), Is${name}Under(LAMBDA x, y : R[x, y], V)} = {${plain}}`,
);

export const laws: Readonly<Record<string, string>> = {
  LivenessProofs: String.raw`
    By(a < b, <<>>) = (a < b) /\ Stage(a < b, <<>>) /\ Decreases(a) /\ Shrinks(S)`,
  Naturals: String.raw`
    a + b = Cardinality(({0} \X (1..a)) \cup ({1} \X (1..b))) /\ (a + b) - b = a /\ a * b = Total(LAMBDA x : a, 1..b)
    a ^ b = Up(LAMBDA x, y : a * y, 1, 1..b) /\ \A n \in {a, -a} : n = b * (n \div b) + (n % b) /\ n % b \in 0..(b - 1)
    {a <= b, b >= a, ~(a > b), ~(b < a), a \in 0..b} = {b - a \in Nat}`,
  Integers: String.raw`-a \in Int /\ -a + a = 0`,
  FiniteSets: String.raw`Cardinality(S) = Size(S) /\ IsFiniteSet(S) /\ ~IsFiniteSet(Int)`,
  Sequences: String.raw`
    1..Len(s) = DOMAIN s /\ (s \in Seq(S)) = (Image(s) \subseteq S) /\ Append(s, a) = s \o <<a>>
    s \o t = [i \in 1..(Len(s) + Len(t)) |-> IF i <= Len(s) THEN s[i] ELSE t[i - Len(s)]]
    s # <<>> => Head(s) = s[1] /\ Tail(s) = Pick(s, 2..Len(s))
    a <= Len(s) => SubSeq(s, b, a) = Pick(s, b..a)
    SelectSeq(s, Odd) = Pick(s, {i \in DOMAIN s : Odd(s[i])})`,
  Bags: String.raw`
    f (+) g = Bag(LAMBDA x : At(f, x) + At(g, x)) /\ f (-) g = Bag(LAMBDA x : At(f, x) - At(g, x))
    CopiesIn(a, f) = At(f, a) /\ BagIn(a, f) = (At(f, a) > 0) /\ IsABag(f) /\ IsABag(<<a>>) = (a > 0)
    BagCardinality(f) = Total(LAMBDA x : f[x], DOMAIN f) /\ BagToSet(f) = DOMAIN f /\ EmptyBag = Bag(LAMBDA x : 0)
    Left (+) Right = [x \in DOMAIN Left \cup DOMAIN Right |-> At(Left, x) + At(Right, x)]
    Left (-) Right = [x \in {y \in DOMAIN Left : Left[y] > At(Right, y)} |-> Left[x] - At(Right, x)]
    (Left \sqsubseteq Right) = (DOMAIN Left \subseteq DOMAIN Right /\ \A x \in DOMAIN Left : Left[x] <= Right[x])
    SubBag(Left) = {h \in Maps(DOMAIN Left) : \A x \in DOMAIN h : h[x] <= Left[x]}
    BagOfAll(LAMBDA x : 0, Left) = [y \in {0 : x \in DOMAIN Left} |-> Total(LAMBDA x : Left[x], DOMAIN Left)]
    SetToBag(S) = Bag(LAMBDA x : Size({x} \cap S))
    {g \sqsubseteq f, g \in SubBag(f)} = {\A x \in 1..4 : At(g, x) <= At(f, x)}
    BagUnion({f, g}) = IF f = g THEN f ELSE f (+) g
    BagOfAll(LAMBDA x : x % 2, f) = Bag(LAMBDA y : Total(LAMBDA x : f[x], {x \in DOMAIN f : x % 2 = y}))`,
  TLC: String.raw`
    a :> b = [x \in {a} |-> b] /\ a \in Any /\ TLCEval(a) = a /\ Print(a, b) = b /\ PrintT(a) /\ Assert(TRUE, a)
    f @@ g = [x \in DOMAIN f \cup DOMAIN g |-> IF x \in DOMAIN f THEN f[x] ELSE g[x]]
    Permutations(S) = {h \in [S -> S] : Distinct(h)} /\ (S # {} => {RandomElement(S) : i \in 1..60} = S)
    SortSeq(s, <) = SelectSeq(s, Odd) \o SelectSeq(s, LAMBDA x : x = 2)
    SortSeq(<<1, 3>>, LAMBDA x, y : x % 2 < y % 2) = <<1, 3>> /\ SortSeq(<<1, 3>>, LAMBDA x, y : x % 2 <= y % 2) = <<3, 1>>
    ToString(<<1, {TRUE}>>) = "<<1, {TRUE}>>" /\ TLCSet(b, a) /\ TLCGet(b) = a /\ JavaTime > 10 ^ 9`,
  TLCExt: String.raw`
    TLCNoOp(a) = a /\ TLCCache(a, b) = a /\ {TLCFP(a) = TLCFP(b), AssertEq(a, b)} = {a = b}
    TLCModelValue("m") = TLCModelValue("m") /\ TLCModelValue("m") \notin STRING
    TLCGetOrDefault(9, a) = a /\ TLCSet(1, a) /\ TLCGetAndSet(1, Mix, b, 7) = a /\ TLCGetOrDefault(1, 7) = Mix(a, b)`,
  Randomization: String.raw`
    {RandomSubset(b, S) : i \in 1..60} = {X \in SUBSET S : Size(X) = Least({b, Size(S)})}
    RandomSetOfSubsets(300, 2, 1..4) = SUBSET (1..4) /\ RandomSubsetSet(3, "1", V) = {V}
    TestRandomSetOfSubsets(3, 0, V) = <<1, 1, 1, 1, 1>>`,
  Folds:
    'MapThenFoldSet(Mix, a, LAMBDA x : x * x, Least, S) = Down(LAMBDA x, y : Mix(x * x, y), a, S) /\\ MapThenFoldSet(-, a, LAMBDA x : x, Most, S) = Up(-, a, S)',
  Functions: String.raw`
    Range(f) = Image(f) /\ IsInjective(f) = Distinct(f) /\ SumFunction(f) = Total(LAMBDA x : f[x], DOMAIN f)
    FoldFunction(-, a, f) = Up(LAMBDA x, y : f[x] - y, a, DOMAIN f)
    S \subseteq DOMAIN f => FoldFunctionOnSet(-, 7, f, S) = Up(LAMBDA x, y : f[x] - y, 7, S)
    S \subseteq DOMAIN f => SumFunctionOnSet(f, S) = Total(LAMBDA x : f[x], S) /\ Restrict(f, S) = [x \in S |-> f[x]]
    RestrictDomain(f, Odd) = Bag(LAMBDA x : At(f, x) * (x % 2)) /\ RestrictValues(f, Odd) = Bag(LAMBDA x : At(f, x) % 2)
    IsRestriction(g, f) = \A x \in DOMAIN g : g[x] = At(f, x)
    Pointwise(f, [x \in 1..4 |-> x], Mix) = [x \in DOMAIN f |-> Mix(f[x], x)]
    \A y \in Image(f) : f[Inverse(f, DOMAIN f, V)[y]] = y /\ f[AntiFunction(f)[y]] = y
    Injection(S, T) = {h \in [S -> T] : Distinct(h)} /\ Surjection(S, T) = {h \in [S -> T] : T \subseteq Image(h)}
    Bijection(S, T) = Injection(S, T) \cap Surjection(S, T) /\ ExistsBijection(S, T) = (Size(S) = Size(T))
    ExistsInjection(S, T) = (Size(S) <= Size(T)) /\ ExistsSurjection(S, T) = (Size(S) >= Size(T) /\ (T = {} => S = {}))`,
  FiniteSetsExt: String.raw`
    S # {} => Max(S) = Most(S) /\ Min(S) = Least(S) /\ ChooseUnique(S \cup {5}, LAMBDA x : x > 4) = 5
    kSubset(a, S) = {X \in SUBSET S : Size(X) = a} /\ {FoldSet(-, a, S), ReduceSet(-, S, a)} = {Up(-, a, S)}
    SumSet(S) = Up(+, 0, S) /\ ProductSet(S) = Up(LAMBDA x, y : x * y, 1, S) /\ Quantify(S, Odd) = Size(S \cap {1})
    MapThenSumSet(LAMBDA x : 2, S) = 2 * Size(S)
    FlattenSet({S, T}) = S \cup T /\ SymDiff(S, T) = {x \in 1..4 : (x \in S) # (x \in T)}
    S # T => Choices({S, T}) = {{x, y} : x \in S, y \in T}`,
  BagsExt: String.raw`
    BagAdd(f, a) = Bag(LAMBDA x : At(f, x) + At(a :> 1, x)) /\ BagRemove(f, a) = Bag(LAMBDA x : At(f, x) - At(a :> 1, x))
    BagRemoveAll(f, a) = Bag(LAMBDA x : IF x = a THEN 0 ELSE At(f, x))
    BagAdd(Left, b) = [x \in DOMAIN Left \cup {b} |-> At(Left, x) + At(b :> 1, x)]
    BagRemove(Left, b) = [x \in {y \in DOMAIN Left : y # b \/ Left[y] # 1} |-> Left[x] - At(b :> 1, x)]
    BagRemoveAll(Left, b) = [x \in DOMAIN Left \ {b} |-> Left[x]]
    FoldBag(Append, <<>>, f) = Up(LAMBDA x, q : q \o [i \in 1..f[x] |-> x], <<>>, DOMAIN f)
    SumBag(f) = Total(LAMBDA x : x * f[x], DOMAIN f) /\ ProductBag(f) = Up(LAMBDA x, y : x ^ f[x] * y, 1, DOMAIN f)
    MapThenFoldBag(+, 0, LAMBDA x : x * x, Least, f) = Total(LAMBDA x : x * x * f[x], DOMAIN f)`,
  SequencesExt: String.raw`
    ToSet(s) = Image(s) /\ ToBag(s) = Bag(LAMBDA x : Size({i \in DOMAIN s : s[i] = x})) /\ Contains(s, b) = (b \in Image(s))
    SetToSeq(S) = Up(Snoc, <<>>, S) /\ SetToSortSeq(S, >) = Up(Cons, <<>>, S) /\ SetToSeq(S) = Pick([x \in S |-> x], S)
    SetToSeqs(S) = {q \in [1..Size(S) -> S] : Distinct(q)} /\ SetToAllKPermutations(S) = {q \in Lists(S, 3) : Distinct(q)}
    {SeqOf(T, b), BoundedSeq(T, b)} = {Lists(T, b)} /\ TupleOf(T, b) = Lists(T, b) \ Lists(T, b - 1)
    Reverse(s) = Down(LAMBDA i, q : Append(q, s[i]), <<>>, DOMAIN s) /\ IsSorted(s, <=) = (s = SortSeq(s, <))
    Remove(s, b) = Pick(s, DOMAIN s \ Hits(<<b>>, s)) /\ ReplaceAll(s, b, 9) = [i \in Hits(<<b>>, s) |-> 9] @@ s
    {RemoveFirst(s, 1), RemoveFirstMatch(s, Odd)} = {Pick(s, DOMAIN s \ {Least(Hits(<<1>>, s))})}
    b <= Len(s) => RemoveAt(s, b) = Pick(s, DOMAIN s \ {b}) /\ ReplaceAt(s, b, 9) = b :> 9 @@ s
    b <= Len(s) + 1 => InsertAt(s, b, 9)[b] = 9 /\ RemoveAt(InsertAt(s, b, 9), b) = s
    SelectInSeq(s, Odd) = Least(Hits(<<1>>, s)) /\ SelectLastInSeq(s, Odd) = Most(Hits(<<1>>, s))
    a <= Len(s) => SelectInSubSeq(s, b, a, Odd) = Least(Hits(<<1>>, s) \cap (b..a))
    a <= Len(s) => SelectLastInSubSeq(s, b, a, Odd) = Most(Hits(<<1>>, s) \cap (b..a))
    Front(Append(s, a)) = s /\ Last(Append(s, a)) = a /\ SeqMod(a, b) \in {x \in 1..b : x % b = a % b}
    {IsPrefix(t, s), t \in Prefixes(s)} = {1 \in Hits(t, s)} /\ IsStrictPrefix(t, s) = (1 \in Hits(t, s) /\ s # t)
    {IsSuffix(t, s), t \in Suffixes(s)} = {Len(s) - Len(t) + 1 \in Hits(t, s)} /\ IsStrictSuffix(t, s) = (t \in Suffixes(s) \ {s})
    SubSeqs(s) = {q \in Lists(V, 3) : Hits(q, s) # {}} /\ AllSubSeqs(s) = {Pick(s, I) : I \in SUBSET DOMAIN s}
    {CommonPrefixes({s, t}), Prefixes(LongestCommonPrefix({s, t}))} = {Prefixes(s) \cap Prefixes(t)}
    FoldLeft(Append, t, s) = t \o s /\ FoldRight(Cons, s, t) = s \o t /\ FoldSeq(Snoc, t, s) = t \o s
    FoldLeftDomain(Mix, a, s) = Up(LAMBDA i, y : Mix(y, i), a, DOMAIN s) /\ FoldRightDomain(-, s, a) = Down(-, a, DOMAIN s)
    FlattenSeq(<<s, t, s>>) = s \o t \o s /\ Zip(s, t) = [i \in DOMAIN s \cap DOMAIN t |-> <<s[i], t[i]>>]
    Len(s) = Len(t) => FlattenSeq(Interleave(s, t)) = FlattenSeq(Zip(s, t))
    Hits(t, s) # {} => IndexFirstSubSeq(t, s) = Least(Hits(t, s))
    ReplaceSubSeqAt(Len(s) + 1, <<9>>, t, s \o t \o s) = s \o <<9>> \o s
    ReplaceFirstSubSeq(t, <<8, 9>>, s \o <<8, 9, 8, 9>>) = s \o t \o <<8, 9>> /\ ReplaceFirstSubSeq(t, <<9>>, s) = s
    ReplaceAllSubSeqs(t, <<9, 9>>, <<9, 9>> \o s \o <<9, 9, 9>>) = t \o s \o t \o <<9>>`,
  Bitwise: String.raw`
    a & b = Bits(LAMBDA i : Bit(a, i) /\ Bit(b, i)) /\ a | b = Bits(LAMBDA i : Bit(a, i) \/ Bit(b, i))
    a ^^ b = Bits(LAMBDA i : Bit(a, i) # Bit(b, i)) /\ shiftR(a, b) = a \div 2 ^ b
    Not(a) = Bits(LAMBDA i : 2 ^ i <= a /\ ~Bit(a, i))`,
  Combinatorics: String.raw`factorial[a] = Cardinality(Permutations(1..a)) /\ choose(a, b) = Cardinality({X \in SUBSET (1..a) : Size(X) = b})`,
  DyadicRationals: String.raw`
    IsDyadicRational([num |-> 1, den |-> a]) = (a \in {1, 2, 4}) /\ Add(Half(One), Half(One)) = Add(Zero, One)
    PrettyPrint(Add(One, Half(Half(One)))) = "5/4" /\ PrettyPrint(Zero) = "0"`,
  VectorClocks: String.raw`
    IsCausalOrder(<<f, g>>, LAMBDA c : c) = ~\A x \in 1..4 : At(g, x) <= At(f, x)
    f # g => CausalOrder(<<f, g>>, LAMBDA c : c, LAMBDA c : 1, LAMBDA c : DOMAIN c) \in {q \in {<<f, g>>, <<g, f>>} : IsCausalOrder(q, LAMBDA c : c)}`,
  Relation: String.raw`${relationLaws.join('\n')}
    Pairs(TransitiveClosure(R, V)) = Plus(Pairs(R))
    LET E == Star(Pairs(R)) IN Pairs(ReflexiveTransitiveClosure(R, V)) = E /\ IsConnected(R, V) = (E = V \X V)`,
  Graphs: String.raw`
    Path(G) \cap Lists(V, 3) = Walks(G.edge) /\ SimplePath(G) = {p \in Walks(G.edge) : Distinct(p)}
    GraphUnion(G, Transpose(G)) = [node |-> V, edge |-> G.edge \cup Flip(G.edge)] /\ GraphUnion(EmptyGraph, G) = G
    Graphs(T) = [node : {T}, edge : SUBSET (T \X T)] /\ IsDirectedGraph([G EXCEPT !.node = T]) = (G.edge \subseteq T \X T)
    IsUndirectedGraph(G) = (G.edge = Flip(G.edge)) /\ DirectedSubgraph(G) = Parts(G)
    UndirectedSubgraph(G) = {H \in Parts(G) : H.edge = Flip(H.edge)}
    AllSuccessors(G, T) = Out(G.edge, T) /\ AllPredecessors(G, T) = Out(Flip(G.edge), T)
    Successors(G, b) = Out(G.edge, {b}) /\ OutDegree(G, b) = Size(Successors(G, b)) /\ (b \in Leaves(G)) = (OutDegree(G, b) = 0)
    Predecessors(G, b) = Out(Flip(G.edge), {b}) /\ InDegree(G, b) = Size(Predecessors(G, b)) /\ (b \in Roots(G)) = (InDegree(G, b) = 0)
    Descendants(G, b) = Out(Plus(G.edge), {b}) /\ Ancestors(G, b) = Out(Flip(Plus(G.edge)), {b})
    {Pairs(ConnectionsIn(G)), {p \in V \X V : AreConnectedIn(p[1], p[2], G)}} = {Star(G.edge)}
    IsStronglyConnected(G) = (Star(G.edge) = V \X V) /\ {IsDag(G), ~HasCycle(G)} = {Plus(G.edge) \cap Same = {}}
    IsTreeWithRoot(G, b) = (Cardinality(G.edge) = 2 /\ V \X {b} \subseteq Star(G.edge))
    IsBipartiteWithPartitions(G, T, V \ T) = \A e \in G.edge : (e[1] \in T) # (e[2] \in T)`,
  UndirectedGraphs: String.raw`
    Path(U) \cap Lists(V, 3) = Walks(Arcs(U)) /\ SimplePath(U) = {p \in Walks(Arcs(U)) : Distinct(p)}
    LET H == [U EXCEPT !.node = T] IN {IsUndirectedGraph(H), H \in UndirectedGraphs(T), H \in UndirectedSubgraph(U)} = {UNION U.edge \subseteq T}
    IsLoopFreeUndirectedGraph(U) = ({3} \notin U.edge) /\ ConnectedComponents(U) = {Out(Star(Arcs(U)), {x}) : x \in V}
    AreConnectedIn(1, b, U) = (<<1, b>> \in Star(Arcs(U))) /\ IsStronglyConnected(U) = (Star(Arcs(U)) = V \X V)`,
  IOUtils: String.raw`atoi(ToString(-a)) = -a /\ zeroPadN(a, 3) = "00" \o ToString(a) /\ DOMAIN IOEnv = {}`,
  Json: String.raw`ToJson([k |-> <<1, "x">>]) = "{\"k\":[1,\"x\"]}" /\ ToJsonArray({TRUE}) = "[true]" /\ ToJsonObject(2 :> 3) = "{\"2\":3}"`,
};
