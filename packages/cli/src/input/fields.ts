import { userIdSchema } from "@pi-controller/access/contract";
import { contracts } from "@pi-controller/catalog/contracts";
import { type DurationField, durationField } from "@pi-controller/cli-kit";
import { formulaSchema } from "@pi-controller/device-model";
import { fencingTokenSchema, gpioValueSchema, reservationIdSchema } from "@pi-controller/pins/contract";
import { type ProcedureDefinition, pathFields, subjectOf } from "@pi-controller/procedures/contract";
import type { UploadDefinition } from "@pi-controller/procedures/upload";
import { nodeIdSchema, readChoice, readNumber, standardSelector } from "@pi-controller/schema";
import * as z from "zod";
import { optionsOf, referenceOf } from "../features.ts";
import { addedFilters } from "../list-filters.ts";
import { type Notation, notationOf } from "./notations.ts";

/** How the text of an argument is parsed. */
export type ValueType =
  | { readonly kind: "text" | "number" | "switch"; readonly notation?: Notation }
  /** A number in the API; people type `30s`. */
  | ({ readonly kind: "duration"; readonly takesFormula?: true } & DurationField)
  | { readonly kind: "choice"; readonly choices: readonly string[]; readonly notation?: Notation }
  /** The id of a node, user or other object; people type its name. */
  | { readonly kind: "reference"; readonly to: string }
  /** The id of a reservation; people type its name, or node and pin. */
  | { readonly kind: "reservation" }
  /** A fencing token; looked up from the reservation in the same input. */
  | { readonly kind: "token" }
  /** Typed as `high` or `50%`. */
  | { readonly kind: "pin value" }
  | { readonly kind: "list"; readonly of: ValueType; readonly isCommaSeparated?: true }
  /** Typed as `role=door`. `of` is there if the values are objects, as in `temperature=-0.5,scale=2`. */
  | {
      readonly kind: "entries";
      readonly of?: ValueType;
      /** The name of an entry that is typed without one. Such entries take all remaining arguments. */
      readonly defaultName?: string;
    }
  /** Typed as `kitchen,role=server`; only the first field needs no name. */
  | {
      readonly kind: "object";
      readonly fields: readonly Field[];
      /** Whether the API also takes its first field alone, as in `block: [pump]`. */
      readonly hasShortForm?: true;
    };

export interface Field {
  /** Its place in the input, such as `["network", "podCidr"]`. */
  readonly path: readonly string[];
  /** The flag without its leading dashes, such as `network.pod-cidr`. */
  readonly flag: string;
  readonly type: ValueType;
  /** As the procedure declares it. */
  readonly schema: z.ZodType;
  readonly isRequired: boolean;
  readonly isNullable: boolean;
  /** Secrets stay off the command line: they are prompted for, or read from a file that the flag names. */
  readonly secret: "asked" | "file" | null;
  readonly help: string;
}

export interface InputFields {
  /** Can be typed without a flag, in this order; the last one may be a list, and then takes all that follows. */
  readonly positional: readonly Field[];
  readonly flags: readonly Field[];
}

/** A thermostat's `output`. `--output` chooses the format. */
export const OUTPUT_DEVICE_FLAG = "output-device";

const ASKED = /password$|passphrase$|kitKey$|signingSecret$|accessToken$|userKey$/i;
const IN_FILE = /privateKey$|^secrets$|^caCertificate$|^releaseKey$/;

/** Maps a procedure's input to arguments and flags. The arguments are its path fields, followed by its other required fields. */
export function fieldsOf(
  procedure: Pick<ProcedureDefinition, "input" | "http" | "yields"> &
    Partial<Pick<ProcedureDefinition, "effect" | "output">> &
    Partial<Pick<UploadDefinition, "maxBytes" | "name">>,
): InputFields {
  const inPath = pathFields(procedure.http?.path ?? "");
  const shape = { ...subjectOf(procedure).shape, ...addedFilters(procedure) };
  // An upload needs a file, even if the procedure does not take its name.
  const fileName = z.string().describe("The file to upload");
  const fields = fieldsIn(procedure.maxBytes === undefined ? shape : { fileName, ...shape }).map((field) =>
    withReference(field, procedure.name ?? ""),
  );
  const first = inPath.flatMap((name) => fields.filter(({ path }) => path.length === 1 && path[0] === name));
  const { positional: optional = [] } = optionsOf(procedure.name ?? "");
  const needed = [
    ...fields.filter((field) => isNeeded(field) && !first.includes(field)),
    ...fields.filter(({ path }) => optional.includes(path.join("."))),
  ];
  // A list consumes all remaining words, so it has to be the last argument.
  const listAt = needed.findIndex(({ type }) => type.kind === "list");
  const positional = [...first, ...(listAt < 0 ? needed : needed.slice(0, listAt + 1))];
  return { positional, flags: fields.filter((field) => !positional.includes(field)) };
}

