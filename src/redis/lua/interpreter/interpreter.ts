/**
 * Runs one script at a time. Before each, the interpreter's memory is reset to its state after setup, so nothing that a
 * script does can reach the next one.
 */
import { compact } from '../../../spec/bytes.js';
import { Changes } from '../changes.js';
import { Abort, type Job, type JobResult, type RunJob, stopped } from '../jobs.js';
import { encodeResult, errorLine, pushList, textField } from './conversions.js';
import { globals, Lua, type LuaFunction, LuaType } from './lua.js';
import { Machine } from './machine.js';
import { LuaRandom } from './random.js';
import { pushContents } from './read-only.js';
import type { Run } from './redis-library.js';
import { openSandbox } from './sandbox.js';

/** The stack position of the error handler, which stays there between runs. */
const handlerAt = 1;

/** The value of `LUA_GCCOLLECT`. */
const fullCollection = 2;

/** The message for a raised value, as a Redis error. */
const messageOf = (lua: Lua, at: number): string => {
  if (lua.type(at) === LuaType.table) return textField(lua, at, 'err') ?? 'ERR unknown error';
  if (lua.type(at) === LuaType.boolean) return `ERR ${lua.boolean(at)}`;
  return `ERR ${lua.isTextual(at) ? lua.text(at) : lua.typeName(at)}`;
};

/** A sandboxed Lua 5.1 with Redis's libraries. It has no time limit of its own. */
export class Interpreter {
  readonly #lua: Lua;
  readonly #random = new LuaRandom();
  #run: Run | undefined;
  /** The source and line of the error that ended the run. */
  #errorPlace: string | undefined;

  constructor(memoryBytesMax: number) {
    const lua = Lua.open(new Machine(memoryBytesMax));
    this.#lua = lua;
    openSandbox(lua, this.#random, () => this.#run as Run);
    lua.pushFunction(this.#onError);
    lua.c.lua_gc(lua.state, fullCollection, 0);
    lua.machine.save();
  }

  /** The size of the interpreter's memory, which never shrinks. */
  get memoryBytes(): number {
    return this.#lua.machine.heap.length;
  }

  /** Sets the memory limit of later jobs. */
  limitMemory(bytesMax: number): void {
    this.#lua.machine.memoryBytesMax = bytesMax;
  }

  /** Compiles or runs a script. Throws only for a bug in the interpreter. */
  perform(job: Job): JobResult {
    const lua = this.#lua;
    lua.machine.restore();
    try {
      if (!lua.load(job.tag === 'run' ? job.call.source : job.source, '@user_script'))
        return { tag: 'raised', message: `ERR Error compiling script (new function): ${errorLine(lua.text(-1))}` };
      return job.tag === 'run' ? this.#call(job) : { tag: 'compiled' };
    } catch (thrown) {
      if (thrown instanceof Abort) return thrown.result;
      // Lua 5.1 does not bound the recursion of its pattern matcher.
      if (thrown instanceof RangeError) return stopped(`exceeded a limit of the interpreter (${thrown.message})`);
      throw thrown;
    } finally {
      this.#run = undefined;
    }
  }

  /** Calls the compiled script on top of the stack. */
  #call({ call, entries, limits }: RunJob): JobResult {
    const lua = this.#lua;
    const changes = new Changes(entries, limits.valueBytesMax);
    const run: Run = { changes, limits, isReadOnly: call.isReadOnly, isOfReader: call.isOfReader, version: 2 };
    this.#run = run;
    this.#errorPlace = undefined;
    this.#random.seed(call.seed);
    pushContents(lua, globals);
    for (const [name, words] of Object.entries({ KEYS: call.keys, ARGV: call.args })) {
      pushList(lua, words, (word) => lua.push(word));
      lua.setField(lua.top - 1, name);
    }
    lua.pop();
    if (lua.c.lua_pcall(lua.state, 0, 1, handlerAt) !== 0) {
      const place = this.#errorPlace === undefined ? '' : ` script: ${call.sha}, on ${this.#errorPlace}.`;
      return { tag: 'raised', message: errorLine(messageOf(lua, lua.top)) + place };
    }
    const format = { clientVersion: call.version, scriptVersion: run.version, bytesMax: call.replyBytesMax };
    return { tag: 'returned', reply: compact(encodeResult(lua, format)), written: changes.written };
  }

  /** Runs before the stack unwinds, while the place of the error is still known. */
  readonly #onError: LuaFunction = (lua) => {
    const raiser = lua.frame(1);
    const frame = raiser?.source === '=[C]' ? lua.frame(2) : raiser;
    this.#errorPlace = frame && errorLine(`${frame.source}:${frame.line}`);
    return 1;
  };
}
