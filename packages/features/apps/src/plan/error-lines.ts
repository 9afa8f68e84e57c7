// Finds the line of a mistake in a Compose file. Compose names none, or first that of the block around it.
// Only for files that are refused anyway, since Compose has another parser, and may know newer settings.
import { didYouMean } from "@pi-controller/runtime";
import { parseGoYaml, type TypedEntry, type TypedNode } from "@pi-controller/runtime/yaml";
import type { AppFile, NodePlan } from "../contract/index.ts";
import { textOf } from "../files/index.ts";

type Kinds = ReadonlyMap<string, readonly TypedNode["kind"][]>;

const kindsOf = (table: Readonly<Record<string, string>>): Kinds =>
  new Map(
    Object.entries(table).flatMap(([kinds, keys]) =>
      keys.split(/\s+/).map((key) => [key, kinds.split(" ") as TypedNode["kind"][]]),
    ),
  );
const TOP_LEVEL = kindsOf({
  scalar: "name version",
  list: "include",
  map: "services volumes networks secrets configs models jobs",
});
/** As of Compose 5.5. */
const SERVICE = kindsOf({
  scalar: `image restart container_name hostname domainname user working_dir network_mode platform privileged init read_only tty
    stdin_open attach scale runtime isolation mac_address ipc pid uts cgroup cgroup_parent userns_mode use_api_socket pull_policy
    pull_refresh_after stop_grace_period stop_signal cpus cpuset cpu_count cpu_percent cpu_shares cpu_quota cpu_period cpu_rt_period
    cpu_rt_runtime mem_limit mem_reservation mem_swappiness memswap_limit shm_size pids_limit oom_kill_disable oom_score_adj
    umask`,
  list: `ports volumes devices secrets configs profiles expose cap_add cap_drop security_opt group_add links external_links
    volumes_from dns_opt device_cgroup_rules pre_start post_start pre_stop`,
  map: "healthcheck logging deploy develop ulimits storage_opt blkio_config credential_spec provider",
  "list map": "environment labels depends_on networks extra_hosts sysctls annotations models",
  "scalar list": "command entrypoint env_file label_file dns dns_search tmpfs gpus",
  "scalar map": "build extends",
});
const FORMS = {
  scalar: "a single value",
  list: 'a list of lines that start with "- "',
  map: 'indented lines of "name: value"',
};
/** The first setting that Compose's error names, such as `services.web.ports[0]` or `service "web"`. */
const SETTING =
  /\b(?:services|volumes|networks|secrets|configs)(?:\.[\w-]+|\.?\[[\w-]+\])+|\bservice "[\w.-]+"/;

const entriesOf = (node: TypedNode): readonly TypedEntry[] => (node.kind === "map" ? node.entries : []);
const unknownKey = (key: string, place: string, known: Kinds | undefined): string =>
  `Compose has no setting ${key} ${place}.${didYouMean(key, [...(known?.keys() ?? [])]) || " Check its spelling and indentation."}`;

/** The first mistake of each file, as far as it shows without Compose. */
export function findMistakes(composeFiles: readonly AppFile[]): NodePlan["refusals"] {
  return composeFiles.flatMap((file) => {
    const text = textOf(file);
    const { errorLine, roots } = parseGoYaml(text);
    const [mistake] =
      errorLine === undefined
        ? roots.flatMap((root) => [...mistakesIn(root, [])])
        : [{ line: errorLine, text: undefined }];
    if (mistake === undefined) return [];
    // A no-break space makes its line a part of the one before.
    const odd = text
      .split("\n")
      .slice(mistake.line - 1, mistake.line + 1)
      .findIndex((line) => /^ *(?:[\t\u00A0]\s*\w+:|\w+:\u00A0)/.test(line));
    const problem = mistake.text
      ? `: ${mistake.text}`
      : " is not valid YAML. Check its indentation and quotes.";
    const place =
      odd < 0
        ? mistake.line + problem
        : `${mistake.line + odd} has a tab or a no-break space. Use plain spaces.`;
    return { cause: "file" as const, message: `${file.path}, line ${place}`.slice(0, 1_024) };
  });
}

function* mistakesIn(node: TypedNode, path: readonly string[]): Generator<{ line: number; text: string }> {
  const known = knownAt(path);
  const seen = new Set<string>();
  for (const { key, line, tag, value } of entriesOf(node)) {
    const name = [...path, key].join(".");
    const kinds = path.join() === "services" ? (["map"] as const) : known?.get(key);
    const isEmpty = value.kind === "scalar" && value.value === null;
    if (seen.has(key)) yield { line, text: `${name} appears twice. Keep one.` };
    seen.add(key);
    if (key.startsWith("x-") || tag !== undefined) continue;
    if (known !== undefined && kinds === undefined)
      yield { line, text: unknownKey(key, placeOf(path), known) };
    else if (kinds?.some((kind) => kind === value.kind) === false && !isEmpty)
      yield { line, text: `${name} must be ${kinds.map((kind) => FORMS[kind]).join(", or ")}.` };
    yield* mistakesIn(value, [...path, key]);
  }
}

const knownAt = (path: readonly string[]): Kinds | undefined =>
  path.length === 0 ? TOP_LEVEL : path.length === 2 && path[0] === "services" ? SERVICE : undefined;
const placeOf = (path: readonly string[]): string =>
  path.length === 0 ? "at the top level" : `in ${path.join(".")}`;

/** @param error of Compose, with relative paths @returns it in plain words, with the line of the setting that it names, if any */
export function withLine(error: string, composeFiles: readonly AppFile[]): string | undefined {
  const [, name, reason = error] = /^validating (.+?): ([^]*)/.exec(error) ?? [];
  const [, unknown] = /additional propert(?:y|ies) '?([^\s',]+)/i.exec(reason) ?? [];
  const path =
    SETTING.exec(reason)?.[0]
      .replace("service ", "services.")
      .match(/[\w-]+/g) ?? [];
  const plain = reason
    .replace(/\ban? array\b/, FORMS.list)
    .replace(/\ban? (?:mapping|object)\b/, FORMS.map)
    .replace(
      /unexpected type map.*/,
      'has the form "- NAME: value". Write "- NAME=value", or leave out the dash',
    )
    .replaceAll(
      /error while interpolating |failed to cast to expected type: |strconv\.\w+: |: invalid compose project/g,
      "",
    );
  const text = unknown === undefined ? plain : unknownKey(unknown, placeOf(path), knownAt(path));
  for (const file of composeFiles.filter((each) => name === undefined || each.path === name)) {
    const keys = unknown === undefined ? path : [...path, unknown];
    const line = parseGoYaml(textOf(file))
      .roots.map((root) => lineOf(root, keys))
      .find(Boolean);
    if (line !== undefined) return `${file.path}, line ${line}: ${text}`;
  }
  return undefined;
}

function lineOf(node: TypedNode | undefined, [key, ...rest]: readonly string[]): number | undefined {
  const entry = node && entriesOf(node).find((each) => each.key === key);
  const value = node?.kind === "list" ? node.items[Number(key)] : entry?.value;
  return rest.length === 0 ? (entry ?? value)?.line : lineOf(value, rest);
}