/** Nested conditions give a rule hundreds of fields. */
const objectFields = new WeakMap<object, readonly Field[]>();

/** The fields of an object in a file, where nested objects stay nested. */
export function fieldsOfObject({ shape }: z.ZodObject): readonly Field[] {
  const fields = objectFields.get(shape) ?? fieldsIn(shape, [], true);
  objectFields.set(shape, fields);
  return fields;
}

function withReference(field: Field, procedure: string): Field {
  if (procedure === "pins.changes" && field.flag === "id") {
    return { ...field, type: { kind: "list", of: { kind: "reservation" }, isCommaSeparated: true } };
  }
  if (procedure === "devices.report" && field.flag === "values")
    return { ...field, type: { kind: "entries", defaultName: "value" } };
  if (procedure === "node-templates.set" && (field.flag === "devices" || field.flag === "rules"))
    return { ...field, type: templateEntries(field.flag) };
  const to = referenceOf(procedure, field.flag);
  return to === undefined ? field : { ...field, type: { kind: "reference", to } };
}

/** Evaluating the schemas of devices and rules takes time, so it waits until the flag is used. */
function templateEntries(kind: "devices" | "rules"): Field["type"] {
  return {
    kind: "list",
    get of() {
      return typeOf(templateEntrySchema(kind));
    },
  };
}

/** The contract of templates cannot name the fields of other features. */
function templateEntrySchema(kind: "devices" | "rules"): z.ZodObject {
  return kind === "rules"
    ? contracts.rules.ruleRequestSchema
    : contracts.devices.createDevice.input.omit({ allowPending: true, node: true, secrets: true });
}

/** The flag that help and completion show: `ttl` for `ttl-ms`, which stays valid. */
export function shownFlag({ flag, type }: Field): string {
  return type.kind === "duration" ? type.flag : flag;
}

/** Whether the field is a point in time, which may also be typed as an age. */
export function isTimeField({ flag }: Field): boolean {
  return flag === "since" || flag === "until" || flag === "time";
}

/** Whether the field is a label selector, which has commas and equals signs of its own. */
export function isSelector({ type }: Field): boolean {
  return type.kind === "text" && type.notation === standardSelector;
}

/** Whether the field is a program with its arguments, in which every character counts. */
export function isCommandLine({ flag, type }: Field): boolean {
  return flag === "command" && type.kind === "list";
}

/** Whether the field holds the content of a file, so that people may give the file's name instead. */
export function holdsFile({ flag, secret, type }: Field): boolean {
  return type.kind !== "list" && (secret === "file" || ["ca", "request", "script"].includes(flag));
}

/** Whether it must be on the command line. Secrets are prompted for, and tokens are looked up. */
export function isNeeded({ isRequired, secret, type }: Field): boolean {
  return isRequired && secret === null && type.kind !== "token";
}

/** A deprecated password is still accepted as a flag, but has no use. */
export function isPrompted({ schema, secret }: Field): boolean {
  return secret === "asked" && schema.meta()?.deprecated !== true;
}

function fieldsIn(
  shape: z.ZodObject["shape"],
  above: readonly string[] = [],
  isInside = false,
): readonly Field[] {
  return Object.entries(shape).flatMap(([name, given]): readonly Field[] => {
    const { schema, isNullable, isOptional, help } = unwrapped(given as z.ZodType);
    const path = [...above, name];
    // Each level of a condition would repeat all of its flags, and an MQTT address is only ever replaced as a whole.
    if (schema instanceof z.ZodObject && !isInside && name !== "not" && name !== "mqtt")
      return fieldsIn(schema.shape, path);
    const flag = !isInside && path.join() === "output" ? OUTPUT_DEVICE_FLAG : path.map(kebab).join(".");
    const duration = durationOf(schema, flag);
    return [
      {
        path,
        flag,
        type:
          duration === undefined
            ? withNotation(typeOf(schema), notationOf(name, Object.keys(shape)))
            : { kind: "duration", ...duration, ...(takesFormula(schema) && { takesFormula: true }) },
        schema: given as z.ZodType,
        isRequired: !isOptional && above.length === 0,
        isNullable,
        secret: ASKED.test(name) ? "asked" : IN_FILE.test(name) ? "file" : null,
        help,
      },
    ];
  });
}

function durationOf(schema: z.ZodType, flag: string): DurationField | undefined {
  const duration = durationField(flag);
  if (duration === undefined || schema instanceof z.ZodNumber || takesFormula(schema)) return duration;
  const words = wordsBesideNumber(schema);
  return words?.length ? { ...duration, words } : undefined;
}

/** Whether a formula may stand in place of the field's number. */
export function takesFormula(given: z.ZodType): boolean {
  const { schema } = unwrapped(given);
  return schema instanceof z.ZodUnion && schema.options.includes(formulaSchema);
}

