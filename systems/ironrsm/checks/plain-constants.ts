/** IronRSM's constants as a counterexample's file holds them. */
import { plainConstants } from '../../../src/checks/counterexamples/plain-constants.js';
import { applications } from '../../../src/replication/applications.js';
import type { AnyApplication } from '../../../src/replication/shared/application.js';
import { type Configuration, defaultParameters, type Parameters } from '../shared/configuration.js';
import { defaultSizes } from '../shared/sizes.js';

const plainOf = (nameOf: (app: AnyApplication) => string, known: Readonly<Record<string, AnyApplication>>) =>
  plainConstants<Parameters, Configuration>(
    defaultParameters,
    ({ replicas: nodes, app, parameters: _, sizes: __, ...others }) => ({ nodes, application: nameOf(app), ...others }),
    ({ nodes, application = '', ...others }, parameters) => {
      const app = Object.hasOwn(known, application) ? known[application] : undefined;
      if (app === undefined) return `application must be one of ${Object.keys(known).join(', ')}`;
      return { replicas: nodes, app, parameters, ...others };
    },
    defaultSizes,
  );

/** For shrinking and for files. */
export const plainIronrsm = plainOf((app) => app.name, applications);

/** The same with an application from the module at the path `place`, which stands in the file. */
export const plainWith = (place: string, application: AnyApplication) => plainOf(() => place, { [place]: application });
