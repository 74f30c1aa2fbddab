---- MODULE Configurations ----
\* How IronRSM makes one log from the logs of its configurations. Each configuration runs its own MultiPaxos, which
\* appears here as the spec that it refines: it decides a slot at most once. A configuration may go on deciding slots
\* after the batch that ends it, and these decisions must never be executed.
EXTENDS Naturals
CONSTANTS Replicas, Values
VARIABLES decided, at, executed
vars == <<decided, at, executed>>
Slots == Nat
Configs == Nat
Origin == [config |-> 1, slot |-> 0]
After(e) == [config |-> e.next, slot |-> e.slot + 1]
Reached(c, s) == LET p == [config |-> c, slot |-> s] IN p = Origin \/ \E e \in executed : p = After(e)

Init == decided = {} /\ executed = {} /\ at = [r \in Replicas |-> Origin]

Decide(c, s, v) ==
  /\ \A d \in decided : d.config = c /\ d.slot = s => d.val = v
  /\ decided' = decided \cup {[config |-> c, slot |-> s, val |-> v]}
  /\ UNCHANGED <<at, executed>>

\* The batch `v` leads to the configuration `next`. The second conjunct says that execution is deterministic.
Execute(r, v, next) ==
  LET c == at[r].config
      s == at[r].slot
      entry == [config |-> c, slot |-> s, val |-> v, next |-> next] IN
  /\ [config |-> c, slot |-> s, val |-> v] \in decided
  /\ \A e \in executed : e.config = c /\ e.slot = s /\ e.val = v => e.next = next
  /\ executed' = executed \cup {entry}
  /\ at' = [at EXCEPT ![r] = After(entry)]
  /\ UNCHANGED decided

\* The replica installs a state that some replica once had, or starts again with an empty disk.
Install(r, c, s) ==
  /\ Reached(c, s)
  /\ at' = [at EXCEPT ![r] = [config |-> c, slot |-> s]]
  /\ UNCHANGED <<decided, executed>>

Next == \/ \E c \in Configs, s \in Slots, v \in Values : Decide(c, s, v)
        \/ \E r \in Replicas, c \in Configs : \/ \E v \in Values : Execute(r, v, c)
                                              \/ \E s \in Slots : Install(r, c, s)
Spec == Init /\ [][Next]_vars

Safety == \A e, f \in executed : e.slot = f.slot => e = f
Abstract == INSTANCE Log WITH decided <- {[slot |-> e.slot, val |-> e.val] : e \in executed}
Refinement == Abstract!Spec

TypeOK == /\ decided \subseteq [config : Nat, slot : Nat, val : Values]
          /\ executed \subseteq [config : Nat, slot : Nat, val : Values, next : Nat]
          /\ at \in [Replicas -> [config : Nat, slot : Nat]]
OneDecision == \A d, e \in decided : d.config = e.config /\ d.slot = e.slot => d = e
ExecutedIsDecided == \A e \in executed : [config |-> e.config, slot |-> e.slot, val |-> e.val] \in decided
ReplicasFollow == \A r \in Replicas : Reached(at[r].config, at[r].slot)
EntriesFollow == \A e \in executed : Reached(e.config, e.slot)
Inv == TypeOK /\ OneDecision /\ ExecutedIsDecided /\ ReplicasFollow /\ EntriesFollow /\ Safety

\* link.ts compares this with the protocol.
Position(r) == at[r]
====
