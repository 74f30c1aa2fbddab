/** The system that checks run when they are given one layer. */
import type { TypedSystem } from '../define-system.js';
import type { AnyLayer } from './stack/layer.js';

/** `system` on the spec of the object that it uses; any other value as it is. The result has the same name. */
export const checkedAlone = async <S extends object>(system: S): Promise<S> => {
  const layer = system as Partial<TypedSystem<AnyLayer>>;
  if (layer.parts?.uses === undefined) return system;
  return (await import('./spec-layer.js')).onSpec(layer as TypedSystem<AnyLayer>) as object as S;
};