function withNotation(type: ValueType, notation: Notation | undefined): ValueType {
  if (notation === undefined) return type;
  if (type.kind === "list") return { ...type, of: withNotation(type.of, notation) };
  return type.kind === "text" || type.kind === "number" || type.kind === "choice"
    ? { ...type, notation }
    : type;
}

/** Strips the wrappers for optional values, defaults and transforms. */
function unwrapped(given: z.ZodType): {
  schema: z.ZodType;
  isOptional: boolean;
  isNullable: boolean;
  help: string;
} {
  let schema = given;
  let isOptional = false;
  let isNullable = false;
  let help = "";
  for (;;) {
    help ||= schema.description ?? "";
    if (schema instanceof z.ZodPipe) {
      schema = schema.in as z.ZodType;
    } else if (
      schema instanceof z.ZodOptional ||
      schema instanceof z.ZodDefault ||
      schema instanceof z.ZodPrefault
    ) {
      isOptional = true;
      schema = schema.unwrap() as z.ZodType;
    } else if (schema instanceof z.ZodNullable) {
      isNullable = true;
      schema = schema.unwrap() as z.ZodType;
    } else {
      return { schema, isOptional, isNullable, help };
    }
  }
}

/** Keyed by the schema's definition, which `describe()` keeps when it copies a schema. */
const knownTypes: ReadonlyMap<object, ValueType> = new Map<object, ValueType>([
  [nodeIdSchema.def, { kind: "reference", to: "node" }],
  [userIdSchema.def, { kind: "reference", to: "user" }],
  [reservationIdSchema.def, { kind: "reservation" }],
  [fencingTokenSchema.def, { kind: "token" }],
  [gpioValueSchema.def, { kind: "pin value" }],
]);

function typeOf(schema: z.ZodType): ValueType {
  const known = knownTypes.get(schema.def);
  if (known !== undefined) return known;
  if (schema instanceof z.ZodBoolean) return { kind: "switch" };
  if (schema instanceof z.ZodNumber || isOneOfNumbers(schema)) return { kind: "number" };
  const words = wordsBesideNumber(schema);
  if (words !== undefined)
    return { kind: "number", notation: (text) => readNumber(text) ?? readChoice(text, words) };
  // A boolean in a query string.
  if (schema instanceof z.ZodEnum && schema.options.join() === "true,false") return { kind: "switch" };
  if (schema instanceof z.ZodEnum) return { kind: "choice", choices: schema.options.map(String) };
  if (schema instanceof z.ZodArray) {
    return { kind: "list", of: typeOf(unwrapped(schema.element as z.ZodType).schema) };
  }
  if (schema instanceof z.ZodRecord) {
    const { valueType } = schema;
    return valueType instanceof z.ZodObject || valueType instanceof z.ZodDiscriminatedUnion
      ? { kind: "entries", of: typeOf(valueType) }
      : { kind: "entries" };
  }
  if (schema instanceof z.ZodObject) return { kind: "object", fields: fieldsIn(schema.shape, [], true) };
  if (schema instanceof z.ZodDiscriminatedUnion) {
    const shapes = schema.options.map((option) => (option as z.ZodObject).shape);
    const shape = Object.assign({}, ...shapes.toReversed()) as z.ZodObject["shape"];
    const { discriminator } = schema.def;
    const kinds = shapes.flatMap((each) => [...(each[discriminator]?._zod.values ?? [])].map(String));
    const fields = fieldsIn({ ...shape, [discriminator]: z.enum(kinds) }, [], true);
    return { kind: "object", fields };
  }
  const [short, long] = schema instanceof z.ZodUnion ? schema.options : [];
  if (long instanceof z.ZodObject && unwrapped(Object.values(long.shape)[0] as z.ZodType).schema === short)
    return { kind: "object", fields: fieldsIn(long.shape, [], true), hasShortForm: true };
  return { kind: "text" };
}

/** The words of a field that takes a number or a word, such as `on`, `off` or 40. Undefined for other fields. */
function wordsBesideNumber(schema: z.ZodType): string[] | undefined {
  if (!(schema instanceof z.ZodUnion)) return undefined;
  // A formula may stand for a number, and is passed on as it is.
  const others = schema.options.filter(
    (option) => !(option instanceof z.ZodEnum) && option !== formulaSchema,
  );
  if (others.length !== 1 || !(others[0] instanceof z.ZodNumber)) return undefined;
  return schema.options.flatMap((option) => (option instanceof z.ZodEnum ? option.options.map(String) : []));
}

/** Such as 8 or 16. */
function isOneOfNumbers(schema: z.ZodType): boolean {
  const values = [...(schema._zod.values ?? [])];
  return values.length > 0 && values.every((value) => typeof value === "number");
}

function kebab(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}
