import { command, type FeatureCli, plainText } from "@pi-controller/cli-kit";
import { parseJson, readNumber } from "@pi-controller/schema";
import {
  deleteFlag,
  type Flag,
  type FlagDefinition,
  type FlagValue,
  getFlag,
  getFlagHistory,
  getFlagValue,
  getFlagValues,
  listFlags,
  overrideFlag,
  removeOverride,
  setFlag,
  signFlags,
  undoFlag,
  watchFlags,
} from "../contract/index.ts";

export const cli: FeatureCli = {
  nouns: { flags: "mesh flags" },
  commands: [
    command(listFlags, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "Type", of: ({ type }) => type },
        { title: "Value", of: ({ value }) => JSON.stringify(value) },
        { title: "Overrides", of: ({ overrides }) => overrides.length },
        { title: "Revision", of: ({ revision }) => revision },
        { title: "Changed by", of: ({ changedBy }) => changedBy, isWide: true },
        { title: "Description", of: ({ description }) => description, isOptional: true },
      ],
      note: signatureNote,
    }),
    command([getFlag, setFlag, overrideFlag, removeOverride], {
      rows: valueRows,
      columns: [
        { title: "For", of: ({ target }) => target },
        { title: "Value", of: ({ value }) => JSON.stringify(value) },
      ],
      note: revisionNote,
    }),
    command(getFlag, { example: "watering.minutes" }),
    command(setFlag, { positional: ["text"], example: "watering.minutes 10", note: setNote }),
    command(overrideFlag, { positional: ["text"], example: "watering.minutes 25 -l room=garden" }),
    command(removeOverride, { example: "watering.minutes -l room=garden" }),
    command(deleteFlag, { example: "watering.minutes" }),
    command(getFlagHistory, {
      example: "watering.minutes",
      rows: ({ items }) => items,
      columns: [
        { title: "Revision", of: ({ revision }) => revision },
        { title: "Id", of: ({ revisionId }) => revisionId },
        { title: "State", of: ({ state }) => state },
        { title: "Changed", of: ({ changedAt }) => changedAt },
        { title: "By", of: ({ changedBy }) => changedBy },
        { title: "Value", of: ({ definition }) => summaryOf(definition) },
      ],
    }),
    command(undoFlag, {
      example: "watering.minutes --to 3",
      text: async ({ definition, revision }) => `Revision ${revision}: ${plainText(summaryOf(definition))}\n`,
    }),
    command(getFlagValue, {
      example: "watering.minutes --node kitchen",
      async text({ value }, width) {
        const text = typeof value === "string" ? value : JSON.stringify(value);
        // A script gets the exact text, and a terminal no control characters.
        return `${width === undefined ? text : plainText(text)}\n`;
      },
    }),
    command(getFlagValues, {
      example: "--node kitchen",
      rows: ({ values }) => Object.entries(values),
      columns: [
        { title: "Name", of: ([name]) => name },
        { title: "Value", of: ([, value]) => JSON.stringify(value) },
      ],
    }),
    command(watchFlags, { example: "--node kitchen --prefix watering." }),
    command(signFlags, {
      text: async ({ signed }) =>
        signed.length === 0 ? "No flags need signing.\n" : `Signed ${signed.join(", ")}.\n`,
    }),
  ],
};

/** The overrides in order of precedence, and then the default. */
function valueRows({ overrides, value }: Flag): { target: string | undefined; value: FlagValue }[] {
  const rows = overrides.map((each) => ({ target: each.node ?? each.labels, value: each.value }));
  return [...rows, { target: rows.length === 0 ? "all nodes" : "other nodes", value }];
}

type Revised = Pick<Flag, "changedBy" | "name" | "revision" | "type" | "value">;

function revisionNote({ changedBy, name, revision, type }: Revised): string {
  return `${name} (${type}), revision ${revision} by ${changedBy}`;
}

/** Points out a string that was probably meant as JSON or as a number. */
export function setNote(flag: Revised): string {
  const { value } = flag;
  if (typeof value === "string" && readNumber(value) !== undefined)
    return `${revisionNote(flag)}. The value is a string. If you meant a number, add --type number`;
  const isBrokenJson = typeof value === "string" && /^\s*[[{]/.test(value) && parseJson(value) === undefined;
  const hint =
    ". The value is a string, and not valid JSON. If you meant JSON, correct it and add --type json";
  return revisionNote(flag) + (isBrokenJson ? hint : "");
}

function summaryOf(definition: FlagDefinition | null): string {
  if (definition === null) return "deleted";
  const { length } = definition.overrides;
  const overrides = length === 0 ? "" : ` and ${length} ${length === 1 ? "override" : "overrides"}`;
  return JSON.stringify(definition.value) + overrides;
}

function signatureNote({
  needSigning,
  unverified,
}: Record<"needSigning" | "unverified", string[]>): string | null {
  const notes = [
    needSigning.length > 0 &&
      `New nodes would reject ${needSigning.join(", ")}. Run: pictl security signatures renew`,
    unverified.length > 0 &&
      `This node cannot verify the last change to ${unverified.join(", ")}. Run: pictl security signatures renew`,
  ];
  return notes.filter((note) => note !== false).join(". ") || null;
}
