/** How a transport treats host names, and what it reports about them. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { Resolver } from './resolver.js';

/** A change that an operator should know of. A problem is reported once while it lasts. */
export interface NameEvent {
  /** `resolved`: the name has new addresses, or works again. `unusable`: it does not resolve, or is out of reach. */
  readonly what: 'resolved' | 'unusable' | 'conflict';
  readonly host: string;
  /** One sentence without a full stop. */
  readonly message: string;
}

/** The part of a transport's options that concerns host names. */
export interface NameOptions {
  /** Endpoints that may send first, such as members and administrators. Send targets are added automatically. */
  readonly known?: readonly EndPoint[] | undefined;
  /** The current members. Two that resolve to one address and port are reported as a `conflict`. */
  readonly members?: (() => readonly EndPoint[]) | undefined;
  /** By default the system's resolver. */
  readonly resolve?: Resolver | undefined;
  readonly onEvent?: ((event: NameEvent) => void) | undefined;
}
