/**
 * Which hosts a client knows: those that it was made with, and those of which it heard. It numbers them itself;
 * their indices in the cluster's list are of no use to it.
 */
import type { EndPoint } from '../../../src/spec/endpoint.js';

/** Hosts by the client's own numbers, from 0. Those that have left the cluster stay, and do not answer. */
export class HostDirectory {
  readonly #addresses: EndPoint[];
  readonly #numberOf: Map<EndPoint, number>;

  /** `hosts` are numbered in their order; there is one at least. */
  constructor(hosts: readonly EndPoint[]) {
    this.#addresses = [...hosts];
    this.#numberOf = new Map(hosts.map((host, number) => [host, number]));
  }

  /** All, by number. Must not be changed. */
  get addresses(): readonly EndPoint[] {
    return this.#addresses;
  }

  /** The address of a host that has a number. */
  at(number: number): EndPoint {
    return this.#addresses[number] as EndPoint;
  }

  /** The number of the host at an end point; `undefined` for anybody else. */
  numberOf(address: EndPoint): number | undefined {
    return this.#numberOf.get(address);
  }

  /** The number of a host, which has one from now on. */
  learn(address: EndPoint): number {
    const known = this.#numberOf.get(address);
    if (known !== undefined) return known;
    this.#numberOf.set(address, this.#addresses.length);
    return this.#addresses.push(address) - 1;
  }

  /** The number of the host that is `turns` behind this one, and after the last the first. */
  after(number: number, turns: number): number {
    return (number + turns) % this.#addresses.length;
  }
}
