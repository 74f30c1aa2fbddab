/** The build that a cluster configuration names. Node's own loader runs it. */

import { type AnyService, isService } from '../../services/api.js';
import { definitionOf } from '../../services/definition.js';
import { requiringFrom, withStaleResolutions } from '../../services/modules/late-require.js';
import { commonJsOf, importApart, surroundingsOf } from '../../services/modules/modules.js';
import { E } from '../../spec/prelude.js';
import { buildId, hasSloppyCode } from './build.js';
import { type Captured, captureApart } from './capture.js';
import { noteCodeIn } from './catches.js';
import type { ConfiguredBuild, LoadedBuild } from './service-code.js';
import { wrapService } from './wrap-service.js';

const knownIds = new WeakMap<Captured, Map<string, readonly [id: number, former: number]>>();

/** A node loads several copies, and hashing a large build takes long. */
const idsOf = (captured: Captured, exported: string): readonly [id: number, former: number] => {
  const { modules, further } = captured;
  const known = knownIds.get(captured) ?? new Map<string, readonly [number, number]>();
  const ids =
    known.get(exported) ?? ([buildId({ modules, exported, further }), buildId({ modules, exported })] as const);
  knownIds.set(captured, known.set(exported, ids));
  return ids;
};

/** `service` is an export of the copy `copy` of `file`. Returns the form in which it must run, and its build. */
export const configuredBuild = async (
  service: AnyService,
  file: string,
  exported: string,
  copy: string,
): Promise<readonly [AnyService, ConfiguredBuild]> => {
  const captured = await captureApart(file, copy);
  const { modules, further, kept, index } = captured;
  noteCodeIn(modules);
  const source = { modules, exported, further, kept };
  const surroundings = surroundingsOf(file);
  const [id, formerId] = idsOf(captured, exported);
  const { own, calls } = commonJsOf(file, copy);
  const load = async (hasEarlierLog = false): Promise<E.Either<string, LoadedBuild>> => {
    // The host's copy was the first. If a later one cannot load like this, no earlier release has run this code.
    const earlier =
      hasEarlierLog && copy !== 'host'
        ? await withStaleResolutions(calls, () => importApart(file, `${copy}-earlier`))
        : undefined;
    const loaded = earlier !== undefined && E.isRight(earlier) ? earlier : await importApart(file, `${copy}-former`);
    if (E.isLeft(loaded)) return loaded;
    const api = loaded.right[exported];
    return isService(api)
      ? E.right({ id: formerId, latest: definitionOf(api), isSloppy: hasSloppyCode({ modules, exported }) })
      : E.left(`${file} has changed while the node started`);
  };
  const former = further === undefined ? undefined : { id: formerId, load };
  const around = requiringFrom(own, index, surroundings.sharedFiles);
  const api = former === undefined ? service : wrapService(service, around);
  const origin = { source, surroundings, former };
  return [api, { id, latest: definitionOf(api), isSloppy: hasSloppyCode(source), origin }];
};

/** The build of an application over bytes, which is an export of the copy `copy` of `file`. */
export const bytesBuild = async (
  file: string,
  exported: string,
  copy: string,
): Promise<Omit<LoadedBuild, 'latest'>> => {
  const captured = await captureApart(file, copy);
  const { modules } = captured;
  noteCodeIn(modules);
  return { id: idsOf(captured, exported)[0], isSloppy: hasSloppyCode({ modules, exported }) };
};
