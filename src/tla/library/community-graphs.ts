/** The Community Modules for relations and graphs. */
import type { BuiltInModule } from './native.js';

/** Each property of a relation has a variant that takes an operator. */
const variants = [
  'Reflexive',
  'Irreflexive',
  'Symmetric',
  'Asymmetric',
  'AntiSymmetric',
  'Transitive',
  'PartiallyOrdered',
  'StrictlyPartiallyOrdered',
  'TotallyOrdered',
  'StrictlyTotallyOrdered',
]
  .map((name) => String.raw`Is${name}Under(Op(_, _), S) == Is${name}([x, y \in S |-> Op(x, y)], S)`)
  .join('\n');

/** The paths of a graph, given `IsEdge`. */
const paths = String.raw`
  Path(G) == {p \in Seq(G.node) : Len(p) > 0 /\ \A i \in 2..Len(p) : IsEdge(G, p[i - 1], p[i])}
  SimplePath(G) ==
    LET RECURSIVE From(_)
        From(p) == {p} \cup UNION {From(Append(p, n)) : n \in {n \in G.node \ Range(p) : IsEdge(G, Last(p), n)}}
    IN  UNION {From(<<n>>) : n \in G.node}`;

export const graphModules: Readonly<Record<string, BuiltInModule>> = {
  Relation: {
    extends: ['Naturals', 'FiniteSets'],
    text: String.raw`
LOCAL INSTANCE FiniteSetsExt
IsReflexive(R, S) == \A x \in S : R[x, x]
IsIrreflexive(R, S) == \A x \in S : ~R[x, x]
IsSymmetric(R, S) == \A x, y \in S : R[x, y] => R[y, x]
IsAsymmetric(R, S) == \A x, y \in S : R[x, y] => ~R[y, x]
IsAntiSymmetric(R, S) == \A x, y \in S : R[x, y] /\ R[y, x] => x = y
IsTransitive(R, S) == \A x, y, z \in S : R[x, y] /\ R[y, z] => R[x, z]
IsPartiallyOrdered(R, S) == IsTransitive(R, S) /\ \A x, y \in S : (R[x, y] /\ R[y, x]) <=> x = y
      IsStrictlyPartiallyOrdered(R, S) == IsTransitive(R, S) /\ IsAsymmetric(R, S)
      LOCAL IsTotal(R, S) == \A x \in S : \A y \in S \ {x} : R[x, y] \/ R[y, x]
      IsTotallyOrdered(R, S) == IsPartiallyOrdered(R, S) /\ IsTotal(R, S)
      IsStrictlyTotallyOrdered(R, S) == IsStrictlyPartiallyOrdered(R, S) /\ IsTotal(R, S)
      ${variants}
      TransitiveClosure(R, S) ==
  LET Via(z, P) == P \cup ({x \in S : <<x, z>> \in P} \X {y \in S : <<z, y>> \in P})
      Pairs == FoldSet(Via, {p \in S \X S : R[p]}, S)
  IN [x, y \in S |-> <<x, y>> \in Pairs]
ReflexiveTransitiveClosure(R, S) == LET C == TransitiveClosure(R, S) IN [x, y \in S |-> x = y \/ C[x, y]]
IsConnected(R, S) == LET C == ReflexiveTransitiveClosure(R, S) IN \A x, y \in S : C[x, y]`,
  },
  UndirectedGraphs: {
    text: String.raw`
LOCAL INSTANCE SequencesExt
      IsUndirectedGraph(G) ==
  DOMAIN G = {"node", "edge"} /\ \A e \in G.edge : e \subseteq G.node /\ Cardinality(e) \in {1, 2}
IsLoopFreeUndirectedGraph(G) == IsUndirectedGraph(G) /\ \A e \in G.edge : Cardinality(e) = 2
UndirectedSubgraph(G) == {H \in [node : SUBSET G.node, edge : SUBSET G.edge] : IsUndirectedGraph(H)}
ConnectedComponents(G) ==
  LET Join(e, Parts) == LET Touched == {P \in Parts : P \cap e # {}} IN (Parts \ Touched) \cup {UNION Touched}
  IN FoldSet(Join, {{n} : n \in G.node}, G.edge)
AreConnectedIn(m, n, G) == \E P \in ConnectedComponents(G) : {m, n} \subseteq P
IsStronglyConnected(G) == Cardinality(ConnectedComponents(G)) = 1
      UndirectedGraphs(S) == [node : {S}, edge : SUBSET (kSubset(1, S) \cup kSubset(2, S))]
      LOCAL IsEdge(G, m, n) == {m, n} \in G.edge
      ${paths}`,
  },
  Graphs: {
    extends: ['SequencesExt', 'Relation'],
    overrides: ['SimplePath', 'AreConnectedIn', 'IsStronglyConnected'],
    text: String.raw`
      LOCAL Graph(N, E) == [node |-> N, edge |-> E]
      LOCAL IsEdge(G, m, n) == <<m, n>> \in G.edge
      ${paths}
      EmptyGraph == Graph({}, {})
      Graphs(S) == {Graph(S, E) : E \in SUBSET (S \X S)}
      GraphUnion(G, H) == Graph(G.node \cup H.node, G.edge \cup H.edge)
      Transpose(G) == Graph(G.node, {Reverse(e) : e \in G.edge})
      IsDirectedGraph(G) == DOMAIN G = {"node", "edge"} /\ \A e \in G.edge : e \in G.node \X G.node
      IsUndirectedGraph(G) == IsDirectedGraph(G) /\ G = Transpose(G)
      DirectedSubgraph(G) == UNION {{Graph(N, E) : E \in SUBSET (G.edge \cap (N \X N))} : N \in SUBSET G.node}
      UndirectedSubgraph(G) == {H \in DirectedSubgraph(G) : H = Transpose(H)}
      AllSuccessors(G, S) == {n \in G.node : \E m \in S : IsEdge(G, m, n)}
      AllPredecessors(G, S) == {m \in G.node : \E n \in S : IsEdge(G, m, n)}
      Successors(G, n) == AllSuccessors(G, {n})
      Predecessors(G, n) == AllPredecessors(G, {n})
      OutDegree(G, m) == Quantify(G.node, LAMBDA n : IsEdge(G, m, n))
      InDegree(G, n) == Quantify(G.node, LAMBDA m : IsEdge(G, m, n))
      Roots(G) == G.node \ AllSuccessors(G, G.node)
      Leaves(G) == G.node \ AllPredecessors(G, G.node)
      Descendants(G, n) ==
        LET RECURSIVE Grow(_, _)
            Grow(Seen, New) == IF New = {} THEN Seen ELSE Grow(Seen \cup New, AllSuccessors(G, New) \ (Seen \cup New))
        IN  Grow({}, Successors(G, n))
      Ancestors(G, n) == Descendants(Transpose(G), n)
      AreConnectedIn(m, n, G) == m \in G.node /\ (m = n \/ n \in Descendants(G, m))
      ConnectionsIn(G) == ReflexiveTransitiveClosure([m, n \in G.node |-> IsEdge(G, m, n)], G.node)
      IsStronglyConnected(G) == \A n \in G.node : Descendants(G, n) \cup {n} = G.node
      HasCycle(G) == \E n \in G.node : n \in Descendants(G, n)
      IsDag(G) == IF IsDirectedGraph(G) THEN ~HasCycle(G) ELSE FALSE
      IsTreeWithRoot(G, r) == IsDag(G) /\ Leaves(G) = {r} /\ \A n \in G.node : OutDegree(G, n) <= 1
      IsBipartiteWithPartitions(G, U, V) ==
        U \ V = U /\ G.node \ U \subseteq V /\ G.edge \subseteq (U \X V) \cup (V \X U)`,
  },
};
