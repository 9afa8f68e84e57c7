// Fields that people know from Docker, Compose and Kubernetes. An app that started without them would lose data or misbehave.
import { matchKey } from "@pi-controller/runtime/yaml";

/** What to do instead, and the keys that it applies to. */
const UNSUPPORTED: readonly (readonly [advice: string, keys: readonly string[]])[] = [
  [
    "keep files in volumes, a list of NAME:/PATH beside the image",
    ["volumes", "volume", "volume_mounts", "volumes_from", "mounts", "tmpfs", "storage", "persistence"],
  ],
  ["ask for pins and buses under placement", ["devices", "device", "gpus"]],
  [
    "an app has one port. To open it in a browser, set host beside the image",
    [
      "host",
      "hosts",
      "hostname",
      "domain",
      "ingress",
      "expose",
      "host_port",
      "host_network",
      "network_mode",
      "networks",
    ],
  ],
  ["containers use the cluster's DNS", ["dns", "extra_hosts"]],
  [
    "a container runs with its image's user and directory, and without extra privileges",
    ["user", "working_dir", "privileged", "cap_add", "cap_drop", "security_context", "read_only", "sysctls"],
  ],
  ["set variables under env", ["environment", "env_file", "env_from", "secrets", "configs"]],
  ["use command and args", ["entrypoint"]],
  ["use health_path", ["healthcheck", "liveness_probe", "readiness_probe"]],
  ["use cpu_request, cpu_limit, memory_request and memory_limit", ["resources", "mem_limit", "cpus"]],
  ["choose nodes with clusters and placement", ["node", "nodes", "node_selector", "affinity", "tolerations"]],
  ["a function is one container", ["sidecars", "init_containers", "depends_on"]],
];

/** Keys that only describe an app, so nothing changes without them. */
const DESCRIPTIVE = [
  "labels",
  "annotations",
  "owner",
  "maintainer",
  "license",
  "homepage",
  "notes",
  "comment",
];

/** @returns what to do instead; undefined if the key is not known to be unsupported */
export function adviceForUnsupported(typed: string): string | undefined {
  return UNSUPPORTED.find(([, keys]) => matchKey(typed, keys) !== undefined)?.[0];
}

/** Keys that start with `x-` are for the user's own notes and YAML anchors, as in Compose. */
export function isDescriptive(typed: string): boolean {
  return typed.startsWith("x-") || matchKey(typed, DESCRIPTIVE) !== undefined;
}
