---- MODULE Verdict ----
\* The members of one configuration confirm a log position, or decide that it fails, but never both. All engines share
\* these rules (src/replication/README.md, "Failed positions"). A service may compute anything, so a member follows any
\* of the `Runs`, and may follow another one after a crash. `Digest[r][p]` is the digest of a history after `p` batches.
\* `reports` and `abstentions` are all messages that were ever sent. The module ends at the entry that rolls back:
\* no position is executed twice, so the positions after that entry are a new instance.
EXTENDS Naturals
CONSTANTS Members, Quorums, Runs, Digests, Digest
ASSUME Quorums \subseteq SUBSET Members
ASSUME \A P, Q \in Quorums : P \cap Q # {}
ASSUME Digest \in [Runs -> [Nat -> Digests]]
\* Digests are chained, and do not collide.
ASSUME \A r, s \in Runs : \A p, q \in Nat : p <= q /\ Digest[r][q] = Digest[s][q] => Digest[r][p] = Digest[s][p]
VARIABLES run, at, synced, promised, promisedOnDisk, reports, abstentions, confirmed, failed, frontier, backers
memory == <<run, at, promised>>
disk == <<synced, promisedOnDisk>>
network == <<reports, abstentions>>
\* Ghost state: the first position that is not confirmed, and the quorum that first confirmed each earlier one.
ghost == <<frontier, backers>>
verdicts == <<confirmed, failed, ghost>>

Init == /\ run \in [Members -> Runs] /\ at = [n \in Members |-> 0] /\ synced = [n \in Members |-> 0]
        /\ promised = [n \in Members |-> {}] /\ promisedOnDisk = [n \in Members |-> {}]
        /\ reports = {} /\ abstentions = {} /\ confirmed = {} /\ failed = {}
        /\ frontier = 0 /\ backers = [p \in Nat |-> {}]

\* The member executes batches, skips a request that it cannot compute, or copies a state that continues its history.
Advance(n, r, p) ==
  /\ p > at[n] /\ Digest[r][at[n]] = Digest[run[n]][at[n]]
  /\ run' = [run EXCEPT ![n] = r] /\ at' = [at EXCEPT ![n] = p]
  /\ UNCHANGED <<promised, disk, network, verdicts>>

\* A member that is too far behind promises to report nothing from `p` on.
Promise(n, p) ==
  /\ at[n] < p
  /\ promised' = [promised EXCEPT ![n] = @ \cup {p}]
  /\ UNCHANGED <<run, at, disk, network, verdicts>>

\* The position was confirmed without this member, so its promise no longer matters.
Release(n, c) ==
  /\ promised' = [promised EXCEPT ![n] = {p \in @ : p > c.pos}]
  /\ UNCHANGED <<run, at, disk, network, verdicts>>

Sync(n) ==
  /\ synced' = [synced EXCEPT ![n] = at[n]] /\ promisedOnDisk' = [promisedOnDisk EXCEPT ![n] = promised[n]]
  /\ UNCHANGED <<memory, network, verdicts>>

Crash(n) ==
  /\ at' = [at EXCEPT ![n] = synced[n]] /\ promised' = [promised EXCEPT ![n] = promisedOnDisk[n]]
  /\ UNCHANGED <<run, disk, network, verdicts>>

Report(n, p) ==
  /\ p <= synced[n]
  /\ \A q \in promised[n] : p < q
  /\ reports' = reports \cup {[from |-> n, pos |-> p, digest |-> Digest[run[n]][p]]}
  /\ UNCHANGED <<memory, disk, abstentions, verdicts>>

Abstain(n, p) ==
  /\ p \in promisedOnDisk[n]
  /\ abstentions' = abstentions \cup {[from |-> n, pos |-> p]}
  /\ UNCHANGED <<memory, disk, reports, verdicts>>

