import { ageText, type Column, plainText, tableText } from "@pi-controller/cli-kit";
import type {
  AppliedDeployment,
  AppliedPackage,
  DeploymentSummary,
  DeploymentView,
  HistoryRow,
  PackageSummary,
  PackageView,
  Plan,
  RevisionView,
  UnitView,
} from "../contract/index.ts";
import { percent } from "../planning/wording.ts";

/** Makes one printable line of each text, and skips the empty ones. */
export function lines(...texts: readonly (string | false | null | undefined)[]): string {
  return texts.map((text) => (text ? `${plainText(text)}\n` : "")).join("");
}

function paragraphs(...texts: readonly string[]): string {
  return texts.filter((text) => text !== "").join("\n");
}

async function tableOrNothing<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  width?: number,
): Promise<string> {
  return rows.length === 0 ? "" : tableText(rows, columns, width);
}

export const packageColumns: readonly Column<PackageSummary>[] = [
  { title: "Name", of: ({ id }) => id },
  { title: "Versions", of: ({ versions }) => versions.join(", ") },
  { title: "Deployments", of: ({ deployments }) => deployments.join(", ") },
  { title: "Updated", of: ({ updatedAt }) => ageText(updatedAt) },
  { title: "By", isWide: true, of: ({ updatedBy }) => updatedBy },
  { title: "Description", isOptional: true, of: ({ description }) => description },
];

export const deploymentColumns: readonly Column<DeploymentSummary>[] = [
  { title: "Name", of: ({ id }) => id },
  { title: "State", of: ({ status }) => status.state },
  {
    title: "Ready",
    of: ({ status }) =>
      readyText(
        status.units.flatMap(({ functions }) => functions),
        status.units,
      ),
  },
  { title: "Clusters", of: ({ status }) => status.units.map(({ cluster }) => cluster).join(", ") },
  { title: "Package", of: ({ revision }) => revision && `${revision.package}@${revision.version}` },
  { title: "Revision", of: ({ revision }) => revision?.number },
  { title: "Rollout", of: ({ status }) => status.rollout },
  { title: "Address", isOptional: true, of: ({ status }) => status.urls?.join(", ") },
  { title: "Summary", isWide: true, of: ({ status }) => status.summary },
];

export const revisionColumns: readonly Column<HistoryRow>[] = [
  { title: "Revision", of: ({ number }) => number },
  { title: "State", of: ({ state }) => state },
  { title: "Runs in", of: ({ runsIn }) => runsIn.join(", ") },
  {
    title: "Package",
    of: ({ revision }) => (revision ? `${revision.package}@${revision.version}` : "(deletion)"),
  },
  { title: "Images", of: ({ revision }) => revision?.images.join(", ") },
  { title: "Clusters", isWide: true, of: ({ revision }) => revision?.clusters.join(", ") },
  { title: "Age", of: ({ createdAt }) => ageText(createdAt) },
  { title: "By", of: ({ createdBy }) => createdBy },
  { title: "Restores", isOptional: true, of: ({ revision }) => revision?.restores },
  { title: "Overruled id", isOptional: true, of: ({ id }) => id },
];

const unitColumns: readonly Column<UnitView>[] = [
  { title: "Cluster", of: ({ cluster }) => cluster },
  { title: "State", of: ({ state }) => state },
  { title: "Revision", of: ({ revision }) => revision },
  {
    title: "Functions",
    of: (unit) => unit.functions.map((each) => `${each.name} ${readyText([each], [unit])}`).join(", "),
  },
  { title: "Runs on", of: ({ nodes }) => nodes?.join(", ") },
  { title: "Store", of: (unit) => unit.store && readyText([unit.store], [unit]) },
  {
    title: "Volumes on",
    isOptional: true,
    of: ({ functions }) => functions.flatMap(({ volumeNode }) => volumeNode ?? []).join(", "),
  },
  { title: "Reason", of: ({ reason }) => reason },
];

/** Sums replica counts, as in `2/3`; `?/3` if one of their clusters is not reporting. */
export function readyText(
  counts: readonly { readonly ready: number; readonly desired: number }[],
  units: readonly Pick<UnitView, "state">[],
): string {
  const sum = (field: "desired" | "ready"): number => counts.reduce((total, each) => total + each[field], 0);
  const ready = units.some(({ state }) => state === "Unknown") ? "?" : sum("ready");
  return counts.length === 0 ? "" : `${ready}/${sum("desired")}`;
}

export async function packageText(view: PackageView, width?: number): Promise<string> {
  const { author, classes, dependencies, deployments, description, id, tags, version, versions } = view;
  const list = (label: string, items: readonly string[]): string =>
    items.length === 0 ? "" : `${label}: ${items.join(", ")}`;
  return paragraphs(
    lines(
      `${id} ${version}`,
      description,
      author && `Author: ${author}`,
      list("Tags", tags),
      list("Versions", versions),
      list("Depends on", dependencies),
      list("Deployments", deployments),
    ),
    await tableOrNothing(
      classes,
      [
        { title: "Class", of: ({ key }) => key },
        { title: "Objects", of: ({ state }) => (state === null ? "no" : `consistency ${state.consistency}`) },
        { title: "Bindings", of: ({ bindings }) => bindings.map(({ name }) => name).join(", ") },
      ],
      width,
    ),
    await functionsText(view.functions, width),
  );
}

