---- MODULE Chain ----
\* An evaluator runs a service's code on the state that it expects, and offers the result to the log. Replicas apply it
\* only if its stamp is theirs. All engines share these rules. The module assumes only that replicas execute one log: the
\* engine may put an offered entry there at any time, repeatedly or never. Any evaluator may believe that it leads, and
\* the code may return any patch and any reply. A void entry changes nothing, so it is a stuttering step.
\* `Patch[s][b]` applies the bytes `b` to the state `s`, and `Join` concatenates bytes. Both are arbitrary functions.
EXTENDS Naturals
CONSTANTS Evaluators, Tokens, States, Bytes, Requests, Replies, NoToken, NoBytes, NoRequest, NoReply, Patch, Join
ASSUME NoToken \in Tokens /\ NoBytes \in Bytes /\ NoRequest \in Requests /\ NoReply \in Replies
ASSUME Patch \in [States -> [Bytes -> States]]
ASSUME Join \in [Bytes -> [Bytes -> Bytes]]
VARIABLES store, done, phase, tip, claims, links, replies, drawn, history, commits, count
evaluators == <<phase, tip>>
\* Everything that was ever offered to the log.
offered == <<claims, links>>
\* Ghost state: every position of the store, at any of which a replica may still be, and each applied effect.
ghost == <<history, commits, count>>
replicated == <<store, done, ghost>>

\* The store and each evaluator's tip have a stamp, the service's state, and the bytes of the staged parts.
Positions == [epoch : Nat, owner : Tokens, link : Nat, state : States, staged : Bytes]
\* A link is a part or an effect. `at` is the tip on which it was computed. Only its stamp is in the log.
Links == [at : Positions, isEffect : BOOLEAN, bytes : Bytes, request : Requests, reply : Replies]

SameStamp(p, q) == p.epoch = q.epoch /\ p.owner = q.owner /\ p.link = q.link
After(p, l) ==
  [epoch |-> p.epoch, owner |-> p.owner, link |-> p.link + 1,
   state |-> IF l.isEffect THEN Patch[p.state][Join[p.staged][l.bytes]] ELSE p.state,
   staged |-> IF l.isEffect THEN NoBytes ELSE Join[p.staged][l.bytes]]
Start(epoch, owner, state) == [epoch |-> epoch, owner |-> owner, link |-> 0, state |-> state, staged |-> NoBytes]

Init == /\ \E s \in States : store = Start(0, NoToken, s)
        /\ phase = [e \in Evaluators |-> "idle"] /\ tip = [e \in Evaluators |-> store]
        /\ done = {} /\ claims = {} /\ links = {} /\ replies = {} /\ drawn = {NoToken}
        /\ history = {store} /\ commits = {} /\ count = 0

\* The evaluator's replica is at `h`. An owner token is random, and the module assumes that none is drawn twice.
Claim(e, h, t) ==
  /\ t \notin drawn /\ drawn' = drawn \cup {t}
  /\ claims' = claims \cup {[from |-> h.epoch, owner |-> t]}
  /\ phase' = [phase EXCEPT ![e] = "claiming"] /\ tip' = [tip EXCEPT ![e] = Start(h.epoch + 1, t, h.state)]
  /\ UNCHANGED <<links, replies, replicated>>

\* Its replica has executed its claim. Other evaluators may have claimed the same epoch, or a later one since.
Begin(e, h) ==
  /\ phase[e] = "claiming" /\ h.epoch = tip[e].epoch /\ h.owner = tip[e].owner
  /\ phase' = [phase EXCEPT ![e] = "chained"] /\ tip' = [tip EXCEPT ![e] = Start(h.epoch, h.owner, h.state)]
  /\ UNCHANGED <<offered, replies, drawn, replicated>>

\* It does not wait for earlier links to commit, and may evaluate a request that has already executed.
Offer(e, isEffect, b, q, r) ==
  LET l == [at |-> tip[e], isEffect |-> isEffect, bytes |-> b, request |-> q, reply |-> r] IN
  /\ phase[e] = "chained"
  /\ links' = links \cup {l} /\ tip' = [tip EXCEPT ![e] = After(@, l)]
  /\ UNCHANGED <<phase, claims, replies, drawn, replicated>>

\* It crashes, or learns that it no longer leads.
Stop(e) ==
  /\ phase' = [phase EXCEPT ![e] = "idle"]
  /\ UNCHANGED <<tip, offered, replies, drawn, replicated>>

MoveTo(p) == store' = p /\ history' = history \cup {p} /\ UNCHANGED <<evaluators, offered, replies, drawn>>

ApplyClaim(c) ==
  /\ c.from = store.epoch
  /\ MoveTo(Start(c.from + 1, c.owner, store.state))
  /\ UNCHANGED <<done, commits, count>>

ApplyPart(l) ==
  /\ ~l.isEffect /\ SameStamp(l.at, store)
  /\ MoveTo(After(store, l))
  /\ UNCHANGED <<done, commits, count>>

