import { MAX_FUNCTIONS } from "../../runtime/spec.ts";
import type { Binding, ClassSpec, FunctionSpec, Package } from "../model.ts";
import { nameOf } from "../names.ts";
import type { Field, Fields } from "./field.ts";
import { readFunction } from "./function.ts";
import * as values from "./values.ts";
import { read, readList, readUnique } from "./values.ts";

/** The version of a package whose file names none. */
export const DEFAULT_VERSION = "latest";
export const SET_BY_THE_MESH = "it is set by the mesh";

export const CONSISTENCY_MODELS = {
  NONE: "none",
  READ_YOUR_WRITE: "read-your-write",
  BOUNDED_STALENESS: "bounded-staleness",
  STRONG: "strong",
} as const;

const access = values.choice({ PUBLIC: "public", INTERNAL: "internal", PRIVATE: "private" });

/** Reads the fields that say which package this is. */
export function readHeader(fields: Fields): Omit<Package, "classes" | "functions"> {
  const name = values.packageName(fields.required("name"));
  const metadata = fields.optional("metadata")?.object(readMetadata);
  return {
    name,
    version: read(fields.optional("version"), values.version) ?? DEFAULT_VERSION,
    description: read(fields.optional("description"), values.description) ?? metadata?.description ?? "",
    author: metadata?.author ?? "",
    tags: metadata?.tags ?? [],
    dependencies: readUnique(fields.optional("dependencies"), 32, readDependency, (each) => each.name),
  };
}

/** Reads the classes and functions of a package in the layout of oaas-rs. */
export function readContents(fields: Fields): Pick<Package, "classes" | "functions"> {
  const functions = readUnique(fields.optional("functions"), MAX_FUNCTIONS, readFunction, ({ name }) => name);
  const classes = readUnique(
    fields.optional("classes"),
    64,
    (field) => field.object((nested) => readClass(nested, functions)),
    ({ key }) => nameOf(key),
  );
  return { classes, functions };
}

function readMetadata(fields: Fields): Pick<Package, "author" | "description" | "tags"> {
  fields.ignore(SET_BY_THE_MESH, "created_at", "updated_at");
  return {
    author: fields.optional("author")?.text() ?? "",
    description: read(fields.optional("description"), values.description) ?? "",
    tags: readList(fields.optional("tags"), 32, (tag) => tag.text(64)),
  };
}

function readDependency(field: Field): Package["dependencies"][number] {
  const [, name, version] = /^([A-Za-z0-9][\w.-]*)(?:@([\w.+-]+))?$/.exec(field.text(104)) ?? [];
  return name === undefined ? field.fail("must be a package, as NAME or NAME@VERSION") : { name, version };
}

function readClass(fields: Fields, functions: readonly FunctionSpec[]): ClassSpec {
  const key = values.key(fields.required("key"));
  const bindings = readUnique(
    fields.optional("function_bindings"),
    MAX_FUNCTIONS,
    (field) => field.object((nested) => readBinding(nested, functions)),
    ({ name }) => name,
  );
  const state = fields.optional("state_spec")?.object(readState);
  // A class without functions is there only for its objects.
  const needsObjects = bindings.length === 0 || bindings.some(({ isStateless }) => !isStateless);
  return {
    key,
    description: read(fields.optional("description"), values.description) ?? "",
    state: state ?? (needsObjects ? { consistency: "none" } : null),
    bindings,
  };
}

function readState(fields: Fields): NonNullable<ClassSpec["state"]> {
  fields.ignore("objects are maps from arbitrary keys to bytes", "key_specs", "serialization_format");
  fields.ignore("objects are always kept on disk, in Valkey or etcd", "default_provider", "persistent");
  return {
    consistency: read(fields.optional("consistency_model"), values.choice(CONSISTENCY_MODELS)) ?? "none",
  };
}

function readBinding(fields: Fields, functions: readonly FunctionSpec[]): Binding {
  const keyField = fields.required("function_key");
  const functionKey = values.key(keyField);
  if (!functions.some(({ key }) => key === functionKey))
    keyField.fail(`names ${functionKey}, which is not among this package's functions`);
  fields.ignore("calls are not checked against it", "parameters");
  return {
    name: values.key(fields.required("name")),
    functionKey,
    access: read(fields.optional("access_modifier"), access) ?? "public",
    isStateless: read(fields.optional("stateless"), values.boolean) ?? false,
  };
}
