/** Runs IronRSM's real host code in the model checker, over every packet order. The judge checks each step. */
import {
  type HostedState,
  type HostedStep,
  hostModel,
  type Reading,
} from '../../../../src/checks/explorer/host-model.js';
import { always, type SuccessorModel, sometimes } from '../../../../src/checks/explorer/index.js';
import { counter } from '../../../../src/replication/shared/applications/counter.js';
import { equalBytes } from '../../../../src/spec/bytes.js';
import { endPoint } from '../../../../src/spec/endpoint.js';
import type { Replica } from '../../protocol/protocol.js';
import { ironrsmDefinition } from '../../refinement/host.js';
import type { RsmTypes } from '../../refinement/types.js';
import { defaultParameters } from '../../shared/configuration.js';

/** Whether the other replicas' logs agree with the first replica's, at the positions that both hold. */
const logsAgree = (replicas: readonly Replica[]): boolean => {
  const [first, ...others] = replicas;
  if (first === undefined) return true;
  return others.every((other) =>
    [...first.executor.log].every(([opn, batch]) => {
      const theirs = other.executor.log.get(opn);
      return theirs === undefined || equalBytes(theirs, batch);
    }),
  );
};

/**
 * `size` replicas, a client that opens a session at the first of them, and at most `stepsMax` steps of each replica.
 * The clock stands still: after the first heartbeats no timer is due.
 */
export const ironrsmHosts = (
  size: number,
  stepsMax: number,
): SuccessorModel<HostedState<RsmTypes>, HostedStep<RsmTypes>> => {
  const replicas = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  return hostModel({
    name: `host code of ironrsm with ${size} replicas, ${stepsMax} steps each`,
    definition: ironrsmDefinition,
    constants: { replicas, app: counter, parameters: { ...defaultParameters, sessionWindow: 4 } },
    hosts: replicas,
    receiveMax: 1,
    stepsMax,
    clientPackets: replicas.slice(0, 1).map((target) => ({
      source: endPoint('10.0.1.1:9000'),
      target,
      message: { tag: 'open', token: 1, ordered: false, opener: '' },
    })),
    properties: [
      always<Reading<RsmTypes>>('replicas execute the same batch as an operation', ({ hosts }) =>
        logsAgree([...hosts.values()]),
      ),
      sometimes<Reading<RsmTypes>>('a client is answered', ({ sent }) =>
        sent.some(({ message }) => message.tag === 'opened'),
      ),
    ],
  });
};
