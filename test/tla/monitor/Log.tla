---- MODULE Log ----
\* A primary appends values to its log. A backup copies one entry, or the whole log. All nodes agree on each position.
EXTENDS Naturals, Sequences
CONSTANTS Nodes, Values, Primary
ASSUME Primary \in Nodes
VARIABLES entries, copies, log
Channels == <<entries, copies>>
Entry == [op : Nat, value : Values]
Copy == [log : Seq(Values)]

Init == entries = {} /\ copies = {} /\ log = [n \in Nodes |-> <<>>]

Extend(n, m) == m.op = Len(log[n]) + 1 /\ log' = [log EXCEPT ![n] = Append(@, m.value)]
Propose(n, m) == n = Primary /\ Extend(n, m) /\ entries' = entries \cup {m} /\ UNCHANGED copies
Accept(n, m) == Extend(n, m) /\ UNCHANGED <<entries, copies>>
Offer(n, m) == m.log = log[n] /\ copies' = copies \cup {m} /\ UNCHANGED <<entries, log>>
Install(n, m) == Len(m.log) > Len(log[n]) /\ log' = [log EXCEPT ![n] = m.log] /\ UNCHANGED <<entries, copies>>

Next == \E n \in Nodes : \/ \E m \in Entry : Propose(n, m)
                         \/ \E m \in entries : Accept(n, m)
                         \/ \E m \in Copy : Offer(n, m)
                         \/ \E m \in copies : Install(n, m)
Spec == Init /\ [][Next]_<<entries, copies, log>>

TypeOK == entries \subseteq Entry /\ copies \subseteq Copy /\ log \in [Nodes -> Seq(Values)]
Follows(s) == Len(s) <= Len(log[Primary]) /\ \A i \in 1..Len(s) : s[i] = log[Primary][i]
Inv == /\ TypeOK
       /\ \A n \in Nodes : Follows(log[n])
       /\ \A m \in copies : Follows(m.log)
       /\ \A m \in entries : m.op \in DOMAIN log[Primary] /\ m.value = log[Primary][m.op]
Safety == \A a, b \in Nodes : \A i \in DOMAIN log[a] \cap DOMAIN log[b] : log[a][i] = log[b][i]
====
