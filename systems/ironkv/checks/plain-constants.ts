/** Converts IronKV's constants to and from their form in a counterexample file. */
import { plainConstants } from '../../../src/checks/counterexamples/plain-constants.js';
import { type Configuration, defaultParameters, type Parameters } from '../shared/configuration.js';
import { defaultSizes } from '../shared/sizes.js';

/** The conversion, which shrinking uses too. */
export const plainIronkv = plainConstants<Parameters, Configuration>(
  defaultParameters,
  ({ hosts, joined, administrators }) => ({ nodes: hosts, administrators, ...(joined && { joined }) }),
  ({ nodes, joined, administrators = [] }, parameters) => ({
    hosts: nodes,
    administrators,
    parameters,
    ...(joined && { joined }),
  }),
  defaultSizes,
);
