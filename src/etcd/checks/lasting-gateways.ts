/** The gateways of saved runs of the simulator's first version. They see only durable steps, and outlive restarts. */
import type { LocalService } from '../../client/local-service.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { Gateway } from '../gateway/gateway.js';
import type { Turns } from '../gateway/scheduler.js';
import { type EtcdState, initialState } from '../store/state.js';

/** One gateway for each host. */
export class LastingGateways {
  readonly #gateways = new Map<EndPoint, Gateway>();
  readonly #states = new Map<EndPoint, EtcdState>();
  readonly #onStep = new Map<EndPoint, () => void>();

  constructor(hosts: readonly EndPoint[], request: LocalService['request'], turns: Turns) {
    for (const host of hosts) {
      const gateway = new Gateway(
        { request, state: () => this.#states.get(host) ?? initialState },
        { onStep: (listener) => this.#onStep.set(host, listener), afterSync: (callback) => callback() },
        turns,
      );
      gateway.replica.hasCaughtUp = true;
      this.#gateways.set(host, gateway);
    }
  }

  at(host: EndPoint): Gateway {
    return this.#gateways.get(host) as Gateway;
  }

  /** `host` has made `state` durable. */
  committed(state: EtcdState, host: EndPoint): void {
    this.#states.set(host, state);
    this.#onStep.get(host)?.();
  }

  tick(): void {
    for (const { replica } of this.#gateways.values()) replica.tick();
  }
}
