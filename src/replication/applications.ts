/** Loads the application that a cluster replicates: a built-in one, or a user's module. */

import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ConfiguredBuild } from '../operations/builds/service-code.js';
import { joinPiece, pieceOf } from '../protocol/values/pieces.js';
import { isService } from '../services/api.js';
import { importApart } from '../services/modules/modules.js';
import { E } from '../spec/prelude.js';
import { withResultHistory } from './confirmed-application.js';
import { compatiblePiece, serviceApplication } from './service/application.js';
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

const applicationIn = (exported: unknown, build?: ConfiguredBuild): E.Either<string, AnyApplication> => {
  const service = isService(exported) ? serviceApplication(exported, build) : undefined;
  const { name, initial, apply, piece, join } = (service ?? exported ?? {}) as Partial<Application<unknown>>;
  if (typeof name !== 'string' || name === '' || typeof apply !== 'function' || initial === undefined)
    return E.left('is not an application: expected an object with name, initial and apply');
  if ((piece === undefined) !== (join === undefined))
    return E.left('defines only one of piece and join: define both or neither');
  if (Object.hasOwn(applications, name))
    return E.left(`has the name of the built-in application ${name}: choose another name`);
  return E.tryCatch(
    () => service ?? withResultHistory(heldToContract({ ...inPieces, ...(exported as Application<unknown>) })),
    (error) =>
      `has an invalid initial state: ${error instanceof Error ? error.message.replace(/\.$/, '') : String(error)}`,
  );
};

/**
 * Loads an application by name or by `PATH[#EXPORT]`. Except for etcd, each `copy` gets separate instances of the
 * module and its imports, other than Ironkeel's and Node's. Returns `Left` with the reason on failure.
 */
export const applicationApart = async (place: string, copy: string): Promise<E.Either<string, AnyApplication>> => {
  if (place === etcdApplication) return E.right((await import('../etcd/store/application.js')).etcd);
  const isOwn = Object.hasOwn(applications, place);
  const file = isOwn ? `./shared/applications/${place}${extname(import.meta.url)}` : place;
  const [path = '', exported = isOwn ? place : 'default'] = file.split('#');
  const loaded = await importApart(isOwn ? fileURLToPath(new URL(path, import.meta.url)) : path, copy);
  if (E.isLeft(loaded)) return loaded;
  if (isOwn) return E.right(loaded.right[exported] as AnyApplication);
  const value = loaded.right[exported];
  const [application, build] = isService(value)
    ? await (await import('../operations/builds/configured-build.js')).configuredBuild(value, path, exported, copy)
    : [value];
  return E.mapLeft((why) => `${path}: its export "${exported}" ${why}`)(applicationIn(application, build));
};
