/** Finds the line of a system's own code in the stack of an exception. */
import { isAbsolute, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const frame = /^ {4}at (?:async )?(?:.*? \()?((?:file:\/\/|\/|[A-Z]:\\).*?):(\d+):\d+\)?$/;

/** Evaluated code can give itself any name, also a URL that is no path on this platform. */
const pathOf = (name: string): string => {
  try {
    return name.startsWith('file:') ? fileURLToPath(name) : name;
  } catch {
    return name;
  }
};

const isFramework = (file: string): boolean => {
  const build = fileURLToPath(new URL('../../../', import.meta.url));
  return ['src', 'bundle', '../bin'].some((part) => file.startsWith(join(build, part) + sep));
};

/**
 * `FILE:LINE` of the innermost frame outside the framework, preferably also outside installed packages. The path is
 * relative if it is below the working directory. There is no column, because stripping types moves columns. `stack` is
 * a result of `stackOf`.
 */
export const thrownAt = (stack: unknown): string | undefined => {
  if (typeof stack !== 'string') return undefined;
  const frames = stack
    .split('\n')
    .flatMap((text) => {
      const [, name, line] = frame.exec(text) ?? [];
      return name === undefined ? [] : [{ file: pathOf(name), line }];
    })
    .filter(({ file }) => !isFramework(file));
  const best = frames.find(({ file }) => !file.split(sep).includes('node_modules')) ?? frames[0];
  if (best === undefined) return undefined;
  const path = relative(process.cwd(), best.file);
  return `${path.startsWith('..') || isAbsolute(path) ? best.file : path}:${best.line}`;
};
