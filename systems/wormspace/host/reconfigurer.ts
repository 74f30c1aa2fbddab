/** Heartbeats, seals and new chains, written from README.md, "Reconfiguration". */

import { add } from '../../../src/host/index.js';
import { configurationSegmentOf, ownerKeyOf } from '../shared/addresses.js';
import { backoffPeriodsMax, promptRoundsMax } from '../shared/configuration.js';
import { ballotsPerRound, type Chain, encodeChain, type Message } from '../shared/messages.js';
import type { Context } from './context.js';
import type { RegisterLibrary } from './library.js';
import type { ChainLink } from './link.js';
import type { RegisterStore } from './store.js';

export class Reconfigurer {
  readonly #context: Context;
  readonly #link: ChainLink;
  readonly #store: RegisterStore;
  readonly #library: RegisterLibrary;

  constructor(context: Context, link: ChainLink, store: RegisterStore, library: RegisterLibrary) {
    this.#context = context;
    this.#link = link;
    this.#store = store;
    this.#library = library;
  }

  /** The time of the next heartbeat; `Infinity` on a node that sends none. */
  get dueMs(): number {
    const { usesChain, index, servers } = this.#context;
    return usesChain && index >= 0 && servers.length > 1 ? this.#link.state.heartbeatAtMs : Infinity;
  }

  /** How much later than usual the library retries: the backoff, while this server's proposal is open. */
  get retryDelayMs(): number {
    const backoffMs = this.#backoffMs;
    if (backoffMs > 0)
      for (const { caller } of this.#library.operations.open.values()) if (caller === null) return backoffMs;
    return 0;
  }

  get #backoffMs(): number {
    const { chain, sealedMs } = this.#link.state;
    if (sealedMs === null) return 0;
    const promised = this.#store.cells.get(ownerKeyOf(configurationSegmentOf(chain.epoch + 1)))?.promised ?? 0;
    const round = Math.floor(promised / ballotsPerRound);
    if (round <= promptRoundsMax) return 0;
    const { index, parameters, servers } = this.#context;
    const doubledMs = parameters.registerResendMs * 2 ** (round - promptRoundsMax);
    const cappedMs = Math.min(doubledMs, parameters.registerSuspectMs * backoffPeriodsMax);
    return Math.ceil((cappedMs * (servers.length + index + 1)) / (2 * servers.length));
  }

  boot(): void {
    const { state } = this.#link;
    state.seals = null;
    state.heardMs.fill(this.#context.nowMs);
    state.heartbeatAtMs = this.#context.nowMs;
    this.#context.io.touch('link');
  }

  heartbeat(): void {
    const { io, nowMs, otherServers, parameters } = this.#context;
    const { state } = this.#link;
    const { chain } = state;
    state.heartbeatAtMs = add(nowMs, parameters.registerHeartbeatMs);
    io.touch('link');
    io.broadcast(otherServers, { tag: 'heartbeat', chain, joins: this.#link.position < 0 && this.#membersAreLive() });
    if (state.seals !== null) io.broadcast(otherServers, { tag: 'seal', chain });
    this.#link.fetch();
  }

  observe(from: number, { chain, joins }: Message<'heartbeat'>): void {
    const { state } = this.#link;
    state.heardMs[from] = this.#context.nowMs;
    this.#context.io.touch('link');
    if (chain.epoch > state.chain.epoch) {
      this.#adopt(chain);
      this.#link.fetch();
    } else if (joins && chain.epoch === state.chain.epoch && this.#link.position === 0) state.joining = true;
  }

  /** Starts a reconfiguration if the chain needs one and a majority of the servers seems to be running. */
  reconfigure(): boolean {
    const { io, nowMs, parameters, quorum, servers } = this.#context;
    const { state } = this.#link;
    const isNeeded =
      state.sealedMs === null
        ? this.#link.position >= 0 && (state.joining || !this.#membersAreLive())
        : nowMs - state.sealedMs > parameters.registerSuspectMs + this.#backoffMs && this.retryDelayMs === 0;
    if (!isNeeded || servers.filter((_, index) => this.#isLive(index)).length < quorum) return false;
    state.sealedMs = nowMs;
    state.seals = servers.map(() => null);
    io.touch('link');
    this.#context.sendToServers({ tag: 'seal', chain: state.chain });
    return true;
  }

  /** Returns false if the seal is for an earlier epoch. */
  seal(from: number, { chain }: Message<'seal'>): boolean {
    const { state } = this.#link;
    if (chain.epoch < state.chain.epoch) return false;
    if (chain.epoch > state.chain.epoch) this.#adopt(chain);
    state.sealedMs ??= this.#context.nowMs;
    this.#context.io.touch('link');
    this.#context.sendToServer(from, { tag: 'sealed', epoch: chain.epoch, synced: state.synced });
    return true;
  }

  countSeal(from: number, { epoch, synced }: Message<'sealed'>): boolean {
    const { seals, chain } = this.#link.state;
    if (epoch !== chain.epoch || seals?.[from] !== null) return false;
    seals[from] = synced;
    this.#context.io.touch('link');
    return true;
  }

  /** Proposes the next chain once a majority has sealed this one, and returns its members. */
  propose(): readonly number[] | undefined {
    const { state } = this.#link;
    const { chain, seals } = state;
    if (seals === null || seals.filter((synced) => synced !== null).length < this.#context.quorum) return undefined;
    const base = Math.max(...seals.map((synced) => synced ?? 0));
    const outsiders = [...seals.keys()].filter((index) => !chain.members.includes(index));
    const members = [...chain.members, ...outsiders].filter((index) => this.#isLive(index) || seals[index] !== null);
    const headAt = members.findIndex((index) => seals[index] === base);
    members.unshift(...members.splice(headAt, 1));
    state.seals = null;
    this.#context.io.touch('link');
    const epoch = chain.epoch + 1;
    const owner = encodeChain({ epoch, members, base });
    this.#library.begin(null, 0, { op: 'alloc', segment: configurationSegmentOf(epoch), owner });
    return members;
  }

  #isLive(server: number): boolean {
    const { index, nowMs, parameters } = this.#context;
    return server === index || (this.#link.state.heardMs[server] as number) + parameters.registerSuspectMs >= nowMs;
  }

  #membersAreLive(): boolean {
    return this.#link.state.chain.members.every((member) => this.#isLive(member));
  }

  #adopt(chain: Chain): void {
    const { state } = this.#link;
    state.chain = chain;
    if (state.synced === chain.base && this.#link.position >= 0) state.synced = chain.epoch;
    state.cursor = 0;
    state.sealedMs = null;
    state.seals = null;
    state.joining = false;
    this.#store.trim(configurationSegmentOf(chain.epoch - 1));
  }
}
