// Checks of the files as they were written, for what Compose's output no longer shows.
import { parseTypedYaml } from "@pi-controller/runtime/yaml";
import { wrongFileKind } from "@pi-controller/schema";
import { type AppFile, serviceNameSchema } from "../contract/index.ts";
import { type Reference, readEnvFile, type SecretFile, textOf, variablesOf } from "../files/index.ts";
import { findMistakes, withLine } from "./error-lines.ts";
import { type ComposeApp, type Finding, listed, refusal, remark } from "./facts.ts";

const MAX_SERVICES = 100;
const RESTART_POLICY = /^(?:|no|none|always|unless-stopped|on-failure)(?::\d+)?$/;
/** From the parser of older and of newer releases of Compose. */
const YAML_ERROR = /(?:^|\s)(?:yaml: |go-yaml )|^services must be a mapping/;

/** Recognises a file that is meant for another command. */
export function* checkFileKinds(composeFiles: readonly AppFile[]): Generator<Finding> {
  for (const file of composeFiles) {
    const { topKeys } = parseTypedYaml(textOf(file), []);
    const otherKind = topKeys.includes("services") ? undefined : wrongFileKind(topKeys, "compose");
    if (otherKind !== undefined) yield refusal("file", `${file.path} ${otherKind}`);
  }
}

export function* checkServices(
  { config: { services } }: ComposeApp,
  composeFiles: readonly AppFile[],
): Generator<Finding> {
  if (services.length === 0)
    yield refusal(
      "file",
      "The Compose file has no services to run. If they all have profiles, choose a profile.",
    );
  if (services.length > MAX_SERVICES)
    yield refusal("file", `The Compose file has ${services.length} services; the limit is ${MAX_SERVICES}.`);
  for (const { name, restart = "" } of services) {
    // Compose accepts any text, and Docker refuses it only once the old containers are gone.
    if (!RESTART_POLICY.test(restart)) {
      const mistake = `services.${name}.restart must be "no", always, on-failure or unless-stopped.`;
      yield refusal("file", withLine(mistake, composeFiles) ?? mistake);
    }
    if (!serviceNameSchema.safeParse(name).success)
      yield refusal(
        "file",
        `The service name ${name} must start with a letter or digit, and have at most 63 characters.`,
      );
  }
  const unguarded = services.filter(
    ({ restart, deploy }) => (restart ?? deploy.restart_policy) === undefined,
  );
  if (unguarded.length > 0)
    yield remark(
      `Docker does not restart ${listed(unguarded.map(({ name }) => name))} after a crash. To change that, add "restart: unless-stopped".`,
    );
}

/** Refuses paths that would lead somewhere else on the node than the user expects. */
export function* checkReferences(references: readonly Reference[]): Generator<Finding> {
  for (const { use, place, written, unset, service } of references) {
    const subject = `${service ?? "The Compose file"} uses ${written}`;
    const isReadByCompose = use === "compose" || use === "variables" || use === "labels";
    if (unset.length > 0) yield refusal("file", `${subject}, but .env does not set ${listed(unset)}.`);
    else if (place === "above")
      yield refusal(
        "file",
        `${subject}, which is outside the app's folder. Move it beside the Compose file.`,
      );
    else if (place === "host" && isReadByCompose)
      yield refusal(
        "file",
        `${subject}, which is not among the app's files. Put it beside the Compose file, and use a relative path.`,
      );
    else if (/^(?:~|\$\{?HOME\b)/.test(written))
      yield remark(`${subject}, which is in root's home folder on the node, not in yours.`);
  }
}

/** Warns of variables that Compose replaces with nothing. */
export function* checkVariables(
  unsetVariables: readonly string[],
  composeFiles: readonly AppFile[],
  secretFiles: readonly SecretFile[],
): Generator<Finding> {
  // Compose also warns of what follows a `$` in a password, so only the names in Compose files are repeated.
  const written = new Set(composeFiles.flatMap((file) => textOf(file).match(/(?<=\$\{?)\w+/g) ?? []));
  const names = unsetVariables.filter((name) => written.has(name));
  if (names.length > 0)
    yield remark(`These variables are not set in .env, and will be empty: ${listed(names)}.`);
  const variables = variablesOf(secretFiles.find(({ path }) => path === ".env")?.text ?? "");
  for (const { path, text } of secretFiles.filter(({ hasVariables }) => hasVariables)) {
    for (const { name, unset } of readEnvFile(text, variables)) {
      if (unset.some((variable) => unsetVariables.includes(variable)))
        yield remark(
          `${name} in ${path} loses the word after its $, which Compose reads as a variable. To keep it, put the value in single quotes.`,
        );
    }
  }
}

/**
 * Words an error of Compose for the user. The result is not masked yet.
 *
 * @param folder the absolute path of the app's folder, which the user does not know
 */
export function explainComposeError(
  error: string,
  folder: string,
  {
    composeFiles,
    secretFiles,
  }: { readonly composeFiles: readonly AppFile[]; readonly secretFiles: readonly SecretFile[] },
): Finding {
  const message = error.replaceAll(`${folder}/`, "");
  const [mistake] = YAML_ERROR.test(message) ? findMistakes(composeFiles) : [];
  if (mistake !== undefined) return mistake;
  const [, missing] = /(?:stat|open) ([^\n:]+): no such file or directory/.exec(message) ?? [];
  if (missing !== undefined)
    return refusal("file", `The Compose file needs ${missing}, which is not among the app's files.`);
  // Compose quotes the line that it cannot parse, and no mask knows the secret in a broken line.
  const broken = secretFiles.find(({ path }) => message.includes(`${path}: `));
  const [, line] = /line (\d+): (?:unexpected character|key cannot)/.exec(message) ?? [];
  if (broken === undefined && line === undefined && !message.includes("unterminated quoted value"))
    return refusal(
      "file",
      (withLine(message, composeFiles) ?? `Compose rejects the file: ${message}`).replaceAll(
        /\s*\n\s*/g,
        " ",
      ),
    );
  const problem = message.includes("unterminated quoted value")
    ? "has a quote that is never closed"
    : `is invalid${line === undefined ? "" : ` at line ${line}`}`;
  return refusal(
    "file",
    `${broken?.path ?? "A file of variables"} ${problem}. Write each line as NAME=VALUE, with single quotes around a value that has special characters.`,
  );
}
