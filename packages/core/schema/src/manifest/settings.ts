import * as z from "zod";
import { yesOrNo } from "../typed/words.ts";

/** A setting of the peer, which can be given as a flag, as an environment variable, or in the configuration file. */
export interface SettingDefinition {
  /** In kebab case. `data-dir` is the flag `--data-dir`, the variable `PI_CONTROLLER_DATA_DIR`, and `dataDir` in code. */
  readonly key: string;
  /** Represents the value in `--help`. A switch has none. With `FILE` and `DIRECTORY`, a leading `~` is expanded. */
  readonly placeholder?: string;
  /** The flag can be repeated. In the environment, commas separate the values. */
  readonly list?: boolean;
  /** The value is never printed. */
  readonly secret?: boolean;
  /** Why backups leave it out. They save any other setting that differs from its default, and only name a secret one. */
  readonly notSaved?: string;
  readonly help: string;
  /** Receives strings from flags and variables, and any YAML value from the file. */
  readonly schema: z.ZodType;
  readonly defaultValue: unknown;
}

type CamelCase<Text extends string> = Text extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Text;

/** The validated values of some settings, by their keys in camel case. */
export type SettingValues<Definition extends SettingDefinition> = {
  readonly [Setting in Definition as CamelCase<Setting["key"]>]: z.output<Setting["schema"]>;
};

type DefinitionsOf<Declared> = Declared extends {
  readonly settings: readonly (infer Definition extends SettingDefinition)[];
}
  ? Definition
  : never;

/** The validated settings of a manifest, or of a union of manifests. */
export type SettingsOf<Declared> = SettingValues<DefinitionsOf<Declared>>;

/** The schema of a switch. It accepts the words of YAML 1.1 too, because people use them. */
export const switchSetting = z.union(
  [z.boolean(), z.string().transform(yesOrNo).pipe(z.boolean("must be true or false"))],
  "must be true or false",
);

/**
 * The schema of an integer, given as a number or as digits. `z.coerce` would read an empty value as 0, and `true` as 1.
 *
 * @param message the error for any invalid value
 */
export function integerSetting(message: string, min: number, max: number): z.ZodType<number> {
  const digits = z
    .string()
    .regex(/^\d{1,15}$/)
    .transform(Number);
  return z.union([z.number(), digits], message).pipe(z.int(message).min(min, message).max(max, message));
}
