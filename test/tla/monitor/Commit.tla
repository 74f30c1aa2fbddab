---- MODULE Commit ----
\* Two-phase commit, written the usual way: with functions of a transaction, and a quantifier over the nodes.
EXTENDS Naturals
CONSTANTS Nodes, Coordinator
ASSUME Coordinator \in Nodes
VARIABLES votes, decisions, state, heard, outcome
vars == <<votes, decisions, state, heard, outcome>>
Channels == <<votes, decisions>>
Vote == [from : Nodes, tx : Nat, yes : BOOLEAN]
Decision == [tx : Nat, type : {"commit", "abort"}]

Init == /\ votes = {} /\ decisions = {}
        /\ state = [n \in Nodes |-> [t \in Nat |-> "working"]]
        /\ heard = [n \in Nodes |-> [t \in Nat |-> [p \in Nodes |-> FALSE]]]
        /\ outcome = [n \in Nodes |-> [t \in Nat |-> "open"]]

SendVote(n, m) ==
  LET voted == IF m.yes THEN "prepared" ELSE "refused"
  IN /\ m.from = n /\ state[n][m.tx] \in {"working", voted}
     /\ state' = [state EXCEPT ![n][m.tx] = voted]
     /\ votes' = votes \cup {m}
     /\ UNCHANGED <<decisions, heard, outcome>>
ReceiveVote(n, m) ==
  /\ m.yes
  /\ heard' = [heard EXCEPT ![n][m.tx][m.from] = TRUE]
  /\ UNCHANGED <<votes, decisions, state, outcome>>
Decide(n, m) ==
  /\ n = Coordinator /\ outcome[n][m.tx] \in {"open", m.type}
  /\ m.type = "commit" => \A p \in Nodes \ {Coordinator} : heard[n][m.tx][p]
  /\ outcome' = [outcome EXCEPT ![n] = [@ EXCEPT ![m.tx] = m.type]]
  /\ decisions' = decisions \cup {m}
  /\ UNCHANGED <<votes, state, heard>>
Forget(n, t) ==
  /\ heard' = [heard EXCEPT ![n][t] = [p \in Nodes |-> FALSE]]
  /\ UNCHANGED <<votes, decisions, state, outcome>>

Next == \E n \in Nodes : \/ \E m \in Vote : SendVote(n, m)
                         \/ \E m \in votes : ReceiveVote(n, m)
                         \/ \E m \in Decision : Decide(n, m)
                         \/ \E t \in Nat : Forget(n, t)
Spec == Init /\ [][Next]_vars

TypeOK == /\ votes \subseteq Vote /\ decisions \subseteq Decision
          /\ state \in [Nodes -> [Nat -> {"working", "prepared", "refused"}]]
          /\ heard \in [Nodes -> [Nat -> [Nodes -> BOOLEAN]]]
          /\ outcome \in [Nodes -> [Nat -> {"open", "commit", "abort"}]]
Safety == /\ \A a, b \in decisions : a.tx = b.tx => a.type = b.type
          /\ \A d \in decisions : d.type = "commit" => \A p \in Nodes \ {Coordinator} : state[p][d.tx] = "prepared"
Inv == /\ TypeOK /\ Safety
       /\ \A d \in decisions : outcome[Coordinator][d.tx] = d.type
       /\ \A v \in votes : v.yes => state[v.from][v.tx] = "prepared"
       /\ \A n, p \in Nodes, t \in Nat : heard[n][t][p] => state[p][t] = "prepared"
====
