/** Bugs in sessions: which requests execute, how often, and until when. */
import { impatientClients } from './clocks.js';
import {
  counterOnly,
  defaults,
  host,
  hostFile,
  library,
  long,
  protocol,
  quick,
  type RsmPlant,
  withoutFolds,
} from './places.js';

export const sessionPlants: readonly RsmPlant[] = [
  {
    id: 'R35',
    title: "a full reply cache evicts the idlest live session's replies, and with them the record of execution",
    seenIn: "IronFleet's IronRSL, whose reply cache has 255 entries",
    planted: 'protocol and host, without the fold invariants; a small reply cache, the counter',
    checks: ['REF'],
    patches: [
      {
        file: library('protocol/machine'),
        find: 'this.#done.set(key, { ...entry, reply: null });',
        replace: 'this.#done.delete(key);',
      },
      {
        file: library('host/sessions'),
        find: 'this.#setDone({ ...record, reply: null });',
        replace: `const key = executeKey(id, seqno, this.#cluster.parameters.sessionWindow);
          this.done.delete(key);
          this.#scope.touch('executor.done', key);`,
      },
    ],
    hunt: { ...long, parameters: { replyBytesMax: 40 }, systemOptions: counterOnly, ...withoutFolds },
  },
  {
    id: 'R36',
    title: 'no duplicate check at execution',
    seenIn: "IronFleet's IronRSL",
    planted: 'protocol and host, without the fold invariants; the counter',
    checks: ['REF'],
    patches: [
      {
        file: library('protocol/machine'),
        find: 'if (entry !== undefined && entry.seqno === seqno)',
        replace: 'if (false)',
      },
      {
        file: library('host/executor'),
        find: 'const known = sessions.outcomeOf(id, seqno);',
        replace: 'const known = undefined;',
      },
    ],
    hunt: { ...long, systemOptions: counterOnly, ...withoutFolds },
  },
  {
    id: 'R37',
    title: 'a cached reply answers another seqno that shares its slot in the window',
    seenIn: 'folklore',
    planted: 'protocol and host; small windows; without the invariant on retries',
    checks: ['REF', 'LIN'],
    patches: [
      {
        file: library('protocol/sessions'),
        find: 'return entry?.seqno === seqno ? entry : undefined;',
        replace: 'return entry;',
      },
      {
        file: library('protocol/admission'),
        find: 'answerAgain(done, requestDigest(value), time)',
        replace: 'answerAgain({ ...done, seqno }, done.seqno === seqno ? requestDigest(value) : done.digest, time)',
      },
      {
        file: library('host/sessions'),
        find: 'return record?.seqno === seqno ? record : undefined;',
        replace: 'return record;',
      },
      {
        file: library('host/executor'),
        find: 'this.#answer(client, known, requestDigest(value));',
        replace:
          'this.#answer(client, { ...known, seqno }, known.seqno === seqno ? requestDigest(value) : known.digest);',
      },
    ],
    hunt: {
      ...quick,
      parameters: { sessionWindow: { oneOf: [1, 2] } },
      withoutInvariants: ['a retry gets the stored reply only if its request is identical'],
    },
  },
  {
    id: 'R50',
    title: 'each replica uses its own clock to decide whether a session is idle and can be evicted',
    seenIn: 'no known case; a risk of sessions',
    planted: 'protocol and host',
    // Recovery replays the log under another clock, so the durability check may notice first.
    checks: ['INV', 'REF', 'DUR'],
    patches: [
      {
        file: library('protocol/executor'),
        find: 'ran(configuration, machine, opsComplete, batch, skips)',
        replace:
          'ran({ ...configuration, parameters: { ...configuration.parameters, clock: s.election.epochEndMs } }, machine, opsComplete, batch)',
      },
      {
        file: library('protocol/machine'),
        find: 'if (this.#time - s.usedAt <= sessionIdleMs)',
        replace: 'if ((this.clock ?? this.#time) - s.usedAt <= sessionIdleMs)',
      },
      {
        file: library('protocol/machine'),
        find: 'this.#window = parameters.sessionWindow;',
        replace: 'this.#window = parameters.sessionWindow; this.clock = parameters.clock;',
      },
      {
        file: hostFile,
        find: 'const requests = this.executor.execute(',
        replace: 'this.executor.sessions.clock = this.election.epochEndMs; const requests = this.executor.execute(',
      },
      {
        file: library('host/sessions'),
        find: 'const id = this.#idleAt(time);',
        replace: 'const id = this.#idleAt(this.clock);',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R51',
    title: 'the floor is not checked, so a delayed copy of a completed request is executed again',
    seenIn: 'no known case; a risk of sessions',
    planted: 'protocol and host, without the fold invariants; the counter',
    checks: ['REF'],
    patches: [
      { file: library('protocol/admission'), find: 'if (seqno < live.floor) return ignored;', replace: '' },
      {
        file: library('protocol/machine'),
        find: 'if (seqno < s.floor || seqno - s.floor',
        replace: 'if (seqno - s.floor',
      },
      {
        file: library('protocol/admission'),
        find: 'session === undefined || r.seqno < session.floor',
        replace: 'session === undefined',
      },
      { file: library('host/executor'), find: 'else if (seqno < session.floor) return false;', replace: '' },
      { file: library('host/executor'), find: 'if (seqno < session.floor || seqno', replace: 'if (seqno' },
      { file: library('host/executor'), find: 'request.seqno >= session.floor &&', replace: '' },
      {
        file: library('host/sessions'),
        find: 'if (record === undefined) continue;',
        replace: 'if (record?.seqno !== seqno) continue;',
      },
      // The patch never drops replies below the floor, so eviction from a full cache would loop forever.
    ],
    hunt: { ...long, parameters: { replyBytesMax: 1 << 26 }, systemOptions: counterOnly, ...withoutFolds },
  },
  {
    id: 'R52',
    title: 'an unknown session is treated as an ended one',
    seenIn: 'no known case; a risk of sessions',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      { file: library('protocol/admission'), find: '|| session >= sessions.nextSession', replace: '' },
      { file: library('host/executor'), find: '|| id >= this.sessions.nextId', replace: '' },
    ],
    hunt: defaults,
  },
  {
    id: 'R54',
    title: 'tokens are not compared, so anyone who names a session can use it',
    seenIn: 'an earlier version of IronRSM',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      { file: library('protocol/admission'), find: 'if (token !== live.token) return ignored;', replace: '' },
      { file: library('host/executor'), find: 'else if (token !== session.token) return false;', replace: '' },
      {
        file: library('protocol/admission'),
        find: 'sessions.live.get(session)?.token === token',
        replace: 'sessions.live.has(session)',
      },
      {
        file: library('host/service-host'),
        find: 'this.executor.sessions.live.get(session)?.token !== token',
        replace: '!this.executor.sessions.live.has(session)',
      },
    ],
    hunt: { ...quick, nodes: 3, faults: ['stranger'], strengths: 10 },
  },
  {
    id: 'R55',
    title: 'a request is executed after its deadline, long after its client gave up',
    seenIn: 'an earlier version of IronRSM',
    planted: 'protocol and host, without the fold invariants',
    checks: ['REF'],
    patches: [
      { file: library('protocol/machine'), find: 'if (r.until <= this.#time) {', replace: 'if (false) {' },
      {
        file: library('protocol/admission'),
        find: "if (until <= time) return { answer: refusal(m, 'TOO_LATE', time) };",
        replace: '',
      },
      {
        file: library('protocol/admission'),
        find: 'r.seqno < session.floor || r.until <= time',
        replace: 'r.seqno < session.floor',
      },
      { file: library('host/executor'), find: 'if (until <= this.time) {', replace: 'if (false) {' },
      { file: library('host/executor'), find: 'request.until > this.time &&', replace: '' },
      { file: library('host/executor'), find: 'else if (until <= this.time)', replace: 'else if (false)' },
    ],
    hunt: { ...quick, ...withoutFolds },
  },
  {
    id: 'R56',
    title: "a new leader stamps batches with its own clock instead of the log's time",
    seenIn: 'no known case; a risk of request deadlines',
    planted: 'protocol and host; short client timeouts, frequent leadership transfers',
    checks: ['LIN'],
    patches: [
      {
        file: protocol('proposer'),
        find: 'Math.max(...[...p.promises.values()].map((promise) => promise.ahead))',
        replace: '0',
      },
      { file: host('proposer'), find: 'this.ahead = Math.max(this.ahead, ahead);', replace: 'this.ahead = 0;' },
    ],
    // The log's time stands still under a new leader whose clock is behind, so a delayed request outlives its deadline.
    // Clients mostly read, because a session's next write raises its floor, which discards the delayed request.
    hunt: {
      ...impatientClients,
      nodes: 3,
      faults: ['delay'],
      strengths: { delay: 3 },
      systemOptions: {
        ...impatientClients.systemOptions,
        app: 'kv',
        workload: 'mostly reads',
        oneKey: true,
        handOvers: true,
      },
    },
  },
  {
    id: 'R57',
    title: 'opening a session evicts the least recently used one, although it is active',
    seenIn: 'an earlier version of IronRSM',
    planted: 'protocol and host, without the fold invariants; few sessions',
    checks: ['REF'],
    patches: [
      {
        file: library('protocol/machine'),
        find: 'if (this.#time - s.usedAt <= sessionIdleMs) return false;',
        replace: '',
      },
      {
        file: library('host/sessions'),
        find: 'const id = this.#idleAt(time);',
        replace: 'const id = this.#byUse.first();',
      },
    ],
    hunt: { ...quick, parameters: { sessionsMax: 2, sessionIdleMs: 100 }, ...withoutFolds },
  },
  {
    id: 'R58',
    title:
      "an ended session's last executed seqno is reported one too low, so its client repeats that request in the next session",
    seenIn: 'no known case; a risk of sessions',
    planted: 'protocol and host, with a spec that allows any seqno; few sessions, the counter',
    // The counter ends up too high. Linearizability fails earlier if no request has an unknown outcome.
    checks: ['LIN', 'LIVE'],
    patches: [
      {
        file: library('protocol/machine'),
        find: 'high: highs.get(session) ?? null,',
        replace: 'high: highs.has(session) ? Math.max(0, highs.get(session) - 1) : null,',
      },
      {
        file: library('host/executor'),
        find: 'this.sessions.highs.get(session) ?? null;',
        replace: `this.sessions.highs.get(session) === undefined
          ? null
          : Math.max(0, this.sessions.highs.get(session) - 1);`,
      },
      {
        file: library('spec'),
        find: 'if (m.high !== null && m.high !== s.highs.get(m.session))',
        replace: 'if (false)',
      },
    ],
    hunt: { ...long, parameters: { sessionsMax: 2, sessionIdleMs: { oneOf: [0, 10] } }, systemOptions: counterOnly },
  },
  {
    id: 'R61',
    title: 'a key gets one session more than its quota',
    seenIn: 'no known case; a limit that ordinary tests never reach',
    planted: 'protocol and host, without the fold invariants; small quotas',
    checks: ['REF'],
    patches: [
      {
        file: library('protocol/machine'),
        find: '?? 0) >= this.#parameters.sessionShare',
        replace: '?? 0) > this.#parameters.sessionShare',
      },
      { file: library('host/sessions'), find: 'own >= sessionShare', replace: 'own > sessionShare' },
    ],
    hunt: { ...quick, parameters: { sessionShare: 2 }, ...withoutFolds },
  },
];