function functionsText(functions: PackageView["functions"], width?: number): Promise<string> {
  return tableOrNothing(
    functions,
    [
      { title: "Function", of: ({ key }) => key },
      { title: "Protocol", of: ({ protocol }) => protocol },
      { title: "Port", of: ({ port }) => port },
      { title: "Image", of: ({ image }) => image },
      { title: "Host", isOptional: true, of: ({ host }) => host },
      {
        title: "Volumes",
        isOptional: true,
        of: ({ volumes }) => volumes?.map(({ name, path }) => `${name}:${path}`).join(", "),
      },
    ],
    width,
  );
}

export async function deploymentText(view: DeploymentView, width?: number): Promise<string> {
  const { functions, id, plan, revision, status } = view;
  return paragraphs(
    lines(
      `${id}: ${status.state}. ${status.summary}`,
      revision &&
        `Class ${revision.class} of ${revision.package}@${revision.version}, applied by ${revision.createdBy}`,
      revision && requirementsText(revision.requirements),
      status.urls && `Address: ${status.urls.join(", ")}`,
    ),
    await tableOrNothing(status.units, unitColumns, width),
    lines(...status.units.map(logHint), ...status.units.flatMap(scalingLines)),
    await functionsText(functions, width),
    plan === null ? "" : await planText(plan, width),
  );
}

/** The command that shows why a container has started but does not work; undefined in other states. */
export function logHint({ cluster, message, reason }: UnitView): string | undefined {
  const [, pod] = /\bPod ([a-z0-9][a-z0-9.-]*): /.exec(message) ?? [];
  if (pod === undefined || (reason !== "CrashLoopBackOff" && reason !== "NotReady")) return undefined;
  return `To see the log: pictl clusters workloads logs ${cluster} apps ${pod}`;
}

function scalingLines({ cluster, scaling = [] }: UnitView): string[] {
  return scaling.map(({ decidedAt, from, function: key, isApplied, reason, to }) => {
    const change = `${isApplied ? "Scaled" : "Recommended scaling"} ${key} from ${from} to ${to}`;
    return `${from === to ? `Did not scale ${key}` : change} in ${cluster}, ${ageText(decidedAt)} ago. ${reason}`;
  });
}

function requirementsText(requirements: RevisionView["requirements"]): string {
  const { availability, cpuTarget, isRecommendOnly, minThroughputRps, p99LatencyMs } = requirements;
  const parts = [
    availability && `${percent(availability)} availability`,
    minThroughputRps && `${minThroughputRps} requests a second`,
    cpuTarget && `${percent(cpuTarget)} CPU`,
    p99LatencyMs && `a p99 latency of ${p99LatencyMs} ms`,
  ].filter(Boolean);
  if (parts.length === 0) return "";
  return `Requires ${parts.join(", ")}${isRecommendOnly ? " (scaling is only recommended)" : ""}`;
}

/** The replicas in each cluster. @param details goes before the warnings */
async function planText(plan: Plan, width: number | undefined, details = ""): Promise<string> {
  const rows = plan.units.flatMap(({ cluster, functions, store }) => [
    ...functions.map(({ maxReplicas, name, replicas }) => ({
      cluster,
      part: `function ${name}`,
      replicas: maxReplicas > replicas ? `${replicas}, up to ${maxReplicas} under load` : String(replicas),
    })),
    ...(store === null
      ? []
      : [{ cluster, part: `store (${store.engine})`, replicas: String(store.replicas) }]),
  ]);
  return paragraphs(
    lines(plan.summary),
    await tableOrNothing(
      rows,
      [
        { title: "Cluster", of: ({ cluster }) => cluster },
        { title: "Runs", of: ({ part }) => part },
        { title: "Replicas", of: ({ replicas }) => replicas },
      ],
      width,
    ),
    details,
    lines(
      ...plan.warnings.map((text) => `Warning: ${text}`),
      ...plan.obstacles.map((text) => `Problem: ${text}`),
    ),
  );
}

/** The calculations behind the replicas, and the uptimes that they rest on. */
async function calculationsText(plan: Plan, width: number | undefined): Promise<string> {
  return paragraphs(
    ...plan.calculations.map(({ availability, explanation, subject }) =>
      lines(`${subject}: ${percent(availability)} available`, ...explanation.map((line) => `  ${line}`)),
    ),
    await tableOrNothing(
      plan.nodes,
      [
        { title: "Least reliable nodes", of: ({ name }) => name },
        { title: "Cluster", of: ({ cluster }) => cluster },
        { title: "Uptime", of: ({ basis, uptime }) => `${percent(uptime)} (${basis})` },
      ],
      width,
    ),
  );
}

export function appliedPackageText({ change, id, version }: AppliedPackage, isDryRun: boolean): string {
  return lines(`Package ${id}@${version}: ${change}${isDryRun ? " (dry run)" : ""}`);
}

export async function appliedDeploymentText(
  { change, id, plan, revision }: AppliedDeployment,
  isDryRun: boolean,
  width?: number,
): Promise<string> {
  const outcome = plan.obstacles.length > 0 ? "refused" : `${change}, revision ${revision}`;
  return paragraphs(
    lines(`App ${id}: ${outcome}${isDryRun ? " (dry run)" : ""}`),
    await planText(plan, width, isDryRun ? await calculationsText(plan, width) : ""),
  );
}
