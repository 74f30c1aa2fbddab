---- MODULE SmallChain ----
\* Chain.tla at a size that the model checker can search.
EXTENDS Chain, FiniteSets
SmallPatch == [s \in States |-> [b \in Bytes |-> (s + b) % 2]]
SmallJoin == [a \in Bytes |-> [b \in Bytes |-> (a + b) % 2]]
\* It fixes the first state and the token of each evaluator, because the other choices are symmetric.
Small == Cardinality(links) <= 2 /\ count <= 2 /\ Start(0, NoToken, 0) \in history /\ tip["a"].owner # 2 /\ tip["b"].owner # 1
====
