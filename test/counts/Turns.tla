---- MODULE Turns ----
EXTENDS Naturals
Workers == 1..3
(* --algorithm Turns {
  variables holder = 0, total = 0;
  fair process (worker \in Workers)
  variable done = 0;
  {
    Ask: while (done < 3) {
      await holder = 0;
      holder := self;
      Work: either total := total + 1 or total := total + self;
      Leave: holder := 0;
      done := done + 1
    }
  }
} *)
\* BEGIN TRANSLATION
VARIABLES holder, total, pc, done

vars == << holder, total, pc, done >>

ProcSet == (Workers)

Init == (* Global variables *)
        /\ holder = 0
        /\ total = 0
        (* Process worker *)
        /\ done = [self \in Workers |-> 0]
        /\ pc = [self \in ProcSet |-> "Ask"]

Ask(self) == /\ pc[self] = "Ask"
             /\ IF done[self] < 3
                   THEN /\ holder = 0
                        /\ holder' = self
                        /\ pc' = [pc EXCEPT ![self] = "Work"]
                   ELSE /\ pc' = [pc EXCEPT ![self] = "Done"]
                        /\ UNCHANGED holder
             /\ UNCHANGED << total, done >>

Work(self) == /\ pc[self] = "Work"
              /\ \/ /\ total' = total + 1
                 \/ /\ total' = total + self
              /\ pc' = [pc EXCEPT ![self] = "Leave"]
              /\ UNCHANGED << holder, done >>

Leave(self) == /\ pc[self] = "Leave"
               /\ holder' = 0
               /\ done' = [done EXCEPT ![self] = done[self] + 1]
               /\ pc' = [pc EXCEPT ![self] = "Ask"]
               /\ total' = total

worker(self) == Ask(self) \/ Work(self) \/ Leave(self)

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == /\ \A self \in ProcSet: pc[self] = "Done"
               /\ UNCHANGED vars

Next == (\E self \in Workers: worker(self))
           \/ Terminating

Spec == /\ Init /\ [][Next]_vars
        /\ \A self \in Workers : WF_vars(worker(self))

Termination == <>(\A self \in ProcSet: pc[self] = "Done")

\* END TRANSLATION
Exclusive == \A w \in Workers : pc[w] \in {"Work", "Leave"} => holder = w
====
