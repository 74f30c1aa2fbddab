/** The cluster configurations that `ironkeel dev` writes. An edited one keeps its line numbers, for error messages. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isPair, isScalar, parseDocument, stringify, visit } from 'yaml';

/** The templates use these ports too. */
const firstPortDefault = 7501;

/** What the nodes of a module run. */
export interface Subject {
  readonly system: string;
  readonly application?: string | undefined;
  readonly nodeCount: number;
}

/** A configuration on loopback. */
export const generatedConfig = (cluster: string, subject: Subject, firstPort = firstPortDefault): string => {
  const { system, application, nodeCount } = subject;
  const nodes = Array.from({ length: nodeCount }, (_, i) => ({
    id: String.fromCharCode('a'.charCodeAt(0) + i),
    address: `127.0.0.1:${firstPort + i}`,
  }));
  return stringify({ cluster, system, application, nodes });
};

export interface ConfigChanges {
  /** The directory to which the paths in the text are relative. */
  readonly directory: string;
  /** The new form of a path to code. `written` is its form in the text. */
  readonly pathFor: (absolute: string, written: string) => string;
  /** If given, the nodes get consecutive ports from here. */
  readonly firstPort: number | undefined;
}

const codePath = /^(.+\.(?:[cm]?[jt]s|tla|cfg))(#.*)?$/;

/** `text` with the changes, and without a ban on founding the cluster. Loading it reports the mistakes in it. */
export const changedConfig = (text: string, { directory, pathFor, firstPort }: ConfigChanges): string => {
  let port = firstPort;
  const replacement = (field: unknown, value: unknown): unknown => {
    if (field === 'bootstrap' && value === false) return true;
    if (typeof value !== 'string') return value;
    if (field === 'address' && port !== undefined) return value.replace(/\d+$/, String(port++));
    const [, path, exported = ''] = codePath.exec(value) ?? [];
    const isCode = path !== undefined && existsSync(resolve(directory, path));
    return isCode ? pathFor(resolve(directory, path), path) + exported : value;
  };
  let changed = '';
  let end = 0;
  visit(parseDocument(text), {
    Scalar: (role, { value, range }, ancestors) => {
      const pair = ancestors.at(-1);
      const next = replacement(role === 'value' && isPair(pair) && isScalar(pair.key) && pair.key.value, value);
      if (Object.is(next, value) || !range) return;
      changed += text.slice(end, range[0]) + JSON.stringify(next);
      end = range[1];
    },
  });
  return changed + text.slice(end);
};
