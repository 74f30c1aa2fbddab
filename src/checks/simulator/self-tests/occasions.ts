/**
 * Observes the unmodified system to decide which injected bugs a seed can trigger. For example, dropped sends go
 * unnoticed if no host sends. It observes the hosts, not the checks under test.
 */

import { delegating } from '../../../host/step/delegating.js';
import type { StepIo, WrappingIo } from '../../../host/step/step-io.js';
import { ProtocolRunner } from '../../../refinement/run/protocol-runner.js';
import type { SystemTypes } from '../../../refinement/system-types.js';
import { equalValues } from '../../../refinement/values/index.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { SimulatedSystem } from '../simulated-system.js';
import { steppingOver } from './step-io.js';

/** The activity observed in one run. */
export class Occasions {
  /** Whether a host sent something. */
  sends = false;
  /** Whether a protocol step changed a host's state, and whether one did so in a host step that took no packet. */
  changes = false;
  changesUnasked = false;
  /** Protocol steps. */
  transitions = 0;
  /** Whether the system states a spec. */
  specified = true;
  /** Whether some node runs host code, and not the protocol itself. */
  hasHostCode = false;
  readonly #asked = new Set<EndPoint>();

  /** Returns an instrumented `system`, for a single run. */
  watch<T extends SystemTypes>(system: SimulatedSystem<T>): typeof system {
    const { definition, reached } = system;
    return {
      ...system,
      definition: {
        ...definition,
        createHost: (constants, me) => {
          const host = definition.createHost(constants, me);
          this.hasHostCode ||= !((host as object) instanceof ProtocolRunner);
          return steppingOver(host, (io) => this.#watchIo(io));
        },
      },
      model: (constants) => {
        const model = system.model(constants);
        this.specified = model.refinement.service.unspecified !== true;
        return model;
      },
      reached: (transition) => {
        this.transitions++;
        const asked = this.#asked.has(transition.host);
        if (!(this.changes && (asked || this.changesUnasked)) && !equalValues(transition.before, transition.after)) {
          this.changes = true;
          this.changesUnasked ||= !asked;
        }
        return reached(transition);
      },
    };
  }

  #watchIo<M, W>(io: StepIo<M, W>): WrappingIo<M, W> {
    this.#asked.delete(io.me);
    return {
      ...delegating(io),
      receiveAll: (countMax) => {
        const packets = io.receiveAll(countMax);
        if (packets.length > 0) this.#asked.add(io.me);
        return packets;
      },
      receive: () => {
        const packet = io.receive();
        if (packet !== undefined) this.#asked.add(io.me);
        return packet;
      },
      send: (...sent) => {
        this.sends = true;
        io.send(...sent);
      },
      broadcast: (targets, message) => {
        this.sends ||= targets.length > 0;
        io.broadcast(targets, message);
      },
    };
  }
}
