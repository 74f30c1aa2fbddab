/** Measures the bytes of the buffers that a function allocates, whether or not they are collected meanwhile. */

/** Runs `work`, and returns its result with that number. */
export const allocating = <A>(work: () => A): { readonly result: A; readonly bytes: number } => {
  let bytes = 0;
  const original = { ArrayBuffer, Uint8Array };
  const counted = <C extends new (...args: never[]) => { byteLength: number }>(type: C): C =>
    new Proxy(type, {
      construct: (target, args) => {
        const made = Reflect.construct(target, args);
        if (!(args[0] instanceof original.ArrayBuffer)) bytes += made.byteLength;
        return made;
      },
    });
  const factories = { alloc: Buffer.alloc, allocUnsafe: Buffer.allocUnsafe, from: Buffer.from, concat: Buffer.concat };
  for (const [name, make] of Object.entries(factories))
    Reflect.set(Buffer, name, (...args: unknown[]) => {
      const before = bytes;
      const made: Buffer = Reflect.apply(make, Buffer, args);
      if (!(args[0] instanceof original.ArrayBuffer)) bytes = before + made.length;
      return made;
    });
  Object.assign(globalThis, { ArrayBuffer: counted(ArrayBuffer), Uint8Array: counted(Uint8Array) });
  try {
    const result = work();
    return { result, bytes };
  } finally {
    Object.assign(globalThis, original);
    Object.assign(Buffer, factories);
  }
};
