---- MODULE Counter ----
EXTENDS Naturals, FiniteSets
CONSTANTS Clients, None, Checked
VARIABLES count, seen, done
vars == <<count, seen, done>>

Init == count = 0 /\ seen = [c \in Clients |-> None] /\ done = {}

Read(c) == /\ c \notin done /\ seen[c] = None
           /\ seen' = [seen EXCEPT ![c] = count]
           /\ UNCHANGED <<count, done>>

Write(c) == /\ seen[c] # None
            /\ seen' = [seen EXCEPT ![c] = None]
            /\ IF Checked /\ seen[c] # count
                 THEN UNCHANGED <<count, done>>
                 ELSE count' = seen[c] + 1 /\ done' = done \cup {c}

Next == \E c \in Clients : Read(c) \/ Write(c)
Spec == Init /\ [][Next]_vars
FairSpec == Spec /\ \A c \in Clients : WF_vars(Read(c) \/ Write(c))

NoLostUpdate == count = Cardinality(done)
AllFinish == <>(done = Clients)
====
