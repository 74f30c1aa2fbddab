/** `math.random` on POSIX's rand48 generator, as in Redis, so that a seed gives the same sequence on both. */
import type { LuaFunction } from './lua.js';

const int32Max = 2 ** 31 - 1;

/** The generator of one interpreter. */
export class LuaRandom {
  #state = 0n;

  /** Restarts the sequence. */
  seed(seed: number): void {
    this.#state = (BigInt(seed >>> 0) << 16n) | 0x330en;
  }

  /** `math.randomseed`. Like Redis, it takes the low 32 bits, so a time in microseconds is a usable seed. */
  readonly randomseed: LuaFunction = (lua) => {
    this.seed(lua.checkNumber(1));
    return 0;
  };

  /** `math.random`. */
  readonly random: LuaFunction = (lua) => {
    this.#state = BigInt.asUintN(48, this.#state * 0x5deece66dn + 0xbn);
    const fraction = (Number(this.#state >> 17n) % int32Max) / int32Max;
    const count = lua.top;
    if (count === 0) return lua.returns(fraction);
    if (count > 2) lua.fail('wrong number of arguments');
    const low = count === 1 ? 1 : lua.checkNumber(1) | 0;
    const high = lua.checkNumber(count) | 0;
    if (low > high) lua.failArgument(count, 'interval is empty');
    return lua.returns(Math.floor(fraction * (high - low + 1)) + low);
  };
}
