/** The type of a schema as data. It has no imports, so that `web/` can share it. */

export type Shape =
  | { readonly kind: 'literal'; readonly values: readonly unknown[] }
  | { readonly kind: 'int'; readonly min: number; readonly max: number }
  /** The bounds are in decimal, because a shape is stored as JSON. */
  | { readonly kind: 'bigint'; readonly min: string; readonly max: string }
  | { readonly kind: 'text' | 'bytes'; readonly lengthMax: number }
  | { readonly kind: 'endPoint' }
  | { readonly kind: 'float' }
  /** `fallback` is the default, in its plain form. */
  | { readonly kind: 'optional'; readonly present: Shape; readonly fallback?: unknown }
  | { readonly kind: 'list'; readonly item: Shape; readonly lengthMax: number }
  | { readonly kind: 'struct'; readonly fields: Readonly<Record<string, Shape>> }
  | { readonly kind: 'union'; readonly members: readonly Shape[] };
