/** Eleventy has no type declarations. These cover what write.ts uses. */
declare module '@11ty/eleventy' {
  interface Config {
    addGlobalData(name: string, value: unknown): void;
    addPassthroughCopy(destinations: Record<string, string>): void;
  }

  export default class Eleventy {
    constructor(
      input: string,
      output: string,
      options: { configPath: false; quietMode: boolean; config(config: Config): void },
    );
    disableLogger(): void;
    write(): Promise<unknown>;
  }
}
