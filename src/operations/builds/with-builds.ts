/** Connects a system's service to what its data says about its code. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { systemDisk } from '../../host/disk.js';
import { hasIdentity, readIdentity } from '../../node/storage/identity.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { isModulePath } from '../../services/modules/modules.js';
import type { ApplicationName } from '../../services/stand-in.js';
import { E } from '../../spec/prelude.js';
import { deployedIn } from './deployed-file.js';
import { type BuildSource, Deployment, deployedFileName } from './deployment.js';
import { codeFileName, readCodeFile } from './guard/code-file.js';
import type { OldBuilds, ServiceCode } from './service-code.js';

/** Recovery reports an identity or a record that cannot be read. */
const readFrom = <A>(directory: string | undefined, read: (from: string) => E.Either<string, A>): A | undefined => {
  const result = directory === undefined ? undefined : E.tryCatch(() => read(directory), String);
  return result && E.isRight(result) && E.isRight(result.right) ? result.right.right : undefined;
};

/** The name and the first version of the application that wrote the data, if the data says. */
const applicationIn = ({ directory, terms }: BuildSource): ApplicationName | undefined => {
  const settings = terms ?? readFrom(directory, (from) => readIdentity(systemDisk, from))?.terms;
  const [, name, version] = /^(.*) (\d+)$/.exec(settings?.find((one) => one.name === 'application')?.value ?? '') ?? [];
  return name === undefined ? undefined : { name, version: Number(version) };
};

/** Whether the data may hold requests that ran on other code than the configured one. */
const mayBeOld = ({ directory, isNode }: BuildSource, { configured }: ServiceCode): boolean => {
  if (configured.isOverBytes === true) return false;
  if (directory === undefined) return isNode !== true && configured.origin?.former !== undefined;
  if (existsSync(join(directory, codeFileName))) return true;
  return hasIdentity(systemDisk, directory) && !existsSync(join(directory, deployedFileName));
};

/** Effects need no code, so a tool goes on without a missing module. It fails only if it has to execute a request. */
const standInIfMissing = async (source: BuildSource, place = ''): Promise<void> => {
  const { directory, isNode } = source;
  if (isNode === true || !isModulePath(place) || existsSync(place.replace(/#.*/, ''))) return;
  // A journal does not name its application. The file beside it says that it is a service.
  const deployed = directory === undefined ? undefined : deployedIn(directory);
  const named = applicationIn(source) ?? (deployed && { name: 'service', version: 1 });
  if (named !== undefined)
    (await import('../../services/stand-in.js')).setStandIn(place, named, deployed?.needsTicks === true);
};

/** `definition`, whose constants can execute the data of `source` if their application is a service. */
export const withBuilds = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  source: BuildSource,
): SystemDefinition<T> => {
  const machineOf = definition.userCode?.machineOf;
  if (machineOf === undefined) return definition;
  const deployment = new Deployment();
  let old: Promise<OldBuilds | undefined> | undefined;
  const read = async (code: ServiceCode): Promise<OldBuilds | undefined> => {
    const record = readFrom(source.directory, readCodeFile);
    deployment.firstVersion = applicationIn(source)?.version ?? record?.firstVersion;
    deployment.isLenient = source.isStrict !== true;
    if (!mayBeOld(source, code)) return undefined;
    return (await import('./old-logs/stored-builds.js')).StoredBuilds.load(code.configured, source, record);
  };
  return {
    ...definition,
    constantsFor: async (cluster, side) => {
      await standInIfMissing(source, cluster.application);
      const constants = await definition.constantsFor(cluster, side);
      const machine = E.isRight(constants) ? machineOf(constants.right) : undefined;
      const code = machine && (await import('./service-code.js')).serviceCodeOf(machine);
      if (code === undefined) return constants;
      if (definition.userCode?.hasNoFormerBuilds === true) delete code.configured.origin?.former;
      old ??= read(code);
      code.old = await old;
      code.deployment = deployment;
      return constants;
    },
  };
};
