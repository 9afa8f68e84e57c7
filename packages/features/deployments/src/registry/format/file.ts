// Translates the files that users write into the model. docs/reference/packages.md describes them.
import { parseTypedYaml } from "@pi-controller/runtime/yaml";
import { MeshError, wrongFileKind } from "@pi-controller/schema";
import type { ClassSpec, DeploymentRequest, Package } from "../model.ts";
import { nameOf } from "../names.ts";
import {
  DEFAULT_STORE,
  type PackageLookup,
  readDeployment,
  readRequirements,
  readStore,
  readTargets,
} from "./deployment.ts";
import { Field, type Fields, type Reading } from "./field.ts";
import { blankFunction, readFlatSettings } from "./function.ts";
import { CONSISTENCY_MODELS, readContents, readHeader } from "./package.ts";
import * as values from "./values.ts";

export interface Definitions {
  readonly package: Package | undefined;
  readonly deployments: readonly DeploymentRequest[];
}

export interface ParsedFile extends Definitions {
  /** One sentence for each field that has no effect. */
  readonly warnings: readonly string[];
}

/** The key and the binding of the only function of a web app. */
const WEB_FUNCTION = "web";
export const MAX_DEPLOYMENTS = 100;
/** Keys where users often forget the space after the colon. */
const COMMON_KEYS = [
  ...["name", "version", "image", "port", "availability", "throughput", "clusters", "state", "key"],
  ...["container_image", "function_key", "function_type", "package_name", "class_key", "description", "host"],
];

const consistency = values.choice(
  { false: null, no: null, true: "none", yes: "none", ...CONSISTENCY_MODELS },
  "true, false or strong",
);

/**
 * Reads YAML or JSON: a package with or without deployments, one deployment, a list of them, or the short form of a web app.
 *
 * @param findPackage finds the stored packages that deployments refer to
 * @throws MeshError INVALID_ARGUMENT naming the line and the field; the errors of `findPackage`
 */
export function parseFile(text: string, findPackage: PackageLookup): ParsedFile {
  const { problems, root, topKeys } = parseTypedYaml(text, COMMON_KEYS);
  const otherKind = wrongFileKind(topKeys, "app");
  if (otherKind !== undefined) throw new MeshError("INVALID_ARGUMENT", `The file ${otherKind}`);
  const [problem] = problems;
  if (problem !== undefined)
    throw new MeshError("INVALID_ARGUMENT", `Line ${problem.line} ${problem.message}`);
  if (root === undefined) throw new MeshError("INVALID_ARGUMENT", "The file is empty");
  const reading: Reading = { warnings: [], length: 0, isStrict: false };
  const file = new Field(root, reading);
  const definitions =
    root.kind === "list"
      ? { package: undefined, deployments: readDeployments(file, findPackage) }
      : file.object((fields) => readDefinitions(fields, findPackage, reading));
  return { ...definitions, warnings: reading.warnings };
}

function readDefinitions(fields: Fields, findPackage: PackageLookup, reading: Reading): Definitions {
  if (fields.has("package_name", "class_key"))
    return { package: undefined, deployments: [readDeployment(fields, findPackage)] };
  if (fields.has("classes", "functions", "deployments")) return readPackageFile(fields, findPackage);
  reading.isStrict = true;
  return readWebApp(fields);
}

function readDeployments(
  field: Field | undefined,
  findPackage: PackageLookup,
  defaultPackage?: string,
): DeploymentRequest[] {
  return values.readUnique(
    field,
    MAX_DEPLOYMENTS,
    (item) => item.object((fields) => readDeployment(fields, findPackage, defaultPackage)),
    ({ name }) => name,
  );
}

/** oaas-rs also uses this layout without classes and functions, to deploy a stored package. That must not replace it. */
function readPackageFile(fields: Fields, findStored: PackageLookup): Definitions {
  const own: Package = { ...readHeader(fields), ...readContents(fields) };
  const hasContents = own.classes.length + own.functions.length > 0;
  const ownVersion = fields.has("version") || hasContents ? own.version : undefined;
  const findPackage: PackageLookup = (name, version = name === own.name ? ownVersion : undefined) =>
    hasContents && name === own.name && version === own.version ? own : findStored(name, version);
  return {
    package: hasContents ? own : undefined,
    deployments: readDeployments(fields.optional("deployments"), findPackage, own.name),
  };
}

/** The short form: one container, which becomes a package, a class and a deployment of the same name. */
function readWebApp(fields: Fields): Definitions {
  const header = readHeader(fields);
  const key = values.key(fields.required("name"));
  fields.required("image", "container_image");
  const web = readFlatSettings(fields, blankFunction(WEB_FUNCTION, { protocol: "http" }));
  const store = fields.optional("store")?.object(readStore);
  const stated = values.read(fields.optional("state"), consistency);
  const model = stated === undefined && store !== undefined ? "none" : stated;
  const spec: ClassSpec = {
    key,
    description: header.description,
    state: model ? { consistency: model } : null,
    bindings: [{ name: WEB_FUNCTION, functionKey: web.key, access: "public", isStateless: true }],
  };
  const request: DeploymentRequest = {
    key,
    name: nameOf(key),
    package: { name: header.name, version: header.version },
    class: spec,
    functions: [web],
    ...readTargets(fields),
    requirements: readRequirements(fields),
    store: store ?? DEFAULT_STORE,
  };
  return { package: { ...header, classes: [spec], functions: [web] }, deployments: [request] };
}