\* A replica with the history `r` releases its results up to `p`.
Confirm(r, p, Q) ==
  /\ \A n \in Q : \E m \in reports : m.from = n /\ m.pos >= p /\ m.digest = Digest[r][m.pos]
  /\ confirmed' = confirmed \cup {[run |-> r, pos |-> p]}
  /\ frontier' = IF p < frontier THEN frontier ELSE p + 1
  /\ backers' = [q \in Nat |-> IF q < frontier THEN backers[q] ELSE Q]
  /\ UNCHANGED <<memory, disk, network, failed>>

Abstains(n, p) == [from |-> n, pos |-> p] \in abstentions
IsSplit(Q, p) == \E a, b \in reports : a.from \in Q /\ b.from \in Q /\ a.pos = p /\ b.pos = p /\ a.digest # b.digest

\* No quorum can agree on `p`, whatever the silent members have computed.
Fail(p) ==
  /\ \A Q \in Quorums : IsSplit(Q, p) \/ \E n \in Q : Abstains(n, p)
  /\ failed' = failed \cup {p}
  /\ UNCHANGED <<memory, disk, network, confirmed, ghost>>

Next == \/ \E n \in Members : \/ Sync(n) \/ Crash(n)
                              \/ \E p \in Nat : Promise(n, p) \/ Report(n, p) \/ Abstain(n, p)
                              \/ \E r \in Runs, p \in Nat : Advance(n, r, p)
                              \/ \E c \in confirmed : Release(n, c)
        \/ \E r \in Runs, p \in Nat, Q \in Quorums : Confirm(r, p, Q)
        \/ \E p \in Nat : Fail(p)
Spec == Init /\ [][Next]_<<memory, disk, network, verdicts>>

\* A rollback to before a failed position discards no confirmed result, and all confirmed results are of one history.
Safety == /\ \A c \in confirmed, p \in failed : c.pos < p
          /\ \A c, d \in confirmed : c.pos <= d.pos => Digest[c.run][c.pos] = Digest[d.run][c.pos]

TypeOK == /\ run \in [Members -> Runs] /\ at \in [Members -> Nat] /\ synced \in [Members -> Nat]
          /\ promised \in [Members -> SUBSET Nat] /\ promisedOnDisk \in [Members -> SUBSET Nat]
          /\ reports \subseteq [from : Members, pos : Nat, digest : Digests]
          /\ abstentions \subseteq [from : Members, pos : Nat]
          /\ confirmed \subseteq [run : Runs, pos : Nat] /\ failed \subseteq Nat
          /\ frontier \in Nat /\ backers \in [Nat -> SUBSET Members]
DiskLags == \A n \in Members : synced[n] <= at[n]
ReportsAreKept == \A m \in reports : m.pos <= synced[m.from] /\ m.digest = Digest[run[m.from]][m.pos]
IsConfirmed(p) == p < frontier
Binds(n, p) == p \in promised[n] \cup promisedOnDisk[n] \/ Abstains(n, p)
PromisesAreKept == \A n \in Members, p \in Nat :
  p \in promisedOnDisk[n] \/ Abstains(n, p) => IsConfirmed(p) \/ p \in promised[n] \cap promisedOnDisk[n]
AbstainersAreSilent == \A m \in reports, p \in Nat : Binds(m.from, p) /\ p <= m.pos => IsConfirmed(p)
Backs(n, r, p) == synced[n] >= p /\ Digest[run[n]][p] = Digest[r][p]
ConfirmedIsStored == \A c \in confirmed : IsConfirmed(c.pos) /\ \A n \in backers[c.pos] : Backs(n, c.run, c.pos)
ConfirmedIsBacked == \A p \in Nat : IsConfirmed(p) =>
  backers[p] \in Quorums /\ \A n, k \in backers[p] : Backs(n, run[k], p) /\ ~Binds(n, p)
FailedIsHopeless == \A p \in failed, Q \in Quorums : IsSplit(Q, p) \/ \E n \in Q : Abstains(n, p)
Inv == /\ TypeOK /\ DiskLags /\ ReportsAreKept /\ PromisesAreKept /\ AbstainersAreSilent /\ ConfirmedIsStored
       /\ ConfirmedIsBacked /\ FailedIsHopeless
====
