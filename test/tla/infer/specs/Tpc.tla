---- MODULE Tpc ----
\* Two-phase commit, with messages of two shapes in one set.
CONSTANT RM
VARIABLES rm, tm, ready, msgs
Message == [type : {"Prepared"}, rm : RM] \cup [type : {"Commit", "Abort"}]
TypeOK == rm \in [RM -> {"working", "prepared", "committed", "aborted"}] /\ tm \in {"init", "committed", "aborted"} /\ ready \subseteq RM /\ msgs \subseteq Message
Init == rm = [r \in RM |-> "working"] /\ tm = "init" /\ ready = {} /\ msgs = {}
Rcv(r) == tm = "init" /\ [type |-> "Prepared", rm |-> r] \in msgs /\ ready' = ready \cup {r} /\ UNCHANGED <<rm, tm, msgs>>
Commit == tm = "init" /\ ready = RM /\ tm' = "committed" /\ msgs' = msgs \cup {[type |-> "Commit"]} /\ UNCHANGED <<rm, ready>>
Abort == tm = "init" /\ tm' = "aborted" /\ msgs' = msgs \cup {[type |-> "Abort"]} /\ UNCHANGED <<rm, ready>>
Prepare(r) == rm[r] = "working" /\ rm' = [rm EXCEPT ![r] = "prepared"] /\ msgs' = msgs \cup {[type |-> "Prepared", rm |-> r]} /\ UNCHANGED <<tm, ready>>
Quit(r) == rm[r] = "working" /\ rm' = [rm EXCEPT ![r] = "aborted"] /\ UNCHANGED <<tm, ready, msgs>>
OnCommit(r) == [type |-> "Commit"] \in msgs /\ rm' = [rm EXCEPT ![r] = "committed"] /\ UNCHANGED <<tm, ready, msgs>>
OnAbort(r) == [type |-> "Abort"] \in msgs /\ rm' = [rm EXCEPT ![r] = "aborted"] /\ UNCHANGED <<tm, ready, msgs>>
Next == Commit \/ Abort \/ \E r \in RM : Rcv(r) \/ Prepare(r) \/ Quit(r) \/ OnCommit(r) \/ OnAbort(r)
Spec == Init /\ [][Next]_<<rm, tm, ready, msgs>>
Safety == \A a, b \in RM : ~(rm[a] = "aborted" /\ rm[b] = "committed")
====
