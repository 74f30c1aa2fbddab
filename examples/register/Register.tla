---- MODULE Register ----
EXTENDS Naturals
CONSTANTS Nodes, Values, Quorums, Owner, None
ASSUME Quorums \subseteq SUBSET Nodes /\ \A P, Q \in Quorums : P \cap Q # {}
ASSUME Owner \in [Nat -> Nodes] /\ None \notin Values
VARIABLES promises, proposals, votes, decisions, promised, voteBal, voteVal, offered
Channels == <<promises, proposals, votes, decisions>>
Promises == [from : Nodes, bal : Nat, vbal : Nat, vval : Values \cup {None}]
Proposals == [bal : Nat, val : Values]
Votes == [from : Nodes, bal : Nat, val : Values]

Init == /\ promises = {} /\ proposals = {} /\ votes = {} /\ decisions = {} /\ offered = [n \in Nodes |-> 0]
        /\ promised = [n \in Nodes |-> 0] /\ voteBal = [n \in Nodes |-> 0] /\ voteVal = [n \in Nodes |-> None]

Promise(n, m) == /\ m.from = n /\ m.bal > promised[n] /\ m.vbal = voteBal[n] /\ m.vval = voteVal[n]
                 /\ promised' = [promised EXCEPT ![n] = m.bal] /\ promises' = promises \cup {m}
                 /\ UNCHANGED <<proposals, votes, decisions, voteBal, voteVal, offered>>

Highest(t) == \E Q \in Quorums : \A a \in Q : \E p \in promises : p.from = a /\ p.bal = t.bal /\ p.vbal <= t.vbal
Propose(n, m) == /\ Owner[m.bal] = n /\ m.bal > offered[n]
                 /\ \E t \in promises : t.bal = m.bal /\ (t.vbal = 0 \/ t.vval = m.val) /\ Highest(t)
                 /\ offered' = [offered EXCEPT ![n] = m.bal] /\ proposals' = proposals \cup {m}
                 /\ UNCHANGED <<promises, votes, decisions, promised, voteBal, voteVal>>

Vote(n, m) == /\ m.from = n /\ m.bal >= promised[n] /\ [bal |-> m.bal, val |-> m.val] \in proposals
              /\ promised' = [promised EXCEPT ![n] = m.bal] /\ votes' = votes \cup {m}
              /\ voteBal' = [voteBal EXCEPT ![n] = m.bal] /\ voteVal' = [voteVal EXCEPT ![n] = m.val]
              /\ UNCHANGED <<promises, proposals, decisions, offered>>

Decide(n, v) == /\ \E t \in votes : \E Q \in Quorums : \A a \in Q : [from |-> a, bal |-> t.bal, val |-> v] \in votes
                /\ decisions' = decisions \cup {v}
                /\ UNCHANGED <<promises, proposals, votes, promised, voteBal, voteVal, offered>>

Next == \E n \in Nodes : \/ (\E m \in Promises : Promise(n, m)) \/ (\E m \in Proposals : Propose(n, m))
                         \/ (\E m \in Votes : Vote(n, m)) \/ (\E v \in Values : Decide(n, v))
Spec == Init /\ [][Next]_<<Channels, promised, voteBal, voteVal, offered>>

TypeOK == /\ promises \subseteq Promises /\ proposals \subseteq Proposals /\ votes \subseteq Votes
          /\ decisions \subseteq Values /\ offered \in [Nodes -> Nat] /\ promised \in [Nodes -> Nat]
          /\ voteBal \in [Nodes -> Nat] /\ voteVal \in [Nodes -> Values \cup {None}]
Safety == \A v, w \in decisions : v = w
====
