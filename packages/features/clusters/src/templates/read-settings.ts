// Reads the sections `all`, `server` and `agent` of a template file.
import { didYouMean } from "@pi-controller/runtime";
import { matchKey } from "@pi-controller/runtime/yaml";
import { flannelBackends, type K3sSettings, k3sComponents } from "../contract/k3s-schemas.ts";
import type { Field, FileReader } from "./file-reader.ts";
import {
  allowedFlags,
  flagAliases,
  type K3sFlag,
  reasonAgainst,
  refusedArguments,
  refusedFlags,
} from "./k3s-flags.ts";
import { SECTIONS, type Section, type Template } from "./template.ts";

/** The values that we know. K3s may have newer ones. */
export const CHOICES: Readonly<Record<string, readonly string[]>> = {
  disable: [...k3sComponents, "runtimes", "gateway-api-crd"],
  "flannel-backend": flannelBackends,
  "egress-selector-mode": ["agent", "cluster", "pod", "disabled"],
  "secrets-encryption-provider": ["aescbc", "secretbox"],
};

const KNOWN_KEYS = [...allowedFlags.keys(), ...refusedFlags.keys(), ...flagAliases.keys()];

const K3S_NAME = /^[a-z][a-z\d-]{0,62}$/;
/** Other parts of a template, which end up among the settings if they are indented wrongly. */
const TEMPLATE_KEYS: readonly string[] = [
  ...SECTIONS,
  "name",
  "description",
  "manifests",
  "registries",
  "mirrors",
  "configs",
];

const LABEL_PREFIX = /^(?=.{1,253}$)[a-z\d]([a-z\d-]*[a-z\d])?(\.[a-z\d]([a-z\d-]*[a-z\d])?)*$/;
const LABEL_WORD = /^[a-z\d]([\w.-]{0,61}[a-z\d])?$/i;
/** The labels in Kubernetes' own domains that a kubelet may give its node (`IsKubeletLabel`). */
const KUBELET_LABELS = [
  /(^|\.)(kubelet|node)\.kubernetes\.io\//,
  /^(topology|failure-domain\.beta)\.kubernetes\.io\/(region|zone)$/,
  /^beta\.kubernetes\.io\/instance-type$/,
];

export function readSettings(reader: FileReader, field: Field | undefined, section: Section): K3sSettings {
  const settings: K3sSettings = {};
  for (const [key, entry] of reader.entries(field, allowedKey)) {
    const value = readValue(reader, key, entry);
    if (value !== undefined) settings[key] = value;
  }
  return settings;

  function allowedKey(typed: string, place: Field): string | undefined {
    // K3s appends to a list whose key ends in +. Every list of a template is appended anyway.
    const plain = typed.slice(0, 80).replace(/\+$/, "");
    const known = matchKey(plain, KNOWN_KEYS) ?? flagName(plain);
    const key = flagAliases.get(known) ?? known;
    const problem = problemOfKey(key, section);
    if (problem === undefined) return key;
    reader.report(place, problem);
    return undefined;
  }
}

function problemOfKey(key: string, section: Section): string | undefined {
  const reason = reasonAgainst(key, refusedFlags);
  if (reason !== undefined) return `cannot be set: ${reason}`;
  const flag = allowedFlags.get(key);
  if (flag === undefined) return problemOfUnknownKey(key);
  return flag.isForServers && section !== "server" ? "is only for servers: move it under server" : undefined;
}

/** An unknown key may be newer than this program, so it is refused only if it looks like a mistake or a secret. */
function problemOfUnknownKey(key: string): string | undefined {
  if (TEMPLATE_KEYS.includes(key)) return "is not a setting of K3s: check its indentation";
  const suggestion = didYouMean(key, [...allowedFlags.keys()]) || didYouMean(key, [...refusedFlags.keys()]);
  if (suggestion !== "" || !K3S_NAME.test(key)) return `is not a setting of K3s.${suggestion}`;
  return /(^|-)(token|secret|password|key)$/.test(key)
    ? "cannot be set: it looks like a secret, and plans show the values of settings"
    : undefined;
}

/** A warning for each key and value that goes to K3s unchecked. */
export function unknownSettingWarnings(template: Template): string[] {
  const advice =
    "is unknown to Pi-Controller, and is passed on unchecked. Make sure that your version of K3s has it";
  return SECTIONS.flatMap((section) =>
    Object.entries(template[section]).flatMap(([key, value]) => {
      if (!allowedFlags.has(key)) return [`${section}.${key} ${advice}`];
      const unknown = [value].flat().filter((each) => CHOICES[key]?.includes(String(each)) === false);
      return unknown.map((each) => `${each} in ${section}.${key} ${advice}`);
    }),
  );
}

/** K3s turns every value into `--key=value`, so an unknown switch or number works as text. */
function kindOf(key: string, { node }: Field): K3sFlag["kind"] {
  return allowedFlags.get(key)?.kind ?? (node.kind === "list" || key.endsWith("-arg") ? "arguments" : "text");
}

