---- MODULE Execution ----
\* Replicas execute a log of batches, with sessions, a reply cache that forgets below the client's floor, and state
\* transfer. This refines Service for every deterministic application, although a request may be in many batches.
\* Deadlines, windows and session expiry depend only on the log, so they appear as arbitrary constants: `Declined` has
\* the positions whose request is turned away, and `Ends` says which sessions end with which slot.
\* The ghost state has the machine after each step, the batch of each step, and all results. `count` indexes `past`.
EXTENDS Naturals, Sequences, LivenessProofs
CONSTANTS Replicas, Values, Sessions, Ops, Internal, States, Results, Initial, Steps, Batch, Declined, Ends
Request == [session : Sessions, seq : Nat, floor : Nat, op : Ops]
Reply == [session : Sessions, seq : Nat, result : Results]
ASSUME Initial \in States /\ Internal \subseteq Ops /\ Batch \in [Values -> Seq(Request)]
ASSUME Steps \in [States -> SUBSET [op : Ops, state : States, result : Results]]
ASSUME \A s \in States : \A a, b \in Steps[s] : a.op = b.op => a = b
ASSUME Declined \subseteq [slot : Nat, item : Nat] /\ Ends \subseteq [slot : Nat, session : Sessions]
VARIABLES decided, requests, replies, machine, count, past, batches, executed
ghost == <<past, batches, executed>>
local == <<requests, replies, machine, count, ghost>>
Blank == [slot |-> 0, item |-> 1, app |-> Initial, floor |-> [s \in Sessions |-> 1], ended |-> {}, cache |-> {}]
Newest == past[Len(past)]

IsNew(m, q) == /\ q.session \notin m.ended /\ q.seq >= m.floor[q.session]
               /\ \A x \in m.cache : x.session = q.session => x.seq # q.seq
IsDue(m, q) == q.op \in Internal \/ (IsNew(m, q) /\ [slot |-> m.slot, item |-> m.item] \notin Declined)
IsNext(m, d, q) == d.slot = m.slot /\ m.item <= Len(Batch[d.val]) /\ q = Batch[d.val][m.item]
IsLast(m, d) == d.slot = m.slot /\ m.item > Len(Batch[d.val])
Output(q, step) == {x \in {[session |-> q.session, seq |-> q.seq, result |-> step.result]} : q.op \notin Internal}
After(m, q, app, output) ==
  [m EXCEPT !.item = @ + 1, !.app = app, !.floor[q.session] = IF q.floor > @ THEN q.floor ELSE @,
            !.cache = {x \in @ \cup output : x.session = q.session => x.seq >= q.floor}]
Finished(m) ==
  LET ending == {s \in Sessions : [slot |-> m.slot, session |-> s] \in Ends} IN
  [m EXCEPT !.slot = @ + 1, !.item = 1, !.ended = @ \cup ending, !.cache = {x \in @ : x.session \notin ending}]
IsAsked(v) == \A i \in DOMAIN Batch[v] : Batch[v][i].op \in Internal \/ Batch[v][i] \in requests

Init == /\ decided = {} /\ requests = {} /\ replies = {} /\ executed = {} /\ batches = <<>>
        /\ machine = [r \in Replicas |-> Blank] /\ count = [r \in Replicas |-> 1] /\ past = <<Blank>>

Decide(s, v) ==
  /\ IsAsked(v)
  /\ \A d \in decided : d.slot = s => d.val = v
  /\ decided' = decided \cup {[slot |-> s, val |-> v]} /\ UNCHANGED local
Send(q) == requests' = requests \cup {q} /\ UNCHANGED <<decided, replies, machine, count, ghost>>
Becomes(r, d, m, output) ==
  /\ machine' = [machine EXCEPT ![r] = m] /\ count' = [count EXCEPT ![r] = @ + 1]
  /\ IF count[r] = Len(past)
     THEN past' = Append(past, m) /\ batches' = Append(batches, d.val) /\ executed' = executed \cup output
     ELSE UNCHANGED ghost
Execute(r, d, q) ==
  /\ IsNext(machine[r], d, q)
  /\ IsDue(machine[r], q)
  /\ \E step \in Steps[machine[r].app] :
       step.op = q.op /\ Becomes(r, d, After(machine[r], q, step.state, Output(q, step)), Output(q, step))
  /\ UNCHANGED <<decided, requests, replies>>
