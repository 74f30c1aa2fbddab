---- MODULE Peterson ----
\* Peterson's mutual exclusion, as PlusCal without a stored translation.
EXTENDS Naturals
(* --algorithm Peterson {
  variables flag = [i \in {0, 1} |-> FALSE], turn = 0;
  process (proc \in {0, 1}) {
    a0: while (TRUE) {
    a1:   flag[self] := TRUE;
    a2:   turn := 1 - self;
    a3a:  if (flag[1 - self]) { goto a3b } else { goto cs };
    a3b:  if (turn # 1 - self) { goto cs } else { goto a3a };
    cs:   skip;
    a4:   flag[self] := FALSE;
    } } } *)
TypeOK == flag \in [{0, 1} -> BOOLEAN] /\ turn \in {0, 1} /\ pc \in [{0, 1} -> {"a0", "a1", "a2", "a3a", "a3b", "cs", "a4"}]
Safety == ~(pc[0] = "cs" /\ pc[1] = "cs")
====
