/** Where a gateway listens: apart from the gateway, which a node loads only if it has one. */

/** Where a gateway listens. */
export interface GatewayAddress {
  readonly host: string;
  readonly port: number;
}

/**
 * The address in the flag `--resp`: `PORT`, on the loopback interface alone, or `ADDRESS:PORT`; `undefined` where it is
 * neither.
 */
export const gatewayAddressOf = (text: string): GatewayAddress | undefined => {
  const match = /^(?:(\d{1,3}(?:\.\d{1,3}){3}):)?(\d{1,5})$/.exec(text);
  if (match === null) return undefined;
  const port = Number(match[2]);
  return port > 65_535 ? undefined : { host: match[1] ?? '127.0.0.1', port };
};
