/** The Community Modules for bits, relations and graphs, and those for input and output, which are refused. */
import { asInteger, mismatch } from '../values/expect.js';
import type { Value } from '../values/value.js';
import { type BuiltInModule, natives, refused } from './native.js';

const bitsOf = (value: Value): bigint =>
  asInteger(value) >= 0 ? BigInt(asInteger(value)) : mismatch(value, 'a natural number');

const noInputOrOutput = 'a spec cannot use files, programs or environment variables';

export const otherModules: Readonly<Record<string, BuiltInModule>> = {
  Bitwise: {
    natives: natives({
      '&': (a, b) => Number(bitsOf(a) & bitsOf(b)),
      '|': (a, b) => Number(bitsOf(a) | bitsOf(b)),
      '^^': (a, b) => Number(bitsOf(a) ^ bitsOf(b)),
      Not: (a) => 2 ** bitsOf(a).toString(2).length - 1 - asInteger(a),
      shiftR: (a, places) => Number(bitsOf(a) >> bitsOf(places)),
    }),
  },
  Relation: {
    text: String.raw`
LOCAL INSTANCE FiniteSetsExt
IsReflexive(R, S) == \A x \in S : R[x, x]
IsIrreflexive(R, S) == \A x \in S : ~R[x, x]
IsSymmetric(R, S) == \A x, y \in S : R[x, y] => R[y, x]
IsAsymmetric(R, S) == \A x, y \in S : R[x, y] => ~R[y, x]
IsAntiSymmetric(R, S) == \A x, y \in S : R[x, y] /\ R[y, x] => x = y
IsTransitive(R, S) == \A x, y, z \in S : R[x, y] /\ R[y, z] => R[x, z]
TransitiveClosure(R, S) ==
  LET Via(z, P) == P \cup ({x \in S : <<x, z>> \in P} \X {y \in S : <<z, y>> \in P})
      Pairs == FoldSet(Via, {p \in S \X S : R[p]}, S)
  IN [x, y \in S |-> <<x, y>> \in Pairs]
ReflexiveTransitiveClosure(R, S) == LET C == TransitiveClosure(R, S) IN [x, y \in S |-> x = y \/ C[x, y]]
IsConnected(R, S) == LET C == ReflexiveTransitiveClosure(R, S) IN \A x, y \in S : C[x, y]`,
  },
  UndirectedGraphs: {
    text: String.raw`
LOCAL INSTANCE FiniteSetsExt
IsUndirectedGraph(G) ==
  DOMAIN G = {"node", "edge"} /\ \A e \in G.edge : e \subseteq G.node /\ Cardinality(e) \in {1, 2}
IsLoopFreeUndirectedGraph(G) == IsUndirectedGraph(G) /\ \A e \in G.edge : Cardinality(e) = 2
UndirectedSubgraph(G) == {H \in [node : SUBSET G.node, edge : SUBSET G.edge] : IsUndirectedGraph(H)}
ConnectedComponents(G) ==
  LET Join(e, Parts) == LET Touched == {P \in Parts : P \cap e # {}} IN (Parts \ Touched) \cup {UNION Touched}
  IN FoldSet(Join, {{n} : n \in G.node}, G.edge)
AreConnectedIn(m, n, G) == \E P \in ConnectedComponents(G) : {m, n} \subseteq P
IsStronglyConnected(G) == Cardinality(ConnectedComponents(G)) = 1`,
  },
  IOUtils: {
    natives: refused(noInputOrOutput, {
      IOEnv: 0,
      IOExec: 1,
      IOEnvExec: 2,
      IOExecTemplate: 2,
      IOEnvExecTemplate: 3,
      IOSerialize: 3,
      IODeserialize: 2,
      Serialize: 3,
      Deserialize: 2,
      atoi: 1,
    }),
  },
  Json: {
    natives: refused(noInputOrOutput, {
      ToJson: 1,
      ToJsonArray: 1,
      ToJsonObject: 1,
      JsonSerialize: 2,
      JsonDeserialize: 1,
      ndJsonSerialize: 2,
      ndJsonDeserialize: 1,
    }),
  },
  CSV: { natives: refused(noInputOrOutput, { CSVWrite: 3, CSVRead: 3, CSVRecords: 1 }) },
};
