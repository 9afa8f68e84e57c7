// The page of the files that users write, and their JSON Schemas.
import { appFormat } from "./formats/app.ts";
import { cardFormat } from "./formats/card.ts";
import { homeFormat } from "./formats/home.ts";
import { jobFormat } from "./formats/job.ts";
import { jsonSchemaOf } from "./formats/json-schema.ts";
import { type FileField, type FileFormat, idOf, objectsIn, type Shape } from "./formats/model.ts";
import { templateFormat } from "./formats/template.ts";
import { code, codeList, page, prose, section, subsection, table } from "./markdown.ts";
import { count } from "./quantities.ts";

const INTRODUCTION = `The fields of the files that you write. All are YAML, and so may also be JSON.

- Keys and choices may be in any case, with or without hyphens or underscores: \`min_scale\`, \`min-scale\` and \`minScale\` are the same key.
  Where a table lists several keys in a row, use one of them.
- A **duration** has a unit, such as \`500ms\`, \`30s\`, \`10m\` or \`2h\`. Under a key that names its unit, such as \`maxOnSeconds\`, a plain number
  works too. Ranges and defaults in the tables are in that unit.
- A **size** has a unit, such as \`64M\` or \`2Gi\`.
- **Yes or no** is \`yes\`, \`true\` or \`on\`, or their opposites.`;

const EDITORS = `An editor can complete the fields of home files, job files, app files and cluster templates, explain them, and mark unknown keys and wrong types. This works in
editors that use the YAML language server, such as VS Code with Red Hat's YAML extension, Neovim and Zed.

Every node serves the JSON Schemas \`home.json\`, \`job.json\`, \`app.json\` and \`template.json\` at \`https://NODE:8080/manual/schemas/\`. Name one in the file's first
line:

\`\`\`text
# yaml-language-server: $schema=https://pi-a.local:8080/manual/schemas/home.json
\`\`\`

Many editors do not trust the mesh's certificate, even if your browser does. In that case, open the address in your browser and save the schema
beside your file. You can also download it with the mesh's root certificate, which [API](api.md#examples) shows how to get:

<!-- example: only parsed, as it takes a node with that name -->

\`\`\`sh
curl --cacert root.pem -O https://pi-a.local:8080/manual/schemas/home.json
\`\`\`

Then name the copy, and save it again after an upgrade:

\`\`\`text
# yaml-language-server: $schema=./home.json
\`\`\`

A schema does not check what is inside a text, how fields combine, or whether a node or device exists. For that, use \`--dry-run\`.`;

export function fileFormatsPage(): string {
  return page(
    "File formats",
    INTRODUCTION,
    section("Completion in editors", EDITORS),
    section(
      "Home file",
      "The devices, rules, jobs, apps, users and settings that `pictl apply` reads and `pictl export` prints. See [The home file](../guides/home-file.md).",
      ...tablesOf(homeFormat()),
    ),
    section(
      "Job file",
      "One job for `pictl run -f`. Its keys are that command's flags, and so differ from those of a job in a home file. See [Jobs](../guides/jobs.md#job-files).",
      ...tablesOf(jobFormat()),
    ),
    section(
      "App file",
      "What `pictl apps apply` reads: a [web app](#web-app), a [package](#package), a [deployment](#deployment), or a list of deployments. " +
        "Wherever a field takes a list, a single value works too. See [Packages and deployments](packages.md).",
      ...tablesOf(appFormat),
    ),
    section(
      "Cluster template",
      "What `pictl clusters templates apply` reads. K3s' documentation explains its settings. See [Templates](clusters.md#templates).",
      ...tablesOf(templateFormat),
    ),
    section(
      "The card's pi-controller.yaml",
      "The settings on a card's boot partition, which the Pi reads at each boot. A setting that you leave out stays as it is on the Pi.",
      ...tablesOf(cardFormat),
    ),
  );
}

/** @returns the text of each JSON Schema, by its path in the repository */
export function schemaFiles(): Record<string, string> {
  const formats = Object.entries({
    home: homeFormat(),
    job: jobFormat(),
    app: appFormat,
    template: templateFormat,
  });
  return Object.fromEntries(
    formats.map(([name, format]) => [
      `docs/schemas/${name}.json`,
      `${JSON.stringify(jsonSchemaOf(format), null, 2)}\n`,
    ]),
  );
}

function tablesOf({ root }: FileFormat): string[] {
  return objectsIn(root).map(({ fields, ignoredKeys = [], title }) =>
    subsection(
      title,
      table(["key", "type", "default", "meaning"], fields.map(rowOf)),
      ignoredKeys.length === 0
        ? ""
        : `Accepted from files of oaas-rs, without effect: ${codeList(ignoredKeys)}.`,
    ),
  );
}

function rowOf(field: FileField): readonly string[] {
  const { aliases = [], key, meaning, shape } = field;
  return [codeList([key, ...aliases]), typeOf(shape), defaultOf(field), prose(meaning)];
}

function defaultOf({ defaultValue, isRequired }: FileField): string {
  if (isRequired === true) return "required";
  if (defaultValue === undefined) return "";
  if (typeof defaultValue === "boolean") return defaultValue ? "yes" : "no";
  const text = JSON.stringify(defaultValue).replaceAll('":', ": ").replaceAll('"', "");
  return text === "[]" || text === "{}" ? "" : code(text);
}

function typeOf(shape: Shape): string {
  switch (shape.kind) {
    case "text":
      return "text";
    case "json":
      return "any JSON value";
    case "boolean":
      return "yes or no";
    case "number": {
      const { maximum, minimum, name } = shape;
      if (minimum === undefined) return maximum === undefined ? name : `${name}, up to ${count(maximum)}`;
      if (minimum === maximum) return count(minimum);
      return maximum === undefined
        ? `${name}, ${count(minimum)} or more`
        : `${name}, ${count(minimum)} to ${count(maximum)}`;
    }
    case "choice":
      return codeList(shape.choices);
    case "list":
      return `list of ${typeOf(shape.of)}`;
    case "map":
      return `map of ${typeOf(shape.of)}`;
    case "either":
      return [...new Set(shape.options.map(typeOf))].join(" or ");
    case "object":
      // The members of a union need only the value that tells them apart.
      return `[${shape.title.replace(/^.*: /, "")}](#${idOf(shape)})`;
  }
}
