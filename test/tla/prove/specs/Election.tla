---- MODULE Election ----
\* Each node votes once in a term, and a majority of votes makes a leader.
EXTENDS Naturals, FiniteSets
CONSTANT Nodes
ASSUME IsFiniteSet(Nodes)
VARIABLES votes, leaders
Voters(n, t) == {v \in Nodes : <<v, t, n>> \in votes}
HasWon(n, t) == 2 * Cardinality(Voters(n, t)) > Cardinality(Nodes)
Vote(v, t, n) == (\A m \in Nodes : <<v, t, m>> \notin votes) /\ votes' = votes \cup {<<v, t, n>>} /\ UNCHANGED leaders
Win(n, t) == HasWon(n, t) /\ leaders' = leaders \cup {<<n, t>>} /\ UNCHANGED votes
Next == \E n \in Nodes, t \in Nat : Win(n, t) \/ \E v \in Nodes : Vote(v, t, n)
Spec == votes = {} /\ leaders = {} /\ [][Next]_<<votes, leaders>>
TypeOK == votes \subseteq Nodes \X Nat \X Nodes /\ leaders \subseteq Nodes \X Nat
OneVote == \A a, b \in votes : a[1] = b[1] /\ a[2] = b[2] => a = b
Elected == \A <<n, t>> \in leaders : HasWon(n, t)
Inv == TypeOK /\ OneVote /\ Elected
Safety == \A a, b \in leaders : a[2] = b[2] => a = b
====