\* The session layer refuses a request that has executed. It may refuse any other, which makes the effect void too.
\* A timer or a migration has `NoRequest`.
ApplyEffect(l) ==
  /\ l.isEffect /\ SameStamp(l.at, store)
  /\ \A d \in done : d.request # l.request
  /\ MoveTo(After(store, l))
  /\ done' = IF l.request = NoRequest THEN done ELSE done \cup {[request |-> l.request, reply |-> l.reply]}
  /\ commits' = commits \cup {[number |-> count, effect |-> l, on |-> store]} /\ count' = count + 1

\* A replica answers a request, or a retry of it.
Reply(d) ==
  /\ replies' = replies \cup {d}
  /\ UNCHANGED <<evaluators, offered, drawn, replicated>>

Next == \/ \E e \in Evaluators : \/ \E h \in history : Begin(e, h) \/ \E t \in Tokens : Claim(e, h, t)
                                 \/ \E b \in Bytes : Offer(e, FALSE, b, NoRequest, NoReply)
                                 \/ \E b \in Bytes, q \in Requests, r \in Replies : Offer(e, TRUE, b, q, r)
                                 \/ Stop(e)
        \/ \E c \in claims : ApplyClaim(c)
        \/ \E l \in links : ApplyPart(l) \/ ApplyEffect(l)
        \/ \E d \in done : Reply(d)
Spec == Init /\ [][Next]_<<evaluators, offered, replies, drawn, replicated>>

AppliedAsComputed == \A c \in commits : c.on.state = c.effect.at.state /\ c.on.staged = c.effect.at.staged
IsCommitted(d) == \E c \in commits : c.effect.request = d.request /\ c.effect.reply = d.reply
RepliesAreCommitted == \A d \in replies : IsCommitted(d)
AtMostOnce == \A c, d \in commits : c.effect.request = d.effect.request /\ c.effect.request # NoRequest => c = d
Safety == AppliedAsComputed /\ RepliesAreCommitted /\ AtMostOnce

Results == [request : Requests, reply : Replies]
TypeOK == /\ store \in Positions /\ done \subseteq Results /\ replies \subseteq Results
          /\ phase \in [Evaluators -> {"idle", "claiming", "chained"}] /\ tip \in [Evaluators -> Positions]
          /\ claims \subseteq [from : Nat, owner : Tokens] /\ links \subseteq Links /\ drawn \subseteq Tokens
          /\ history \subseteq Positions /\ count \in Nat
          /\ commits \subseteq [number : Nat, effect : Links, on : Positions]
TokensAreOwn == /\ store.owner \in drawn /\ \A c \in claims : c.owner \in drawn
                /\ \A e \in Evaluators : tip[e].owner \in drawn
                /\ \A e, f \in Evaluators : phase[e] # "idle" /\ phase[f] # "idle" /\ tip[e].owner = tip[f].owner => e = f

\* The epoch never returns, so all that has an earlier one is void for good.
IsLive(p) == p.epoch = store.epoch
IsReached(p) == p.epoch <= store.epoch /\ (IsLive(p) => p.owner = store.owner)
NothingIsAhead == /\ \A h \in history : IsReached(h)
                  /\ \A l \in links : IsReached(l.at)
                  /\ \A e \in Evaluators : phase[e] = "chained" => IsReached(tip[e])
StoreAwaitsOwner == \A e \in Evaluators : phase[e] = "claiming" /\ tip[e].owner = store.owner =>
  /\ store.link = 0 /\ store.staged = NoBytes
  /\ \A h \in history : IsLive(h) => h = store
  /\ \A l \in links : ~IsLive(l.at)
LinksFormAChain == \A l, m \in links : IsLive(l.at) /\ IsLive(m.at) =>
  /\ m.at.link = l.at.link => m = l
  /\ m.at.link = l.at.link + 1 => m.at = After(l.at, l)
TipEndsTheChain == \A e \in Evaluators : phase[e] = "chained" /\ IsLive(tip[e]) =>
  /\ tip[e].link >= store.link /\ (tip[e].link = store.link => tip[e] = store)
  /\ \A l \in links : IsLive(l.at) => l.at.link < tip[e].link /\ (tip[e].link = l.at.link + 1 => tip[e] = After(l.at, l))
StoreIsOnTheChain == \A l \in links : SameStamp(l.at, store) => l.at = store
DoneIsCommitted == replies \subseteq done /\ \A d \in done : d.request # NoRequest /\ IsCommitted(d)
CommittedIsDone == \A c \in commits :
  c.effect.request # NoRequest => [request |-> c.effect.request, reply |-> c.effect.reply] \in done
Inv == /\ TypeOK /\ TokensAreOwn /\ NothingIsAhead /\ StoreAwaitsOwner /\ LinksFormAChain /\ TipEndsTheChain
       /\ StoreIsOnTheChain /\ DoneIsCommitted /\ CommittedIsDone /\ AppliedAsComputed /\ AtMostOnce
====
