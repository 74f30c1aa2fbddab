/** Lets a tool read a log of effects without the module of its service. */
import { S } from '../network/codec/fields.js';
import type { AnyService } from './api.js';
import { service } from './service.js';

/** The name and the first version of an application. */
export interface ApplicationName {
  readonly name: string;
  readonly version: number;
}

interface StandIn {
  readonly api: AnyService;
  /** A journal's steps depend on whether the missing application had ticks. */
  readonly needsTicks: boolean;
}

const standIns = new Map<string, StandIn>();

/** From now on, a service without code is the application at `place`, whose file is missing. */
export const setStandIn = (place: string, { name, version }: ApplicationName, needsTicks: boolean): void => {
  const requests = { none: { returns: S.nat, read: (): number => 0 } };
  standIns.getOrInsertComputed(place, () => ({
    api: service({ name, version, init: null, requests }) as AnyService,
    needsTicks,
  }));
};

export const standInAt = (place: string): StandIn | undefined => standIns.get(place);
