// Generates valid inputs from the catalog's schemas, so that a check of all procedures needs no sample for each of them.
import * as z from "zod";

type Fields = Readonly<Record<string, unknown>>;

/** Tried in order for every string. A field with a new format needs one more text here. */
const TEXTS: readonly string[] = [
  ...["sample", "samplesamplesamp", "1", "1.1", "1h", "64Mi", "07:00", "09:00", "22/tcp", "name", "k3s"],
  ...[24, 32, 64].map((length) => "a".repeat(length)),
  ...[32, 43, 86].map((length) => "A".repeat(length)),
  ...["127.0.0.1", "127.0.0.0/24", "192.168.77.9", "02:00:00:00:00:01", "a@example.invalid", "UTC"],
  ...["https://127.0.0.1:1", "mqtt://127.0.0.1:1", "tcp://127.0.0.1:1", "/srv/sample", "/dev/ttyUSB0"],
  ...["GPIO17", "i2c-1:0x20", "spi-0.0", "mcp23017@1-20:0", "user-sample", "node.joined", "0 7 * * *"],
  ...["v1.33.1+k3s1", "sample.deb", "sample.service", "sample:1", "123456", "alive", "-----BEGIN sample"],
  ...["2020-01-01", "2020-01-01T00:00:00.000Z", "2020-01-02T00:00:00.000000000Z"],
  "0".repeat(26),
  `aaaaaaaa-${"0".repeat(26)}`,
  `SHA256:${"A".repeat(43)}`,
  `sha256:${"a".repeat(64)}`,
];
const VALUES_PER_FIELD = 4;

export const accepts = (schema: z.ZodType, value: unknown): boolean => schema.safeParse(value).success;

/** Removes wrappers such as `optional`, `default` and `transform`. */
export function unwrapped(schema: z.ZodType): z.ZodType {
  if (schema instanceof z.ZodLazy) return unwrapped(schema.unwrap() as z.ZodType);
  if (schema instanceof z.ZodPipe) {
    const isOpen = schema.in instanceof z.ZodTransform || schema.in instanceof z.ZodUnknown;
    return unwrapped((isOpen ? schema.out : schema.in) as z.ZodType);
  }
  return "innerType" in schema.def ? unwrapped(schema.def.innerType as z.ZodType) : schema;
}

/** The inclusive bounds that a schema declares for a number's value, or for the length of a string or an array. */
export function boundsOf(schema: z.ZodType): { readonly min?: number; readonly max?: number } {
  const bounds: { min?: number; max?: number } = {};
  for (const check of unwrapped(schema).def.checks ?? []) {
    const def = check._zod.def as unknown as Readonly<Record<string, number | undefined>>;
    const kind = check._zod.def.check;
    const value = def["inclusive"] ? def["value"] : undefined;
    const min = kind === "greater_than" ? value : (def["minimum"] ?? def["length"]);
    const max = kind === "less_than" ? value : (def["maximum"] ?? def["length"]);
    if (min !== undefined) bounds.min = Math.max(min, bounds.min ?? min);
    if (max !== undefined) bounds.max = Math.min(max, bounds.max ?? max);
  }
  return bounds;
}

const known = new Map<z.ZodType, readonly unknown[]>();

/** Some small values that the schema accepts, the plainest first. Empty if none was found. */
export function validValues(schema: z.ZodType): readonly unknown[] {
  if (!known.has(schema)) {
    // Ends the recursion of a schema that contains itself.
    known.set(schema, []);
    const values = candidates(unwrapped(schema)).filter((value) => accepts(schema, value));
    if (values.length === 0) known.delete(schema);
    else known.set(schema, values);
  }
  return known.get(schema) ?? [];
}

