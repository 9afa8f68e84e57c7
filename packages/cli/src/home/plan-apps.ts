// An app's secret files never leave its node, so only the node's own plan can tell whether they have changed.
import { isDeepStrictEqual } from "node:util";
import { appPlanText, parseWeb, SLOW_CALL, webText } from "@pi-controller/apps/cli";
import { type AppPlan, type AppView, getApp, getAppFiles, planApp } from "@pi-controller/apps/contract";
import { readDiskProject } from "@pi-controller/apps/disk-project";
import { type Caller, pathFrom } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { appNames, type HomeApp, requestOf, settingsOf } from "./apps.ts";
import type { Problems } from "./problems.ts";
import type { FileItem } from "./read-home.ts";
import type { Save, SectionPlan } from "./section-plan.ts";

interface Components {
  readonly mesh: Caller;
  readonly problems: Problems;
}

const SETTINGS = [
  "node",
  "labels",
  "web",
  "backups",
  "backupNode",
  "backupEveryHours",
  "backupKeep",
] as const;

/** Compares the file's apps with the mesh's. A missing file and a refused plan go to `problems`. */
export async function planApps(
  components: Components,
  items: readonly FileItem<HomeApp>[],
  prune: boolean,
): Promise<SectionPlan<HomeApp>> {
  const { mesh, problems } = components;
  const existing = await appNames(mesh);
  const saves: Save<HomeApp>[] = [];
  const unchanged: FileItem<HomeApp>[] = [];
  for (const item of items) {
    const { name } = item.spec;
    const current = existing.includes(name) ? await mesh.call(getApp, { name }) : undefined;
    const save = await problems.attempt(item, () => planOne(components, item, current));
    if (save === undefined) unchanged.push(item);
    else saves.push(save);
  }
  const missing = existing
    .filter((name) => items.every(({ spec }) => spec.name !== name))
    .map((name) => ({ name }));
  return { saves, unchanged, deletions: prune ? missing : [], others: prune ? [] : missing };
}

/** @returns undefined if there is nothing to change. @throws MeshError for a faulty item */
async function planOne(
  { mesh, problems }: Components,
  item: FileItem<HomeApp>,
  current: AppView | undefined,
): Promise<Save<HomeApp> | undefined> {
  const { compose } = item.spec;
  if (current === undefined && compose === undefined)
    throw new MeshError("INVALID_ARGUMENT", "a new app needs compose, with the path of its Compose file");
  const paths = compose?.map((path) => pathFrom(problems.file, path));
  const read = paths && (await readDiskProject(...paths));
  const spec = read
    ? { ...item.spec, project: { composeFiles: read.composeFiles, files: read.files, folder: read.folder } }
    : item.spec;
  const request = requestOf(spec);
  const before = current && settingsOf(current);
  const changes = before ? [...changedSettings(before, spec), ...(await changedFiles(mesh, spec))] : [];
  const hasNewNodes =
    spec.labels !== undefined && current?.instances.some(({ state }) => state === "pending");
  if (read === undefined && changes.length === 0 && hasNewNodes !== true) return undefined;
  const plan = await mesh.call(planApp, request, SLOW_CALL);
  if (!plan.isAccepted) throw new MeshError("FAILED_PRECONDITION", refusalsOf(plan));
  const isSame = plan.nodes.every(({ services }) => services.every(({ change }) => change === "keep"));
  if (before !== undefined && changes.length === 0 && isSame) return undefined;
  const planned = appPlanText(plan, new Map()).split("\n").filter(Boolean);
  // Otherwise "where it fits" could be another node than the one in the plan.
  const node = before === undefined && spec.labels === undefined ? plan.nodes[0]?.node : spec.node;
  return {
    ...item,
    spec: { ...spec, node },
    before,
    details: [...changes, ...(read?.remarks ?? []), ...planned],
  };
}

function refusalsOf({ nodes }: AppPlan): string {
  return [...new Set(nodes.flatMap(({ refusals }) => refusals.map(({ message }) => message)))].join(" ");
}

function changedSettings(before: HomeApp, spec: HomeApp): string[] {
  const current = { backups: true, ...before };
  const wanted = { ...spec, web: spec.web && webText(parseWeb(spec.web) ?? null) };
  return SETTINGS.filter((key) => wanted[key] !== undefined && wanted[key] !== current[key]).map(
    (key) => `${key}: ${current[key] ?? "(none)"} -> ${wanted[key]}`,
  );
}

/** Names the files that differ, but never shows them: plans end up in the logs of CI systems. */
async function changedFiles(mesh: Caller, { name, profiles, project }: HomeApp): Promise<string[]> {
  if (project === undefined && profiles === undefined) return [];
  const current = await mesh.call(getAppFiles, { name });
  const changes: string[] = [];
  if (profiles !== undefined && !isDeepStrictEqual(new Set(profiles), new Set(current.profiles)))
    changes.push(`profiles: [${current.profiles.join(", ")}] -> [${profiles.join(", ")}]`);
  if (project?.files === undefined) return changes;
  const { composeFiles, files } = project;
  if (!isDeepStrictEqual(composeFiles, current.composeFiles)) changes.push("compose: changed");
  for (const file of files.filter(({ path }) => !current.secretFiles.includes(path))) {
    const old = current.files.find(({ path }) => path === file.path);
    if (!isDeepStrictEqual(old, file))
      changes.push(`${file.path}: ${old === undefined ? "added" : "changed"}`);
  }
  const removed = current.files.filter((old) => files.every(({ path }) => path !== old.path));
  return [...changes, ...removed.map(({ path }) => `${path}: removed`)];
}
