/** Runs `ironkeel` commands in the test's process, which saves the start of a new process for each. */
import { vi } from 'vitest';
import { runCommand } from '../../cli/main.js';
import { environmentFlagsSwitch } from '../../tools/processes/environment.js';

/** The object that a command prints with `--json`. */
export type CommandResult = Readonly<Record<string, unknown>>;

const capture = (stream: NodeJS.WriteStream): { text(): string; restore(): void } => {
  const write = vi.spyOn(stream, 'write').mockReturnValue(true);
  return { text: () => write.mock.calls.map(([chunk]) => String(chunk)).join(''), restore: () => write.mockRestore() };
};

const run = async (args: readonly string[]): Promise<CommandResult> => {
  const { exitCode } = process;
  const flagsSwitch = process.env[environmentFlagsSwitch];
  const [stdout, stderr] = [capture(process.stdout), capture(process.stderr)];
  try {
    process.exitCode = undefined;
    process.env[environmentFlagsSwitch] = 'off';
    const code = await runCommand([...args, '--json']);
    if (code !== 0)
      throw new Error(`ironkeel ${args.join(' ')} exited with ${code}:\n${stderr.text()}${stdout.text()}`);
    return JSON.parse(stdout.text().trimEnd().split('\n').at(-1) ?? '') as CommandResult;
  } finally {
    process.exitCode = exitCode;
    if (flagsSwitch === undefined) delete process.env[environmentFlagsSwitch];
    else process.env[environmentFlagsSwitch] = flagsSwitch;
    stdout.restore();
    stderr.restore();
  }
};

/** Commands share the process's streams and exit code, so they run one at a time. */
let previous: Promise<unknown> = Promise.resolve();

/** Runs a command with `--json`. Throws with the command's output unless it exits with 0. */
export const command = (...args: readonly string[]): Promise<CommandResult> => {
  const result = previous.then(() => run(args));
  previous = Promise.allSettled([result]);
  return result;
};
