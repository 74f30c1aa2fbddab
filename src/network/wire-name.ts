/** The name whose checksum every frame carries, so that other clusters and other systems ignore it. */
export const wireName = (cluster: string, system: string): string => `${system}/${cluster}`;
