/** The host side of the failure detector and the leader oracle. */
import type { Access, HostResource, ResourceIo } from '../../shared/resource.js';
import type { Data } from '../../values/index.js';
import {
  type DetectorSettings,
  type DetectorState,
  heartbeat,
  isOracle,
  subjectOf,
  suspected,
  unwatched,
} from './settings.js';

export class DetectorHost implements HostResource<DetectorState> {
  readonly #settings: DetectorSettings;
  readonly #io: ResourceIo;
  #heartbeatAtMs = 0;
  #deadlines: number[];
  #wronglySuspected = 0;
  #isSilent = false;
  /** The value of `#isSilent` before the current attempt. */
  #wasSilent = false;

  constructor(settings: DetectorSettings, io: ResourceIo) {
    this.#settings = settings;
    this.#io = io;
    this.#deadlines = new Array<number>(settings.nodeCount).fill(unwatched);
  }

  boot(): void {
    const { watched, timeoutMs } = this.#settings;
    this.#heartbeatAtMs = this.#io.nowMs;
    for (const node of watched) this.#deadlines[node - 1] = this.#io.nowMs + timeoutMs;
  }

  read(access: Access): Data | undefined {
    if (!isOracle(access.use)) return this.#suspects(subjectOf(access));
    return this.#settings.candidates.find((candidate) => !this.#suspects(candidate));
  }

  write(access: Access, value: Data): boolean {
    const { node, nodeOf } = this.#settings;
    if (isOracle(access.use)) this.#isSilent ||= nodeOf(value) === node;
    else if (nodeOf(subjectOf(access)) === node) this.#isSilent = value === true;
    return true;
  }

  commit(): boolean {
    const hasChanged = this.#isSilent !== this.#wasSilent;
    this.#wasSilent = this.#isSilent;
    return hasChanged;
  }

  abort(): void {
    this.#isSilent = this.#wasSilent;
  }

  receive(node: number, payload: Data): boolean {
    if (payload !== heartbeat || !this.#settings.watched.includes(node)) return false;
    if (this.#deadlines[node - 1] === suspected) this.#wronglySuspected = node;
    this.#deadlines[node - 1] = this.#io.nowMs + this.#settings.timeoutMs;
    return true;
  }

  dueAtMs(): number {
    let earliest = this.#heartbeatAtMs;
    for (const deadline of this.#deadlines) if (deadline >= 0 && deadline < earliest) earliest = deadline;
    return earliest;
  }

  tick(): void {
    const { nowMs } = this.#io;
    for (const [i, deadline] of this.#deadlines.entries())
      if (deadline >= 0 && deadline <= nowMs) this.#deadlines[i] = suspected;
    if (nowMs < this.#heartbeatAtMs) return;
    this.#heartbeatAtMs = nowMs + this.#settings.heartbeatMs;
    if (!this.#isSilent) for (const node of this.#settings.watchers) this.#io.send(node, heartbeat);
  }

  state(): DetectorState {
    return {
      heartbeatAtMs: this.#heartbeatAtMs,
      deadlines: [...this.#deadlines],
      isSilent: this.#isSilent,
      wronglySuspected: this.#wronglySuspected,
    };
  }

  restore(state: DetectorState): void {
    this.#heartbeatAtMs = state.heartbeatAtMs;
    this.#deadlines = [...state.deadlines];
    this.#isSilent = state.isSilent;
    this.#wasSilent = state.isSilent;
    this.#wronglySuspected = state.wronglySuspected;
  }

  #suspects(process: Data): boolean {
    const node = this.#settings.nodeOf(process);
    if (node === undefined) return true;
    return node === this.#settings.node ? this.#isSilent : this.#deadlines[node - 1] === suspected;
  }
}
