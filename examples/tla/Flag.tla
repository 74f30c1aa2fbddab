---- MODULE Flag ----
(* --algorithm Flag {
  variables taken = FALSE;
  fair process (Worker \in {1, 2}) {
    test: await ~taken;
    set:  taken := TRUE;
    work: taken := FALSE
  }
} *)
Exclusive == ~(pc[1] = "work" /\ pc[2] = "work")
====
