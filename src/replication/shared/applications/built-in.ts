/** The applications that ship with Ironkeel. */
import type { AnyApplication } from '../application.js';
import { counter } from './counter.js';
import { kv } from './kv.js';

/** The built-in applications, by name. Tests check their contract, so it is not checked on each request. */
export const applications: Readonly<Record<string, AnyApplication>> = { kv, counter };

/** Whether the application ships with Ironkeel. No user's module may have a name that is in `applications`. */
export const isBuiltIn = (app: AnyApplication): boolean =>
  app.isBuiltIn === true || Object.hasOwn(applications, app.name);
