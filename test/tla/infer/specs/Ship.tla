---- MODULE Ship ----
\* Nodes copy whole logs, so an action has infinitely many packets to choose from.
EXTENDS Naturals, Sequences
CONSTANTS Nodes, Values, Leader
ASSUME Leader \in Nodes
VARIABLES copies, replies, log
Copy == [from : Nodes, log : Seq(Values)]
Reply == [index : Nat, value : Values]
Init == copies = {} /\ replies = {} /\ log = [n \in Nodes |-> <<>>]
Add(n, v) == n = Leader /\ log' = [log EXCEPT ![n] = Append(@, v)] /\ UNCHANGED <<copies, replies>>
Send(n, m) == m.from = n /\ m.log = log[n] /\ copies' = copies \cup {m} /\ UNCHANGED <<replies, log>>
Take(n, m) == Len(m.log) > Len(log[n]) /\ log' = [log EXCEPT ![n] = m.log] /\ UNCHANGED <<copies, replies>>
Answer(n, m) == m.index \in DOMAIN log[n] /\ m.value = log[n][m.index] /\ replies' = replies \cup {m} /\ UNCHANGED <<copies, log>>
Next == \E n \in Nodes : (\E v \in Values : Add(n, v)) \/ (\E m \in Copy : Send(n, m)) \/ (\E m \in copies : Take(n, m)) \/ (\E m \in Reply : Answer(n, m))
Spec == Init /\ [][Next]_<<copies, replies, log>>
TypeOK == copies \subseteq Copy /\ replies \subseteq Reply /\ log \in [Nodes -> Seq(Values)]
Safety == \A a, b \in replies : a.index = b.index => a.value = b.value
====