Skip(r, d, q) ==
  /\ IsNext(machine[r], d, q) /\ ~IsDue(machine[r], q)
  /\ Becomes(r, d, After(machine[r], q, machine[r].app, {}), {}) /\ UNCHANGED <<decided, requests, replies>>
Finish(r, d) ==
  IsLast(machine[r], d) /\ Becomes(r, d, Finished(machine[r]), {}) /\ UNCHANGED <<decided, requests, replies>>
Answer(r, x) == replies' = replies \cup {x} /\ UNCHANGED <<decided, requests, machine, count, ghost>>
\* The replica takes a state that some replica once had: a snapshot, a checkpoint or the empty state.
Install(r, i) ==
  /\ machine' = [machine EXCEPT ![r] = past[i]] /\ count' = [count EXCEPT ![r] = i]
  /\ UNCHANGED <<decided, requests, replies, ghost>>
Serve == \/ \E q \in Request : Send(q)
         \/ \E r \in Replicas : \/ \E d \in decided : Finish(r, d)
                                \/ \E d \in decided, q \in Request : Execute(r, d, q) \/ Skip(r, d, q)
                                \/ \E x \in machine[r].cache : Answer(r, x)
                                \/ \E i \in DOMAIN past : Install(r, i)
Next == Serve \/ \E s \in Nat, v \in Values : Decide(s, v)
Spec == Init /\ [][Next]_<<decided, local>>

Machine == [slot : Nat, item : Nat \ {0}, app : States, floor : [Sessions -> Nat], ended : SUBSET Sessions,
            cache : SUBSET Reply]
LocalTypes == /\ requests \subseteq Request /\ replies \subseteq Reply /\ executed \subseteq Reply
              /\ past \in Seq(Machine) /\ batches \in Seq(Values) /\ count \in [Replicas -> DOMAIN past]
Lengths == Len(past) = Len(batches) + 1
ReplicasFollow == machine = [r \in Replicas |-> past[count[r]]]
OneDecision == \A d, e \in decided : d.slot = e.slot => d.val = e.val
DecidedIsAsked == \A d \in decided : IsAsked(d.val)
PastIsDecided == \A i \in DOMAIN batches : [slot |-> past[i].slot, val |-> batches[i]] \in decided
HasItem(i) == past[i].item <= Len(Batch[batches[i]])
Item(i) == Batch[batches[i]][past[i].item]
PastFinishes == \A i \in DOMAIN batches : ~HasItem(i) => past[i + 1] = Finished(past[i])
PastSkips == \A i \in DOMAIN batches :
  HasItem(i) /\ ~IsDue(past[i], Item(i)) => past[i + 1] = After(past[i], Item(i), past[i].app, {})
PastExecutes == \A i \in DOMAIN batches : HasItem(i) /\ IsDue(past[i], Item(i)) =>
  \A step \in Steps[past[i].app] :
    step.op = Item(i).op => past[i + 1] = After(past[i], Item(i), step.state, Output(Item(i), step))
PastFollows == PastFinishes /\ PastSkips /\ PastExecutes
CachedIsExecuted == \A i \in DOMAIN past : past[i].cache \subseteq executed
ExecutedIsKnown == \A x \in executed :
  x.session \in Newest.ended \/ x.seq < Newest.floor[x.session] \/ x \in Newest.cache
LocalInv == /\ By(LocalTypes /\ Lengths /\ PastIsDecided /\ CachedIsExecuted /\ ExecutedIsKnown, Lengths)
            /\ By(ReplicasFollow, Lengths /\ OneDecision /\ PastIsDecided /\ PastFollows)
            /\ By(PastFollows, Lengths)
Inv == decided \subseteq [slot : Nat, val : Values] /\ By(OneDecision /\ DecidedIsAsked, TRUE) /\ LocalInv

Central == INSTANCE Service WITH app <- Newest.app
Refinement == By(Central!Spec, Lengths /\ DecidedIsAsked /\ CachedIsExecuted /\ ExecutedIsKnown)

\* The link compares this with the protocol.
Replica(r, live) == [slot |-> machine[r].slot, floor |-> [s \in live \ machine[r].ended |-> machine[r].floor[s]],
                     cache |-> {<<x.session, x.seq>> : x \in machine[r].cache}]
====
