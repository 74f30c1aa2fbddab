/**
 * Outside strict mode, JavaScript ignores a write to a frozen object. A handler in a CommonJS file could then modify
 * its frozen state, acknowledge the request, and keep nothing of it.
 */
import Module from 'node:module';

interface Compiling {
  _compile(source: string, file: string, ...rest: unknown[]): unknown;
}

// Node 20's module hooks do not see `require`, which leaves only this method.
const modules = Module.prototype as unknown as Compiling;

let isActive = false;

/** Runs `load`. The user's CommonJS files that it loads are compiled in strict mode, with their line numbers kept. */
export const inStrictMode = async <A>(load: () => Promise<A>): Promise<A> => {
  if (isActive) return load();
  const compile = modules._compile;
  modules._compile = function (source, file, ...rest) {
    const strict = file.includes('node_modules') ? source : source.replace(/^(#!.*\r?\n)?/, "$&'use strict';");
    return compile.call(this, strict, file, ...rest);
  };
  isActive = true;
  try {
    return await load();
  } finally {
    isActive = false;
    modules._compile = compile;
  }
};
