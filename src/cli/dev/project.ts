/** Finds what `ironkeel dev FILE` runs. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, extname, join, resolve } from 'node:path';
import { configText } from '../../cluster/registry/cluster-config.js';
import { isSpecPath } from '../../operations/config/cluster-file.js';
import { UsageError } from '../../platform/outcome.js';
import { parseYaml } from '../../platform/text/yaml.js';
import { E } from '../../spec/prelude.js';

export interface Project {
  /** The absolute path of a cluster configuration, or of a module that has none. */
  readonly entry: string;
  /** For a module: the `#NAME` that selects its export, or else empty. */
  readonly exported: string | undefined;
  /** The name of its directory in `.ironkeel/dev`. */
  readonly name: string;
}

const configName = 'cluster.yaml';
const advice = 'Pass a cluster configuration, a module with a service or a system, or a PlusCal spec';

/** Loading the configuration reports its mistakes. */
const fieldsIn = (config: string): Readonly<Record<string, unknown>> => {
  const text = configText(config);
  const parsed = E.tryCatch(() => parseYaml(text).value, String);
  return E.isRight(parsed) ? Object(parsed.right) : {};
};

const nameFrom = (text: string): string => text.replace(/^\W|[^\w.-]/g, 'x').slice(0, 64);

const configured = (entry: string): Project => ({
  entry,
  exported: undefined,
  name: nameFrom(String(fieldsIn(entry).cluster ?? '') || 'cluster'),
});

/** The configuration beside `code` or in the working directory that names it. The project's clients use that one. */
const configNaming = (code: string): string | undefined =>
  [join(dirname(code), configName), resolve(configName)].filter(existsSync).find((config) => {
    const { system, application } = fieldsIn(config);
    return [system, application].some((name) => typeof name === 'string' && resolve(dirname(config), name) === code);
  });

/** Throws a `UsageError`. */
export const projectIn = (given: string | undefined): Project => {
  const [, file = '', exported = ''] = /^(.*?)((?<=\.m?[jt]s)#\w+)?$/s.exec(given ?? configName) ?? [];
  if (!existsSync(file))
    throw new UsageError(
      given === undefined
        ? `There is no ${configName} in this directory. ${advice}, or create a project with ironkeel new.`
        : `${file} does not exist. ${advice}.`,
    );
  if (statSync(file).isDirectory()) return projectIn(join(file, configName));
  if (!statSync(file).isFile()) throw new UsageError(`${file} is not a regular file. ${advice}.`);
  const entry = realpathSync(file);
  if (!/\.m?[jt]s$/.test(entry) && !isSpecPath(entry)) return configured(entry);
  const config = configNaming(entry + exported);
  if (config !== undefined) return configured(realpathSync(config));
  if (isSpecPath(entry))
    throw new UsageError(
      `There is no ${configName} beside ${file} that names it. Pass the cluster configuration that has its deployment section instead (docs/pluscal.md).`,
    );
  return { entry, exported, name: nameFrom(basename(entry, extname(entry))) };
};