function readValue(reader: FileReader, key: string, field: Field): K3sSettings[string] | undefined {
  const kind = kindOf(key, field);
  const checked = (place: Field, text: string | undefined): string[] => {
    const problem = text === undefined ? undefined : problemOfValue(key, text);
    if (problem !== undefined) reader.report(place, problem);
    return text === undefined || problem !== undefined ? [] : [text];
  };
  if (kind === "switch") return reader.boolean(field);
  if (kind === "text" || kind === "number") return checked(field, reader.text(field))[0];
  const items = reader.items(field).flatMap((item) => {
    const text = reader.text(item);
    // An argument's value may have commas of its own, as in `system-reserved=cpu=100m,memory=200Mi`.
    const parts = kind === "arguments" ? [text?.replace(/^-+/, "")] : (text?.split(/\s*,\s*/) ?? []);
    return parts.flatMap((part) => checked(item, part));
  });
  return items.length === 0 ? undefined : items;
}

function problemOfValue(key: string, text: string): string | undefined {
  const kind = allowedFlags.get(key)?.kind;
  if (kind === undefined) return undefined;
  const choices = CHOICES[key];
  if (choices !== undefined && !choices.includes(text)) {
    const suggestion = didYouMean(text, choices);
    // The firewall must know the ports of Flannel's backend.
    const mayBeNewer = key !== "flannel-backend" && suggestion === "" && K3S_NAME.test(text);
    return mayBeNewer ? undefined : `must be one of ${choices.join(", ")}.${suggestion}`;
  }
  if (kind === "arguments") return problemOfArgument(key, text);
  if (kind === "number") return /^\d{1,6}$/.test(text) ? undefined : "must be a whole number";
  if (key === "node-label") return problemOfLabel(text);
  if (key === "service-node-port-range") return problemOfNodePorts(text);
  if (key === "node-taint" && !/^[\w./-]+(=[\w.-]*)?:(NoSchedule|PreferNoSchedule|NoExecute)$/.test(text))
    return "must look like key=value:NoSchedule";
  if (key === "write-kubeconfig-mode" && !/^0?[46][046]0$/.test(text))
    return "must be a mode such as 0640, or every job on a server could take over the cluster. Add write-kubeconfig-group";
  return text === "" ? "has an empty item" : undefined;
}

function problemOfArgument(key: string, text: string): string | undefined {
  // K3s appends to a flag's value with `+=`, and prepends with `-=`.
  const [, typed, value = ""] = /^([a-z](?:[\w-]*[a-z\d])?)[+-]?(?:=(.*))?$/i.exec(text) ?? [];
  if (typed === undefined) return "must look like flag=value, with one flag in each item";
  const name = flagName(typed);
  const reason = reasonAgainst(name, refusedArguments[key]);
  if (reason !== undefined) return `cannot set ${name}: ${reason}`;
  if (name === "feature-gates" && /\bDynamicResourceAllocation\s*=\s*[f0]/i.test(value))
    return "cannot turn off DynamicResourceAllocation: pods get their pins through it";
  return undefined;
}

/** The kubelet does not start with a label that it may not set, or that is malformed. */
function problemOfLabel(text: string): string | undefined {
  const [, key, prefix = "", name = "", value = ""] =
    /^((?:([\w.-]+)\/)?([\w.-]+))=([\w.-]*)$/.exec(text) ?? [];
  if (key === undefined) return "must look like key=value";
  if (prefix === "pi-controller.io") return `cannot set ${key}: Pi-Controller sets those labels`;
  if (prefix !== "" && !LABEL_PREFIX.test(prefix))
    return `cannot set ${key}: the part before the slash must be a domain name in lower case`;
  if (!LABEL_WORD.test(name) || (value !== "" && !LABEL_WORD.test(value)))
    return `cannot set ${key}: its name and value must start and end with a letter or digit, and have at most 63 characters`;
  if (/^(beta\.)?kubernetes\.io\/(hostname|os|arch)$/.test(key))
    return `cannot set ${key}: each node sets its own`;
  if (/(^|\.)(kubernetes|k8s)\.io$/.test(prefix) && !KUBELET_LABELS.some((allowed) => allowed.test(key)))
    return `cannot set ${key}: the kubelet does not start with that label. Use kubectl label`;
  return undefined;
}

/** Node ports never reach the firewall's `input` chain, so those outside the range that it filters would be open to all. */
function problemOfNodePorts(text: string): string | undefined {
  const [, first, last] = /^(\d+)-(\d+)$/.exec(text) ?? [];
  return Number(first) >= 30_000 && Number(first) <= Number(last) && Number(last) <= 32_767
    ? undefined
    : "must be a range within 30000-32767, because the firewall protects only those node ports";
}

/** Kubernetes reads an underscore in a flag as a hyphen. */
function flagName(typed: string): string {
  return typed.toLowerCase().replace(/^-+/, "").replaceAll("_", "-");
}