function candidates(schema: z.ZodType): readonly unknown[] {
  const { min, max } = boundsOf(schema);
  if (schema instanceof z.ZodObject) return [completed(schema, {})];
  if (schema instanceof z.ZodUnion) return schema.options.flatMap((each) => validValues(each as z.ZodType));
  if (schema instanceof z.ZodEnum) return schema.options;
  if (schema instanceof z.ZodLiteral) return [...schema.values];
  if (schema instanceof z.ZodTuple)
    return [schema.def.items.map((each) => validValues(each as z.ZodType)[0])];
  if (schema instanceof z.ZodArray) {
    const items = validValues(schema.element as z.ZodType);
    return [Array.from({ length: min || 1 }, (_, index) => items[index % items.length]), []];
  }
  if (schema instanceof z.ZodRecord) {
    const [value] = validValues(schema.valueType as z.ZodType);
    // A record whose keys are an enumeration may need all of them.
    const whole = validValues(schema.keyType as z.ZodType).map((key) => [key, value]);
    return [
      { [keyOf(schema)]: value },
      {},
      ...(schema.keyType instanceof z.ZodEnum ? [Object.fromEntries(whole)] : []),
    ];
  }
  if (schema.def.type === "string") return [...TEXTS, "a".repeat(min ?? 1)];
  if (schema.def.type === "number") return [...new Set([1, min ?? 0, max ?? 1_000, 2])];
  return ["sample", false, true, 1, {}, null];
}

const keyOf = (record: z.ZodRecord): string => String(validValues(record.keyType as z.ZodType)[0]);

/** Adds the required fields. If a rule across fields refuses the result, it varies one or two of the fields that were not given. */
function completed(schema: z.ZodObject, given: Fields): Fields {
  const shape: Readonly<Record<string, z.ZodType>> = schema.shape;
  const free = Object.entries(shape).filter(([name]) => !(name in given));
  const required = free.filter(([, field]) => !accepts(field, undefined));
  const plain = {
    ...Object.fromEntries(required.map(([name, field]) => [name, validValues(field)[0]])),
    ...given,
  };
  const hasBadField = () => Object.entries(shape).some(([name, field]) => !accepts(field, plain[name]));
  if (accepts(schema, plain) || hasBadField()) return plain;
  const changes = free.flatMap(([name, field]) =>
    validValues(field)
      .slice(0, VALUES_PER_FIELD)
      .map((value) => ({ [name]: value })),
  );
  for (const first of [{}, ...changes]) {
    const second = changes.find((change) => accepts(schema, { ...plain, ...first, ...change }));
    if (second !== undefined) return { ...plain, ...first, ...second };
  }
  return plain;
}

/**
 * A small input that the procedure's schema accepts. The objects that it names need not exist.
 *
 * @param given fields to use instead of generated ones; those that the procedure does not have are ignored
 * @throws Error if none is found
 */
export function validInput(
  { name, input }: { readonly name: string; readonly input: z.ZodObject },
  given: Fields = {},
): Fields {
  const own = Object.entries(given).filter(([field]) => field in input.shape);
  const fields = completed(input, Object.fromEntries(own));
  const { error } = input.safeParse(fields);
  if (error) throw new Error(`Found no valid input for ${name}: ${z.prettifyError(error)}`);
  return fields;
}

export interface Field {
  /** Names of properties, with 0 for an array's item. Variants of a union have the same path. */
  readonly path: readonly (string | number)[];
  readonly schema: z.ZodType;
  /** A whole input with this value in the field. It is valid if other fields could be found that go with the value. */
  inputWith(value: unknown): unknown;
}

/** Every field of a schema, at any depth and in every variant. An object or a union that several fields share is entered once. */
export function fieldsOf(schema: z.ZodType, entered: Set<z.ZodType> = new Set()): readonly Field[] {
  const inner = unwrapped(schema);
  if (entered.has(inner)) return [];
  entered.add(inner);
  return childrenOf(inner).flatMap((child) => [
    child,
    ...fieldsOf(child.schema, entered).map((field) => ({
      path: [...child.path, ...field.path],
      schema: field.schema,
      inputWith: (value: unknown) => child.inputWith(field.inputWith(value)),
    })),
  ]);
}

function childrenOf(parent: z.ZodType): readonly Field[] {
  const child = (path: Field["path"], schema: unknown, inputWith: Field["inputWith"]): Field => ({
    path,
    schema: schema as z.ZodType,
    inputWith,
  });
  if (parent instanceof z.ZodObject) {
    return Object.entries(parent.shape).map(([name, schema]) =>
      child([name], schema, (value) => completed(parent, { [name]: value })),
    );
  }
  if (parent instanceof z.ZodUnion) return parent.options.map((each) => child([], each, (value) => value));
  if (parent instanceof z.ZodArray) {
    const others = () => (candidates(parent)[0] as readonly unknown[]).slice(1);
    return [child([0], parent.element, (value) => [value, ...others()])];
  }
  if (!(parent instanceof z.ZodRecord)) return [];
  const key = keyOf(parent);
  return [child([key], parent.valueType, (value) => ({ [key]: value }))];
}
