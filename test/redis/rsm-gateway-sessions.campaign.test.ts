/** As many idle connections as a busy gateway has, with the replies that a replica keeps unless told. */
import { afterEach, it } from 'vitest';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import { stopGateways } from './rsm-gateways.js';
import { incrementAfterReads } from './rsm-idle-connections.js';

afterEach(stopGateways);

it('answers each of 800 connections that read much and were then idle', () =>
  incrementAfterReads(800, defaultParameters.replyBytesMax));
