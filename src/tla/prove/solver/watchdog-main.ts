/**
 * A child process that kills the solver's process group when the prover ends, even by SIGKILL. A busy solver does not
 * read its input, so it would not notice. The argument is the solver's process ID.
 */
process.stdin.on('close', () => process.kill(-Number(process.argv[2]), 'SIGKILL')).resume();
