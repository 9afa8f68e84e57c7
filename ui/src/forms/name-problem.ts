import { slugOf } from "@pi-controller/schema";
import type * as z from "zod";

export interface NameRules {
  /** The schema that the API checks the name with. */
  readonly schema: z.ZodType;
  /** Names that are already in use. */
  readonly taken: readonly string[];
}

/**
 * What is wrong with a name, as a sentence. An empty name has no problem here, since it may be optional.
 *
 * @param typing accepts a name that one more letter would make valid, such as `pi-` on the way to `pi-kitchen`
 */
export function nameProblem(text: string, { schema, taken }: NameRules, typing: boolean): string | undefined {
  const name = text.trim();
  if (name === "") return undefined;
  if (taken.includes(name)) return "This name is already in use.";
  const message = schema.safeParse(name).error?.issues[0]?.message;
  if (message === undefined || (typing && schema.safeParse(`${name}a`).success)) return undefined;
  const suggestion = slugOf(name);
  const usable = schema.safeParse(suggestion).success && !taken.includes(suggestion);
  return `${message.charAt(0).toUpperCase()}${message.slice(1)}.${usable ? ` Try ${suggestion}.` : ""}`;
}
