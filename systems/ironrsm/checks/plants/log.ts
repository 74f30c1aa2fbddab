/** Bugs in the log, its truncation and state transfer. */
import {
  counterOnly,
  defaults,
  host,
  hostFile,
  library,
  long,
  manyDelays,
  protocol,
  type RsmPlant,
  smallPieces,
  unverifiedCopies,
  withoutFolds,
} from './places.js';

const truncation: readonly RsmPlant[] = [
  {
    id: 'R27',
    title: 'gaps are never filled: a new leader proposes only above the highest reported vote',
    seenIn: 'Paxos folklore',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      {
        file: protocol('proposer'),
        find: "phase: 'phase2', nextOpn: s.acceptor.truncationPoint, ahead }",
        replace: "phase: 'phase2', nextOpn: Math.max(s.acceptor.truncationPoint, votedMax(p) + 1), ahead }",
      },
      {
        file: host('proposer'),
        find: 'this.ahead = Math.max(this.ahead, ahead);',
        replace: `this.ahead = Math.max(this.ahead, ahead);
          if (this.#inherited.size > 0) this.nextOpn = this.#inheritedEnd + 1;`,
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R28',
    title: "the log is truncated to the highest reported checkpoint instead of the quorum's",
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('acceptor'), find: 'reachedBy(quorumOf(s),', replace: 'reachedBy(1,' },
      {
        file: host('acceptor'),
        find: 'quorumCheckpointOf(this.checkpoints, this.#cluster.quorum)',
        replace: 'quorumCheckpointOf(this.checkpoints, 1)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R33',
    title: 'a delayed heartbeat moves the checkpoint and the truncation point backwards',
    seenIn: 'CCF, where a stale negative reply truncates the log',
    planted: 'host; closest equivalent',
    checks: ['RC'],
    patches: [
      {
        file: host('acceptor'),
        find: 'if (opsComplete <= this.checkpoints[sender]) return;',
        replace: 'if (opsComplete === this.checkpoints[sender]) return;',
      },
      {
        file: host('acceptor'),
        find: 'if (point <= this.truncationPoint)',
        replace: 'if (point === this.truncationPoint)',
      },
      {
        file: host('acceptor'),
        find: 'this.truncateTo(point);',
        replace: 'this.truncateTo(point); this.truncationPoint = point;',
      },
    ],
    hunt: defaults,
  },
];

const stateTransfer: readonly RsmPlant[] = [
  {
    id: 'R29',
    title: 'a state transfer overwrites a newer state, because positions are not compared',
    seenIn: 'etcd 1763, hashicorp/raft 248',
    planted: 'host',
    checks: ['RC'],
    patches: [
      { file: library('host/transfer'), find: 'if (opn <= this.#executor.opsComplete) return undefined;', replace: '' },
      {
        file: library('host/transfer'),
        find: 'this.inbound !== undefined && this.inbound.opn <= opsComplete',
        replace: 'false',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R31',
    title: 'a replica assumes that a state arrived once its last piece was sent, and never sends another',
    seenIn: 'atomix 1069',
    planted: 'protocol and host; immediate log truncation',
    checks: ['LIVE'],
    patches: [
      {
        file: library('abstraction/restore'),
        find: 'restoreTransfer(host, s);',
        replace: 'restoreTransfer(host, s); host.transfer.arrived = new Set(s.transfer.arrived);',
      },
      {
        file: library('protocol/transfer'),
        find: 'if (opn >= logStart) return',
        replace: `if (opn < logStart && s.transfer.arrived?.includes(source)) return nothing(s);
          if (opn >= logStart) return`,
      },
      {
        file: library('protocol/transfer'),
        find: 'const state = o.fresh ? s',
        replace: `if (piece.next === null) {
            const gone = { outbound: outbound.delete(source), outboundApps: s.transfer.outboundApps.delete(source) };
            return { state: withTransfer(s, { ...gone, arrived: [...(s.transfer.arrived ?? []), source] }), sends: [packetTo(s, source, piece)] };
          }
          const state = o.fresh ? s`,
      },
      {
        file: library('host/transfer'),
        find: 'this.offer(sender, opn);',
        replace: 'if (!this.arrived?.has(sender)) this.offer(sender, opn);',
      },
      {
        file: library('host/transfer'),
        find: 'this.#refresh(sender, outbound); this.#send(sender, piece);',
        replace: `if (piece.next === null) {
            this.outbound.delete(sender);
            this.#scope.touch('transfer.outbound', sender);
            this.arrived = new Set([...(this.arrived ?? []), sender]);
          } else this.#refresh(sender, outbound);
          this.#send(sender, piece);`,
      },
    ],
    // Run without disks, because recovery would refuse a state with an extra field.
    hunt: {
      runs: 200,
      steps: 1000,
      nodes: 3,
      faults: ['loss', 'delay', 'reorder', 'partition', 'pause'],
      parameters: smallPieces,
    },
  },
  {
    id: 'R32',
    title: 'a replica requests a state forever, because it accepts only the exact position that it asked for',
    seenIn: 'hashicorp/raft 704',
    planted: 'protocol and host; closest equivalent',
    checks: ['LIVE'],
    patches: [
      {
        file: library('protocol/transfer'),
        find: 'if (opn <= s.executor.opsComplete)',
        replace: 'if (opn !== s.executor.opsComplete + 1)',
      },
      {
        file: library('host/transfer'),
        find: 'if (opn <= this.#executor.opsComplete)',
        replace: 'if (opn !== this.#executor.opsComplete + 1)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R34',
    title: "state transfer omits the sessions' executed requests",
    seenIn: "IronFleet's IronRSL, whose state transfer omits the reply cache",
    planted: 'protocol and host, without the fold invariants; immediate log truncation, the counter',
    checks: ['REF'],
    patches: [
      {
        file: library('protocol/sessions'),
        find: 'const done = [...s.done.values()].sort((a, b) => key(a) - key(b));',
        replace: 'const done = [];',
      },
      { file: library('host/sessions'), find: 'done.push(this.done.get(key));', replace: '{}' },
      unverifiedCopies,
    ],
    hunt: { ...long, parameters: smallPieces, systemOptions: counterOnly, ...withoutFolds },
  },
  {
    id: 'R48',
    title: 'pieces of different states are joined, because their sender and position are not checked',
    seenIn: 'no known case; a risk of catch-up',
    planted: 'protocol and host; immediate log truncation, frequently restarted transfers, many delays',
    checks: ['INV'],
    patches: [
      {
        file: library('protocol/transfer'),
        find: 'i.supplier !== source || i.opn !== opn || !sameCursor',
        replace: '!sameCursor',
      },
      {
        file: library('host/transfer'),
        find: 'inbound === undefined || inbound.supplier !== sender || inbound.opn !== opn',
        replace: 'inbound === undefined',
      },
      unverifiedCopies,
    ],
    hunt: {
      ...long,
      steps: 1000,
      faults: ['loss', 'delay', 'reorder', 'pause', 'partition'],
      parameters: {
        retainOpsMax: 1,
        pieceBytesMax: 1 << 17,
        transferTriesMax: 0,
        retransmitPeriodMs: 30,
        retransmitPeriodMsMax: 30,
      },
      ...manyDelays,
    },
  },
  {
    id: 'R49',
    title: 'a catch-up includes a batch that its sender voted for but that was not decided',
    seenIn: 'no known case; a risk of catch-up',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: library('protocol/transfer'),
        find: "return { tag: 'catchUpSupply',",
        replace: `const vote = s.acceptor.votes.get(opsComplete);
          if (opn + batches.length === opsComplete && vote !== undefined) batches.push(vote.batch);
          return { tag: 'catchUpSupply',`,
      },
      {
        file: hostFile,
        find: 'if (!this.#service.onTransfer(source, message, scale))',
        replace: 'this.transfer.votes = this.acceptor.votes; if (!this.#service.onTransfer(source, message, scale))',
      },
      {
        file: library('host/transfer'),
        find: "this.#send(sender, { tag: 'catchUpSupply',",
        replace: `const vote = this.votes.get(executor.opsComplete);
          if (opn + batches.length === executor.opsComplete && vote !== undefined) batches.push(vote.batch);
          this.#send(sender, { tag: 'catchUpSupply',`,
      },
    ],
    hunt: defaults,
  },
];

export const logPlants: readonly RsmPlant[] = [...truncation, ...stateTransfer];
