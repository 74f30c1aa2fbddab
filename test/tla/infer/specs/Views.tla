---- MODULE Views ----
\* One value by view changes. Packets are tuples, the two phases have their own quorums, and a leader keeps only the
\* best report so far.
EXTENDS Naturals
CONSTANTS Replicas, Commands, Electing, Committing, Primary, Nil
ASSUME Electing \subseteq SUBSET Replicas /\ Committing \subseteq SUBSET Replicas
ASSUME \A P \in Electing, Q \in Committing : P \cap Q # {}
ASSUME Primary \in [Nat -> Replicas] /\ Nil \notin Commands
VARIABLES view, lockView, lock, status, heard, bestView, best, reports, orders, acks, done
vars == <<view, lockView, lock, status, heard, bestView, best, reports, orders, acks, done>>
Each(x) == [r \in Replicas |-> x]
Init == /\ view = Each(0) /\ lockView = Each(0) /\ lock = Each(Nil) /\ status = Each("normal") /\ heard = Each({})
        /\ bestView = Each(0) /\ best = Each(Nil) /\ done = Each(Nil) /\ reports = {} /\ orders = {} /\ acks = {}
Change(r, w) == /\ w > view[r] /\ view' = [view EXCEPT ![r] = w]
                /\ status' = [status EXCEPT ![r] = IF Primary[w] = r THEN "electing" ELSE "normal"]
                /\ heard' = [heard EXCEPT ![r] = {}]
                /\ bestView' = [bestView EXCEPT ![r] = 0] /\ best' = [best EXCEPT ![r] = Nil]
                /\ reports' = reports \cup {<<r, w, lockView[r], lock[r]>>}
                /\ UNCHANGED <<lockView, lock, orders, acks, done>>
Hear(r, m) == /\ status[r] = "electing" /\ m[2] = view[r]
              /\ heard' = [heard EXCEPT ![r] = @ \cup {m[1]}]
              /\ IF m[3] > bestView[r]
                   THEN bestView' = [bestView EXCEPT ![r] = m[3]] /\ best' = [best EXCEPT ![r] = m[4]]
                   ELSE UNCHANGED <<bestView, best>>
              /\ UNCHANGED <<view, lockView, lock, status, reports, orders, acks, done>>
Order(r, c) == /\ status[r] = "electing" /\ (\E Q \in Electing : Q \subseteq heard[r]) /\ best[r] \in {Nil, c}
               /\ status' = [status EXCEPT ![r] = "normal"] /\ orders' = orders \cup {<<view[r], c>>}
               /\ UNCHANGED <<view, lockView, lock, heard, bestView, best, reports, acks, done>>
Ack(r, m) == /\ m[1] = view[r] /\ lockView' = [lockView EXCEPT ![r] = m[1]] /\ lock' = [lock EXCEPT ![r] = m[2]]
             /\ acks' = acks \cup {<<r, m[1]>>}
             /\ UNCHANGED <<view, status, heard, bestView, best, reports, orders, done>>
Commit(r, m) == /\ \E Q \in Committing : \A a \in Q : <<a, m[1]>> \in acks
                /\ done' = [done EXCEPT ![r] = m[2]]
                /\ UNCHANGED <<view, lockView, lock, status, heard, bestView, best, reports, orders, acks>>
Next == \E r \in Replicas : \/ \E w \in Nat : Change(r, w)
                            \/ \E m \in reports : Hear(r, m)
                            \/ \E c \in Commands : Order(r, c)
                            \/ \E m \in orders : Ack(r, m) \/ Commit(r, m)
Spec == Init /\ [][Next]_vars
Maybe == Commands \cup {Nil}
TypeOK == /\ view \in [Replicas -> Nat] /\ lockView \in [Replicas -> Nat] /\ lock \in [Replicas -> Maybe]
          /\ status \in [Replicas -> {"normal", "electing"}] /\ heard \in [Replicas -> SUBSET Replicas]
          /\ bestView \in [Replicas -> Nat] /\ best \in [Replicas -> Maybe] /\ done \in [Replicas -> Maybe]
          /\ reports \subseteq Replicas \X Nat \X Nat \X Maybe /\ orders \subseteq Nat \X Commands
          /\ acks \subseteq Replicas \X Nat
Safety == \A a, b \in Replicas : done[a] # Nil /\ done[b] # Nil => done[a] = done[b]
====
