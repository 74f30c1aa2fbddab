/** Loads the application that a cluster replicates: a built-in one, or a user's module. */

import { existsSync } from 'node:fs';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { unstoredBuild } from '../operations/builds/deployment.js';
import type { ConfiguredBuild, LoadedBuild } from '../operations/builds/service-code.js';
import { joinPiece, pieceOf } from '../protocol/values/pieces.js';
import { type AnyService, isService } from '../services/api.js';
import { definitionOf } from '../services/definition.js';
import { importApart } from '../services/modules/modules.js';
import { standInAt } from '../services/stand-in.js';
import { E } from '../spec/prelude.js';
import { withResultHistory } from './confirmed-application.js';
import { serviceApplication } from './effects/application.js';
import { bytesApplication } from './effects/bytes-application.js';
import { SharedContents } from './effects/shared-contents.js';
import { compatiblePiece } from './service/application.js';
import type { AnyApplication, Application } from './shared/application.js';
import { applications } from './shared/applications/built-in.js';
import { heldToContract } from './shared/contract.js';
import { streamingVersion } from './shared/streaming.js';

export { applications, isBuiltIn } from './shared/applications/built-in.js';

/** The name of the built-in application that is not in `applications`, because it loads on use. */
export const etcdApplication = 'etcd';

/** For an application that defines no `piece` and `join`. */
const inPieces: Pick<AnyApplication, 'piece' | 'join'> = {
  piece: (state, after, bytesMax, protocolVersion = 1) =>
    (protocolVersion >= streamingVersion ? pieceOf : compatiblePiece)(state, after, bytesMax),
  join: joinPiece,
};

/** `Left`: what is wrong with `exported`, as a predicate. */
const checkedApplication = (exported: unknown): E.Either<string, Application<unknown>> => {
  const { name, initial, apply, piece, join } = (exported ?? {}) as Partial<Application<unknown>>;
  if (typeof name !== 'string' || name === '' || typeof apply !== 'function' || initial === undefined)
    return E.left('is not an application: expected an object with name, initial and apply');
  if ((piece === undefined) !== (join === undefined))
    return E.left('defines only one of piece and join: define both or neither');
  if (Object.hasOwn(applications, name))
    return E.left(`has the name of the built-in application ${name}: choose another name`);
  return E.right(exported as Application<unknown>);
};

const serviceIn = (api: AnyService, build: ConfiguredBuild): E.Either<string, AnyApplication> =>
  checkedApplication(serviceApplication(api, build));

/** The host, the judge and the evaluator of a process apply each patch once, although each may have its own module. */
const sharedByPlace = new Map<string, SharedContents>();

/** The host's initial states, by place. The judge's module could compute another one, for example from a clock. */
const hostedInitials = new Map<string, unknown>();

const overBytes = (
  exported: unknown,
  place: string,
  copy: string,
  build: Omit<LoadedBuild, 'latest'>,
): E.Either<string, AnyApplication> => {
  const checked = checkedApplication(exported);
  if (E.isLeft(checked)) return checked;
  if (copy === 'host') hostedInitials.set(place, checked.right.initial);
  const initial = copy === 'judge' ? hostedInitials.get(place) : undefined;
  const own = initial === undefined ? checked.right : { ...checked.right, initial };
  const shared = sharedByPlace.getOrInsertComputed(place, () => new SharedContents());
  return E.tryCatch(
    () => bytesApplication(own, withResultHistory(heldToContract({ ...inPieces, ...own })), build, shared),
    (error) =>
      `has an invalid initial state: ${error instanceof Error ? error.message.replace(/\.$/, '') : String(error)}`,
  );
};

/** The services that the host's side has loaded, by place. Only the leader runs one, so all sides use one instance. */
const hostedServices = new Map<string, readonly [AnyService, ConfiguredBuild]>();

/**
 * Loads an application by name or by `PATH[#EXPORT]`. Except for etcd and a service, each `copy` gets separate
 * instances of the module and its imports, other than Ironkeel's and Node's. Returns `Left` with the reason on failure.
 */
export const applicationApart = async (place: string, copy: string): Promise<E.Either<string, AnyApplication>> => {
  if (place === etcdApplication) return E.right((await import('../etcd/store/application.js')).etcd);
  const hosted = copy === 'judge' || copy === 'service' ? hostedServices.get(place) : undefined;
  if (hosted !== undefined) return serviceIn(...hosted);
  const standIn = standInAt(place);
  if (standIn !== undefined && !existsSync(place.replace(/#.*/, '')))
    return serviceIn(standIn.api, {
      id: unstoredBuild,
      latest: definitionOf(standIn.api),
      needsTicks: standIn.needsTicks,
      isSloppy: false,
      missing: place,
    });
  const isOwn = Object.hasOwn(applications, place);
  const file = isOwn ? `./shared/applications/${place}${extname(import.meta.url)}` : place;
  const [path = '', exported = isOwn ? place : 'default'] = file.split('#');
  const loaded = await importApart(isOwn ? fileURLToPath(new URL(path, import.meta.url)) : path, copy);
  if (E.isLeft(loaded)) return loaded;
  if (isOwn) return E.right(loaded.right[exported] as AnyApplication);
  const value = loaded.right[exported];
  const { bytesBuild, configuredBuild } = await import('../operations/builds/configured-build.js');
  const named = E.mapLeft((why) => `${path}: its export "${exported}" ${why}`);
  if (!isService(value)) return named(overBytes(value, place, copy, await bytesBuild(path, exported, copy)));
  const service = await configuredBuild(value, path, exported, copy);
  if (copy === 'host') hostedServices.set(place, service);
  return named(serviceIn(...service));
};
