// Preloaded into a node: each sync takes 5 ms longer. Background syncs hang while its data directory has `stall`.
const fs = require('node:fs');
const { join } = require('node:path');

const { fdatasync, fdatasyncSync } = fs;
const stall = join(process.argv[process.argv.indexOf('--data-dir') + 1], 'stall');

fs.fdatasyncSync = (file) => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
  fdatasyncSync(file);
};
fs.fdatasync = (file, done) =>
  setTimeout(() => (fs.existsSync(stall) ? fs.fdatasync(file, done) : fdatasync(file, done)), 5);
require('node:module').syncBuiltinESMExports();
