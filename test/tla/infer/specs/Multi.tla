---- MODULE Multi ----
\* Multi-Paxos. A promise carries the acceptor's map of slots.
EXTENDS Naturals
CONSTANTS Nodes, Slots, Values, Quorums, None
ASSUME Quorums \subseteq SUBSET Nodes /\ (\A P, Q \in Quorums : P \cap Q # {}) /\ None \notin Values
VARIABLES promised, log, promises, proposals, votes, decided
vars == <<promised, log, promises, proposals, votes, decided>>
Entry == [bal : Nat, val : Values \cup {None}]
Init == /\ promised = [n \in Nodes |-> 0] /\ log = [n \in Nodes |-> [s \in Slots |-> [bal |-> 0, val |-> None]]]
        /\ promises = {} /\ proposals = {} /\ votes = {} /\ decided = {}
Promise(n, b) == /\ b > promised[n] /\ promised' = [promised EXCEPT ![n] = b]
                 /\ promises' = promises \cup {[from |-> n, bal |-> b, log |-> log[n]]}
                 /\ UNCHANGED <<log, proposals, votes, decided>>
Propose(b, s, v) == /\ \A p \in proposals : p.bal # b \/ p.slot # s
                    /\ \E Q \in Quorums :
                         LET S == {m \in promises : m.bal = b /\ m.from \in Q}
                         IN /\ \A n \in Q : \E m \in S : m.from = n
                            /\ \/ \A m \in S : m.log[s].bal = 0
                               \/ \E m \in S : m.log[s].val = v /\ \A k \in S : k.log[s].bal <= m.log[s].bal
                    /\ proposals' = proposals \cup {[bal |-> b, slot |-> s, val |-> v]}
                    /\ UNCHANGED <<promised, log, promises, votes, decided>>
Vote(n, p) == /\ p.bal >= promised[n] /\ promised' = [promised EXCEPT ![n] = p.bal]
              /\ log' = [log EXCEPT ![n][p.slot] = [bal |-> p.bal, val |-> p.val]]
              /\ votes' = votes \cup {[from |-> n, bal |-> p.bal, slot |-> p.slot, val |-> p.val]}
              /\ UNCHANGED <<promises, proposals, decided>>
Decide(b, s, v) == /\ \E Q \in Quorums : \A n \in Q : [from |-> n, bal |-> b, slot |-> s, val |-> v] \in votes
                   /\ decided' = decided \cup {<<s, v>>}
                   /\ UNCHANGED <<promised, log, promises, proposals, votes>>
Next == \/ \E n \in Nodes : (\E b \in Nat : Promise(n, b)) \/ (\E p \in proposals : Vote(n, p))
        \/ \E b \in Nat, s \in Slots, v \in Values : Propose(b, s, v) \/ Decide(b, s, v)
Spec == Init /\ [][Next]_vars
TypeOK == /\ promised \in [Nodes -> Nat] /\ log \in [Nodes -> [Slots -> Entry]]
          /\ promises \subseteq [from : Nodes, bal : Nat, log : [Slots -> Entry]]
          /\ proposals \subseteq [bal : Nat, slot : Slots, val : Values]
          /\ votes \subseteq [from : Nodes, bal : Nat, slot : Slots, val : Values]
          /\ decided \subseteq Slots \X Values
Safety == \A a, b \in decided : a[1] = b[1] => a[2] = b[2]
====
