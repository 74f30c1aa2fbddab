---- MODULE Crashes ----
\* Server.tla with power failures that erase steps whose appends, acknowledgments and answers have already left.
\* A step that survives takes place as a whole. Of the steps that are lost, only what the actions below describe has
\* taken place, because every other packet waits for its sync.
EXTENDS Server

\* A power failure of a leader, and its next start. The disk has its term, its election, its last configuration and
\* every entry that it has committed. Its other entries, and what it has counted, applied and asked, may be lost.
\* The acknowledgments and pending reads belong to a term that it no longer leads, so the model drops them.
Crash(n, j, c, a, k) ==
  /\ role[n] = "leads" /\ Following(n)
  /\ top[n].from <= j /\ commit[n] <= j /\ j <= top[n].to
  /\ c <= commit[n] /\ a <= applied[n] /\ a <= c /\ k <= round[n]
  /\ top' = [top EXCEPT ![n] = RunOf(@.from, j, @.term, @.cfg, @.voters)]
  /\ runs' = [runs EXCEPT ![n] = {r \in @ : r.to <= j}]
  /\ commit' = [commit EXCEPT ![n] = c] /\ applied' = [applied EXCEPT ![n] = a] /\ round' = [round EXCEPT ![n] = k]
  /\ acked' = [acked EXCEPT ![n] = {}] /\ pending' = [pending EXCEPT ![n] = {}]
  /\ UNCHANGED <<Channels, term, ballot, repair, matched, ghosts>>

\* A follower confirms a read round in a step that is lost. It acknowledges only what its disk has matched in this term.
Confirm(n, m) ==
  /\ m.from = n /\ Follows(n, m) /\ m.index <= matched[n]
  /\ \E tip \in tips : tip.term = m.term /\ m.round <= tip.round
  /\ acks' = acks \cup {m}
  /\ UNCHANGED <<electing, entries, tips, snapshots, term, role, ballot, log, repair, progress, ghosts>>

CrashNext == Next \/ \E n \in Nodes : (\E j, c, a, k \in Nat : Crash(n, j, c, a, k)) \/ \E m \in Ack : Confirm(n, m)
CrashSpec == Init /\ [][CrashNext]_<<Channels, term, role, ballot, log, repair, progress, ghosts>>
====
