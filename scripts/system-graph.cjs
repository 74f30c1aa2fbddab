/** What the import rules read from the tree: the package's entry points, and which systems build on which. */
const { existsSync, readdirSync, readFileSync } = require('node:fs');
const { join } = require('node:path');

const readJson = (path) => {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    throw new Error(`${path} cannot be read as JSON: ${error.message}`);
  }
};

/** The source files that package.json exports, without patterns such as `./systems/*`. */
const entryPoints = (root) =>
  Object.values(readJson(join(root, 'package.json')).exports ?? {})
    .map((entry) => /^\.\/dist\/([^*]+)\.js$/.exec(entry.default ?? '')?.[1])
    .filter((path) => path !== undefined)
    .map((path) => `${path}.ts`);

const assertNoCycle = (graph, path) => {
  for (const base of graph.get(path.at(-1)) ?? []) {
    if (path.includes(base))
      throw new Error(
        `Systems build on each other in a cycle: ${[...path, base].join(' -> ')}. Remove one of these from its builds-on.json.`,
      );
    assertNoCycle(graph, [...path, base]);
  }
};

/** For each system that has a builds-on.json, the systems that the file lists. Throws if a list is not valid. */
const systemGraph = (root) => {
  const systems = readdirSync(join(root, 'systems'));
  const graph = new Map();
  for (const system of systems) {
    const file = join(root, 'systems', system, 'builds-on.json');
    if (!existsSync(file)) continue;
    const bases = readJson(file);
    if (!Array.isArray(bases) || bases.some((base) => !systems.includes(base)))
      throw new Error(
        `${file} holds ${JSON.stringify(bases)}. It must be a list of directories in systems/: ${systems.join(', ')}.`,
      );
    graph.set(system, bases);
  }
  for (const system of graph.keys()) assertNoCycle(graph, [system]);
  return graph;
};

module.exports = { entryPoints, systemGraph };
