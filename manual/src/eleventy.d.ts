// Eleventy publishes no types. These are the parts of its API that the build uses.
declare module "@11ty/eleventy" {
  export interface PageData {
    /** Relative to the working directory. */
    readonly inputPath: string;
    /** The template's source. */
    readonly rawInput: string;
  }

  export interface UserConfig {
    addGlobalData(name: string, value: unknown): void;
    addPassthroughCopy(sources: Readonly<Record<string, string>>): void;
    addTemplate(virtualPath: string, content: string | object, data?: object): void;
    setLibrary(engine: "md", library: object): void;
    setTemplateFormats(formats: readonly string[]): void;
    setUseGitIgnore(use: boolean): void;
  }

  export class Eleventy {
    constructor(
      input: string,
      output: string,
      options: { quietMode: boolean; configPath: false; config: (config: UserConfig) => void },
    );
    write(): Promise<unknown>;
  }
}
