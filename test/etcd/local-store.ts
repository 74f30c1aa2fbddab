/** The application and a gateway in one process, with a disk and an event loop that the test controls. */
import { compactRequest, grantRequest, putRequest, txnRequest } from '../../src/etcd/api/messages.js';
import { Gateway } from '../../src/etcd/gateway/gateway.js';
import { etcd } from '../../src/etcd/store/application.js';
import { announcement, type CommandKind, commandOf } from '../../src/etcd/store/commands.js';
import type { EtcdState } from '../../src/etcd/store/state.js';

/** One replica. */
export class LocalStore {
  state: EtcdState = etcd.initial;
  timeMs = 0;
  pausedMs = 0;
  /** The date of the gateway's machine. */
  dateMs = 0;
  /** The replica that executes the gateway's commands. */
  leader: LocalStore = this;
  /** Commands that the gateway has sent. */
  requests = 0;
  readonly syncs: (() => void)[] = [];
  readonly turns: (() => void)[] = [];
  #onStep = (): void => undefined;
  #clockMs = 0;
  readonly gateway = new Gateway(
    {
      state: () => this.state,
      request: (command, _, done) => {
        this.requests++;
        this.turns.push(() => done(this.leader.apply(command)));
      },
    },
    {
      onStep: (listener) => {
        this.#onStep = listener;
      },
      afterSync: (callback) => this.syncs.push(callback),
    },
    { soon: (callback) => this.turns.push(callback), nowMs: () => this.#clockMs++, dateMs: () => this.dateMs },
  );

  apply(command: Uint8Array): Uint8Array {
    const { state, reply } = etcd.apply(this.state, command, this.timeMs);
    this.install(state);
    return reply;
  }

  install(state: EtcdState): void {
    this.state = state;
    this.#onStep();
  }

  run(kind: CommandKind, request: Uint8Array): Uint8Array {
    return this.apply(commandOf(kind, request));
  }

  put(key: string, bytes = 1, lease = '0'): void {
    this.run('put', putRequest.encode({ key, value: Buffer.alloc(bytes, 1), lease }));
  }

  /** Lets time pass, and executes the ticks that are due. */
  wait(ms: number): void {
    this.timeMs += ms;
    while (etcd.expiry.hasBacklog(this.state, this.timeMs)) this.install(etcd.expiry.sweep(this.state, this.timeMs));
  }

  /** Lets time pass, and executes one tick. */
  tick(ms: number): void {
    this.timeMs += ms;
    this.install(etcd.expiry.sweep(this.state, this.timeMs, this.pausedMs));
  }

  compact(): void {
    this.run('compact', compactRequest.encode({ revision: this.state.revision }));
  }

  /** Runs the gateway until it is idle. Returns the number of turns. */
  settle(syncs = true): number {
    for (let count = 0; ; count++) {
      const next = (syncs ? this.syncs.shift() : undefined) ?? this.turns.shift();
      if (next === undefined) return count;
      next();
    }
  }
}

/** Commands that leave an entry in every map of the state. */
export const sampleCommands: readonly Uint8Array[] = [
  commandOf('announce', announcement.encode({ address: 'a:1', url: 'http://a:2' })),
  commandOf('grant', grantRequest.encode({ id: '-5', ttl: 1 })),
  commandOf('put', putRequest.encode({ key: 'a\0\xff', value: Uint8Array.of(1) })),
  commandOf(
    'txn',
    txnRequest.encode({
      success: [{ deleteRange: { key: 'a\0\xff', prevKv: true } }, { put: { key: 'b', lease: '-5' } }],
    }),
  ),
  commandOf('compact', compactRequest.encode({ revision: 3 })),
  commandOf('put', putRequest.encode({ key: 'b', lease: '9' })),
];
