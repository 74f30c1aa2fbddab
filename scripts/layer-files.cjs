/** Where the files of each layer are. The import rules and the profiler share this pattern. */

/** A layer of a system, a transformer, the bootstrap or the replication library, and its entry point if it has one. */
const layerFiles = (names) =>
  `^(systems/[^/]+|systems/[^/]+/public|src/define/compose|src/define/transformers/[^/]+|src/define/layers/stack|src/node/bootstrap|src/replication|src/tla/mpcal|src/tla/mpcal/resources/[^/]+)/(${names})(\\.ts$|/)`;

module.exports = { layerFiles };
