/** A child process that makes the package `z3-solver` behave like `z3 -in`. Its argument is the package's path. */
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';

interface Z3Module {
  readonly Z3: { mk_config(): number; mk_context(config: number): number; del_context(context: number): void };
  readonly em: { ccall(name: string, result: 'string', types: readonly string[], args: readonly unknown[]): string };
}

const { init } = createRequire(import.meta.url)(process.argv[2] as string) as { init(): Promise<Z3Module> };
const { Z3, em } = await init();
const config = Z3.mk_config();
let context: number | undefined;
let pending = '';
let output = '';

/** Arguments are copied to the WebAssembly stack, so a long script is passed in pieces. Each line is whole commands. */
const pieceLength = 100_000;
const lineLengthMax = 4_000_000;

for await (const line of createInterface({ input: process.stdin })) {
  if (line === '(reset)') {
    if (context !== undefined) Z3.del_context(context);
    context = Z3.mk_context(config);
    continue;
  }
  if (line.length <= lineLengthMax) pending += `${line}\n`;
  else output += '(error "a formula exceeds the resource limit of the stack")\n';
  const isLast = line.startsWith('(echo');
  if (!isLast && pending.length < pieceLength) continue;
  // The package's asynchronous wrapper of this function sometimes passes corrupted text.
  output += em.ccall('Z3_eval_smtlib2_string', 'string', ['number', 'string'], [context, pending]);
  pending = '';
  if (!isLast) continue;
  process.stdout.write(output);
  output = '';
}
process.exit(0);
