/** An engine's constants in the form that a counterexample file stores. */
import { type PlainConstants, plainConstants } from '../../checks/counterexamples/plain-constants.js';
import { applications } from '../applications.js';
import type { AnyApplication } from '../shared/application.js';
import type { Configuration, ServiceParameters } from '../shared/configuration.js';
import { defaultSizes } from '../shared/sizes.js';

/**
 * Converts an engine's constants to and from plain data, for shrinking and for counterexample files. `module` is a
 * user's application, which a file names by its path.
 */
export const servicePlain = <P extends ServiceParameters & Readonly<Record<string, number>>>(
  defaults: P,
  module?: { readonly place: string; readonly application: AnyApplication },
): PlainConstants<Configuration<P>> => {
  const known: Readonly<Record<string, AnyApplication>> =
    module === undefined ? applications : { [module.place]: module.application };
  return plainConstants<P, Configuration<P>>(
    defaults,
    ({ replicas: nodes, app, parameters: _, sizes: __, ...others }) => ({
      nodes,
      application: module?.place ?? app.name,
      ...others,
    }),
    ({ nodes, application = '', ...others }, parameters) => {
      const app = Object.hasOwn(known, application) ? known[application] : undefined;
      if (app === undefined) return `application must be one of ${Object.keys(known).join(', ')}`;
      return { replicas: nodes, app, parameters, ...others };
    },
    defaultSizes,
  );
};
