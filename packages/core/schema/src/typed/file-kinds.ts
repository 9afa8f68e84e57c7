export type FileKind = "app" | "compose" | "home" | "job" | "kubernetes" | "template";

const ADVICE: Readonly<Record<FileKind, string>> = {
  app: "an app file. Apply it with: pictl apps apply FILE",
  home: "a home file. Apply it with: pictl apply -f FILE",
  job: "a job file. Run it with: pictl run -f FILE",
  compose: "a Compose file. Deploy it with: pictl apps up FILE",
  template: "a cluster template. Apply it with: pictl clusters templates apply FILE",
  kubernetes:
    "a Kubernetes manifest. Apply it with kubectl; for access, run: pictl clusters kubeconfig CLUSTER",
};

/**
 * Recognises a file that was given to the wrong command.
 *
 * @param keys the file's top-level keys
 * @param expected omitted if the command takes none of these kinds
 * @returns the rest of a sentence about the file, such as `looks like a job file. Run it with…`; undefined if it may be right
 */
export function wrongFileKind(keys: readonly string[], expected?: FileKind): string | undefined {
  const kinds = possibleKinds(new Set(keys.map((key) => key.toLowerCase().replaceAll(/[_-]/g, ""))));
  const [likeliest] = kinds;
  if (likeliest === undefined || kinds.some((kind) => kind === expected)) return undefined;
  return `looks like ${ADVICE[likeliest]}`;
}

function possibleKinds(keys: ReadonlySet<string>): FileKind[] {
  const has = (...names: string[]): boolean => names.some((name) => keys.has(name));
  if (has("apiversion") && has("kind")) return ["kubernetes"];
  if (has("classes", "functions", "deployments", "packagename", "classkey")) return ["app"];
  const hasProgram = has("image", "containerimage", "command", "script");
  if (!hasProgram) {
    if (has("devices", "rules", "views", "jobs", "apps", "flags")) return ["home"];
    if (has("services", "include")) return ["compose"];
    return has("name") && has("all", "server", "agent", "registries", "manifests") ? ["template"] : [];
  }
  if (!has("image", "containerimage") || has("schedule")) return ["job"];
  return has("port", "availability", "throughput", "clusters") ? ["app"] : ["app", "job"];
}
