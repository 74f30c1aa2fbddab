/** Resources that stand for something outside the cluster, such as files or a sensor (docs/pluscal.md). */
import type { Access, ResourceKind, ResourceSetup } from '../../shared/resource.js';
import { type Data, DataError } from '../../values/index.js';

/** A connection to the outside. Its methods must not wait. */
export interface ExternalConnection {
  /** `undefined` blocks the label. The judge refuses a value that the mapping macro cannot yield. */
  read?(access: Access): Data | undefined;
  /** Notes a write, without any effect yet. False blocks the label. */
  write?(access: Access, value: Data): boolean;
  /** The label has completed: make its reads and writes final. */
  commit?(): void;
  /** The label has blocked: undo its reads, and discard its writes. */
  abort?(): void;
}

/** The argument of `externalResource`. */
export interface ExternalResourceParts {
  /** The options that the deployment section may give it. */
  readonly options?: readonly string[];
  /** If set, the node retries blocked reads this often. Otherwise it retries only when it has other work. */
  readonly pollMs?: number;
  /**
   * Reads the options, and returns the function that opens the connection. `config check` calls only the outer
   * function, which must not open anything.
   */
  create(setup: ResourceSetup): () => ExternalConnection;
}

const unsupported = ({ use }: Access, what: string): never => {
  throw new DataError(`the resource ${use.resource} behind ${use.parameter} cannot be ${what}; remove this statement`);
};

/**
 * A resource with only a host side. The host records each value that it reads, so the judge, `audit` and `replay` check
 * it against the mapping macro without the outside. Its only state on the node is the time of the next poll.
 */
export const externalResource = ({ options = [], pollMs, create }: ExternalResourceParts): ResourceKind<number> => ({
  names: ['external'],
  options,
  isObserved: true,
  needsHost: true,
  create: (setup) => {
    const open = create(setup);
    const isUsedHere = setup.uses.some((use) => setup.processesOf(use).some(({ node }) => node === setup.node));
    const periodMs = isUsedHere ? pollMs : undefined;
    const dueAfter = (pollAtMs: number): number => (periodMs === undefined ? Number.POSITIVE_INFINITY : pollAtMs);
    return {
      host: (io) => {
        const connection = isUsedHere ? open() : {};
        let pollAtMs = 0;
        let hasWritten = false;
        return {
          read: (access) => (connection.read ? connection.read(access) : unsupported(access, 'read')),
          write: (access, value) => {
            hasWritten = true;
            return connection.write ? connection.write(access, value) : unsupported(access, 'assigned');
          },
          commit: () => {
            const hasEffect = hasWritten;
            hasWritten = false;
            connection.commit?.();
            return hasEffect;
          },
          abort: () => {
            hasWritten = false;
            connection.abort?.();
          },
          dueAtMs: () => dueAfter(pollAtMs),
          tick: () => {
            pollAtMs = io.nowMs + (periodMs ?? 0);
          },
          state: () => pollAtMs,
          restore: (state) => {
            pollAtMs = state;
          },
        };
      },
      model: {
        init: 0,
        read: (state, _access, _io, value) => (value === undefined ? undefined : { state, value }),
        write: (state) => state,
        dueAtMs: dueAfter,
        tick: (_state, { nowMs }) => nowMs + (periodMs ?? 0),
      },
    };
  },
});
