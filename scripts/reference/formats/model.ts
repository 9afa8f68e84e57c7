// Describes a file that users write. Its tables in the manual and its JSON Schema both come from this.

export type Shape =
  /** Any single value, since `room: 1` is read as text. */
  | { readonly kind: "text" }
  | { readonly kind: "boolean" }
  /** Any JSON value but null, as a flag has. */
  | { readonly kind: "json" }
  /** A number, or text with a number in it, such as `21,5`, `2h` or `GPIO17`. `name` is what the manual calls it. */
  | { readonly kind: "number"; readonly name: string; readonly minimum?: number; readonly maximum?: number }
  /** `isOpen`: other words may stand for these, as `Mon-Fri` does. */
  | { readonly kind: "choice"; readonly choices: readonly string[]; readonly isOpen?: boolean }
  /** `takesOne`: a single value counts as a list. */
  | { readonly kind: "list"; readonly of: Shape; readonly takesOne: boolean }
  /** A map whose keys the user chooses. */
  | { readonly kind: "map"; readonly of: Shape }
  | { readonly kind: "either"; readonly options: readonly Shape[] }
  | ObjectShape;

export interface ObjectShape {
  readonly kind: "object";
  /** The heading of its table. No other object in the same format has it. */
  readonly title: string;
  readonly fields: readonly FileField[];
  /** Accepted, but not shown or completed. */
  readonly ignoredKeys?: readonly string[];
  /** It can also be written as on the command line, such as `placement: all`. */
  readonly takesText?: boolean;
}

export interface FileField {
  readonly key: string;
  readonly aliases?: readonly string[];
  readonly shape: Shape;
  /** Plain text, with code in backticks. */
  readonly meaning: string;
  readonly isRequired?: boolean;
  readonly defaultValue?: unknown;
}

export interface FileFormat {
  readonly title: string;
  readonly root: Shape;
  /** Whether a key without a value counts as left out. */
  readonly allowsEmptyValues?: boolean;
}

export const text: Shape = { kind: "text" };
export const boolean: Shape = { kind: "boolean" };

export function quantity(name: string): Shape {
  return { kind: "number", name };
}

export function integer(minimum: number, maximum: number): Shape {
  return { kind: "number", name: "whole number", minimum, maximum };
}

export function choice(...choices: readonly string[]): Shape {
  return { kind: "choice", choices };
}

export function listOf(of: Shape): Shape {
  return { kind: "list", of, takesOne: true };
}

export function mapOf(of: Shape): Shape {
  return { kind: "map", of };
}

export function either(...options: readonly Shape[]): Shape {
  return { kind: "either", options };
}

export function object(
  title: string,
  fields: readonly FileField[],
  ignoredKeys: readonly string[] = [],
): ObjectShape {
  return { kind: "object", title, fields, ignoredKeys };
}

/** @param keys the key, followed by its aliases, separated by blanks */
export function optional(keys: string, shape: Shape, meaning: string, defaultValue?: unknown): FileField {
  const [key = "", ...aliases] = keys.split(" ");
  return { key, aliases, shape, meaning, defaultValue };
}

export function required(keys: string, shape: Shape, meaning: string): FileField {
  return { ...optional(keys, shape, meaning), isRequired: true };
}

/** All objects in a shape, each once, parents first. */
export function objectsIn(root: Shape): ObjectShape[] {
  const found = new Set<ObjectShape>();
  const visit = (shape: Shape): void => {
    if (shape.kind === "list" || shape.kind === "map") visit(shape.of);
    if (shape.kind === "either") for (const option of shape.options) visit(option);
    // An object may contain itself, as a condition does.
    if (shape.kind !== "object" || found.has(shape)) return;
    found.add(shape);
    for (const field of shape.fields) visit(field.shape);
  };
  visit(root);
  return [...found];
}

/** The anchor of an object's heading, and its name among the definitions of a schema. */
export function idOf({ title }: ObjectShape): string {
  return title
    .toLowerCase()
    .replaceAll(/[^\w -]/g, "")
    .replaceAll(" ", "-");
}
