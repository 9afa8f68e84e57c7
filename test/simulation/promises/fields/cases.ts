// Puts awkward values into every field of a schema.
import { formulaSchema } from "@pi-controller/device-model";
import * as z from "zod";
import {
  accepts,
  boundsOf,
  type Field,
  fieldsOf,
  unwrapped,
  validValues,
} from "../../../support/valid-input.ts";

export type Input = Readonly<Record<string, unknown>>;

/** Texts that mean something to a command line, YAML, a shell or a `.env` file. */
export const AWKWARD_TEXTS: readonly string[] = [
  ...["", "a,b", "Hot, very hot", "a=b", "a=b,c=d", "Tank 2 = low, level=3", "0 7,19 * * *", "a,"],
  ...["/srv/a,b=c", "C:\\temp", "007", "1.10", "1e3", "1,5", "-5", "no", "true", "null", "none", "12:30"],
  ...[
    "a#b",
    "Pi #2",
    "a: b",
    "*a",
    "!a b",
    "[a]",
    "it's",
    'say "hi"',
    "$HOME",
    "Küche 🌡",
    "one\n\t\n\ttwo\n",
  ],
];

/** The schemas of formulas and ranges accept any text, and leave their syntax to the peer. */
const FORMULAS: readonly string[] = [
  ...["sample", "no", "null", "1st-floor", "'12'", "cellar.humidity", "-tank", "tank - 6", "2*limit"],
  ...["1h % delay", "max(1,5) * 1m", "max(a,wait,b)", "table(median(probe.a0, 2m), 0:0, 1:400)"],
  ...["if(a >= 3, 1m, 2m)", "if(door, min(a, b) <= 3, level != 2) * 1m", "if(door,device==1,0) * 1m"],
];
const RANGES: readonly string[] = ["0..100", "-20 to 50", "-0,5..1,5", "1.10..1e3"];

export interface Case {
  /** The field and its value, such as `actions.0.title = "a,b"`. */
  readonly label: string;
  readonly path: readonly (string | number)[];
  readonly value: unknown;
  /** A valid input that contains the value. */
  readonly input: Input;
}

export function casesOf(schema: z.ZodType): Case[] {
  return fieldsOf(schema).flatMap((field) =>
    [...new Set(valuesFor(field))]
      // A query parameter coerces null to 0.
      .filter((value) =>
        value === null ? field.schema.safeParse(null).data === null : accepts(field.schema, value),
      )
      .map((value) => ({
        label: `${field.path.join(".")} = ${JSON.stringify(value)}`,
        path: field.path,
        value,
        input: field.inputWith(value) as Input,
      }))
      .filter(({ input }) => accepts(schema, input)),
  );
}

function valuesFor({ path, schema }: Field): readonly unknown[] {
  const inner = unwrapped(schema);
  const { min = 0, max = 1e21 } = boundsOf(schema);
  if (inner === formulaSchema) return [...FORMULAS, null];
  if (path.at(-2) === "ranges") return RANGES;
  // `times.test.ts` has the spellings of a time, of which `1.10` is one.
  if (takesTimeOfDay(schema)) return ["12:30"];
  if (inner.def.type === "string") return [...validValues(schema).slice(0, 1), ...AWKWARD_TEXTS, null];
  if (inner.def.type === "number") return [min, max, 0, 1, -0.5, 1.125, 1e-7, null];
  if (inner instanceof z.ZodEnum) return inner.options;
  return inner instanceof z.ZodBoolean ? [true, false] : [];
}

export function takesTimeOfDay(schema: z.ZodType): boolean {
  return accepts(schema, "12:30") && !accepts(schema, "12:60");
}

export function valueAt(input: unknown, path: Case["path"]): unknown {
  return path.reduce((outer, key) => (outer as Input | undefined)?.[key], input);
}

/** The result as it would be sent, or the refusal as text. */
export async function outcomeOf(read: () => unknown): Promise<unknown> {
  try {
    return JSON.parse(JSON.stringify((await read()) ?? null));
  } catch (error) {
    return `refused: ${(error as Error).message}`;
  }
}
