---- MODULE WriteOnce ----
\* The spec of a write-once register. `written` is empty, or holds its only value.
CONSTANT Values
VARIABLE written
Spec == written = {} /\ [][\E v \in Values : written = {} /\ written' = {v}]_written
====
