/**
 * The hosts that a client was configured with or has discovered. The client numbers them itself, independently of their
 * roster indices.
 */
import type { EndPoint } from '../../../src/spec/endpoint.js';

/** Hosts by client-local number, from 0. Hosts that leave the cluster are not removed. */
export class HostDirectory {
  readonly #addresses: EndPoint[];
  readonly #numberOf: Map<EndPoint, number>;

  /** Numbers `hosts` in order. There must be at least one. */
  constructor(hosts: readonly EndPoint[]) {
    this.#addresses = [...hosts];
    this.#numberOf = new Map(hosts.map((host, number) => [host, number]));
  }

  /** All addresses, by number. Do not modify the array. */
  get addresses(): readonly EndPoint[] {
    return this.#addresses;
  }

  /** The address of a known host. */
  at(number: number): EndPoint {
    return this.#addresses[number] as EndPoint;
  }

  /** The number of the host at an address, or `undefined` if it is unknown. */
  numberOf(address: EndPoint): number | undefined {
    return this.#numberOf.get(address);
  }

  /** Returns a host's number, assigning one if the host is new. */
  learn(address: EndPoint): number {
    const known = this.#numberOf.get(address);
    if (known !== undefined) return known;
    this.#numberOf.set(address, this.#addresses.length);
    return this.#addresses.push(address) - 1;
  }

  /** The number of the host `turns` positions later, wrapping around. */
  after(number: number, turns: number): number {
    return (number + turns) % this.#addresses.length;
  }
}
