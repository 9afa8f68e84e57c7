// The commands that take a file or wait for a rollout.
import { hash } from "node:crypto";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import {
  type Caller,
  type CommandEnvironment,
  exitCodes,
  formatOf,
  interruptible,
  printAs,
  readArguments,
  readText,
  type Terminal,
  UsageError,
} from "@pi-controller/cli-kit";
import { systemClock } from "@pi-controller/runtime";
import { MeshError, parseDuration } from "@pi-controller/schema";
import {
  type AppliedDeployment,
  type AppliedFile,
  applyDeployments,
  applyPackage,
  MAX_SOURCE_LENGTH,
  undoDeployment,
} from "../contract/index.ts";
import { applyFlags, packageFlags, requestFlags, undoFlags } from "./flags.ts";
import { appliedDeploymentText, appliedPackageText, lines } from "./texts.ts";
import { waitForRollouts } from "./wait.ts";

type ApplyOptions = ReturnType<typeof readArguments<typeof applyFlags>>["values"];

/** Longer than a cluster's default time to become available, so that the rollback is still seen. */
const DEFAULT_TIMEOUT = "15m";
/** Planning asks nodes, and a file may hold a hundred deployments. */
const PLANNING = { timeoutMs: 120_000 };

/** `pictl apps packages apply`. @throws UsageError, MeshError */
export async function applyPackageFile(
  args: readonly string[],
  { terminal, withMesh }: CommandEnvironment,
): Promise<void> {
  const { values, words } = readArguments(args, packageFlags);
  formatOf(values.output);
  const source = await readSource([...words, values.file], terminal);
  const dryRun = values["dry-run"] === true;
  const applied = await withMesh(values.context, (mesh) => mesh.call(applyPackage, { source, dryRun }));
  noteWarnings(applied.warnings, terminal);
  await printAs(values.output, { data: applied, text: appliedPackageText(applied, dryRun) }, terminal);
}

/** `pictl apps apply`. @returns the exit code @throws UsageError, MeshError */
export async function applyDeploymentFile(
  args: readonly string[],
  { terminal, withMesh }: CommandEnvironment,
): Promise<number> {
  const { values, words } = readArguments(args, applyFlags);
  formatOf(values.output);
  const timeoutMs = waitingTime(values);
  const paths = [...words, values.file];
  const source = sourceOfFlags(values, paths) ?? (await readSource(paths, terminal));
  const clusters = values.cluster?.flatMap((names) => names.split(",").map((name) => name.trim()));
  const path = paths.find((each) => each !== undefined && each !== "-");
  const origin = path && hash("sha256", `${hostname()}:${resolve(path)}`).slice(0, 8);
  const input = { source, clusters, origin, force: values.force === true };
  const dryRun = values["dry-run"] === true;
  const apply = async (client: Caller): Promise<number> => {
    const applied = await applyOrExplain(
      (isPlan) => client.call(applyDeployments, { ...input, dryRun: isPlan }, PLANNING),
      dryRun,
    );
    noteWarnings(applied.warnings, terminal);
    const text = await appliedFileText(applied, dryRun, terminal.columns);
    await printAs(values.output, { data: applied, text }, terminal);
    return finish({ client, terminal }, applied.deployments, timeoutMs);
  };
  return withMesh(values.context, apply, { keepAlive: true });
}

/** `pictl apps undo`. @returns the exit code @throws UsageError, MeshError */
export async function undo(
  args: readonly string[],
  { terminal, withMesh }: CommandEnvironment,
): Promise<number> {
  const { values, words } = readArguments(args, undoFlags);
  formatOf(values.output);
  const timeoutMs = waitingTime(values);
  const [id] = words;
  if (id === undefined) throw new UsageError("Specify an app, for example: pictl apps undo hello");
  if (values.revision !== undefined && !/^[1-9]\d{0,8}$/.test(values.revision))
    throw new UsageError("--revision must be a number from pictl apps history");
  const revision = values.revision === undefined ? undefined : Number(values.revision);
  const overruledId = values["overruled-id"];
  const dryRun = values["dry-run"] === true;
  const goBack = async (client: Caller): Promise<number> => {
    const applied = await client.call(undoDeployment, { id, revision, overruledId, dryRun }, PLANNING);
    const plan = await appliedDeploymentText(applied, dryRun, terminal.columns);
    const text = lines(`Reverting to the settings of revision ${applied.restores}`) + plan;
    await printAs(values.output, { data: applied, text }, terminal);
    return finish({ client, terminal }, [applied], timeoutMs);
  };
  return withMesh(values.context, goBack, { keepAlive: true });
}

/** If the node refuses a plan, returns that plan, whose calculations show why. */
async function applyOrExplain(
  apply: (dryRun: boolean) => Promise<AppliedFile>,
  dryRun: boolean,
): Promise<AppliedFile> {
  try {
    return await apply(dryRun);
  } catch (error) {
    if (dryRun || !(error instanceof MeshError) || error.code !== "FAILED_PRECONDITION") throw error;
    const planned = await apply(true);
    if (!planned.deployments.some(isRefused)) throw error;
    return { ...planned, package: null, deployments: planned.deployments.filter(isRefused) };
  }
}

function isRefused({ plan }: AppliedDeployment): boolean {
  return plan.obstacles.length > 0;
}

async function appliedFileText(
  applied: AppliedFile,
  isDryRun: boolean,
  width: number | undefined,
): Promise<string> {
  const plans = await Promise.all(
    applied.deployments.map((each) => appliedDeploymentText(each, isDryRun, width)),
  );
  return (applied.package ? appliedPackageText(applied.package, isDryRun) : "") + plans.join("\n");
}

/** @param timeoutMs undefined not to wait @returns the exit code */
async function finish(
  { client, terminal }: { readonly client: Caller; readonly terminal: Terminal },
  deployments: readonly AppliedDeployment[],
  timeoutMs: number | undefined,
): Promise<number> {
  if (deployments.some(isRefused)) {
    terminal.note("Nothing was changed, because a plan has problems\n");
    return exitCodes.conflict;
  }
  if (timeoutMs === undefined) return exitCodes.done;
  return interruptible(
    (signal) => {
      const sleep = (delayMs: number): Promise<void> => setTimeout(delayMs, undefined, { signal });
      return waitForRollouts(
        { client, clock: systemClock(), signal, sleep, terminal },
        deployments,
        timeoutMs,
      );
    },
    () => terminal.note("Stopped waiting. The rollout continues: see pictl apps list\n"),
  );
}

/** @returns milliseconds; undefined if the command does not wait */
function waitingTime(options: Pick<ApplyOptions, "dry-run" | "no-wait" | "timeout">): number | undefined {
  const timeoutMs = parseDuration(options.timeout ?? DEFAULT_TIMEOUT);
  if (timeoutMs === undefined) throw new UsageError("--timeout must be a duration such as 30s or 10m");
  return options["dry-run"] || options["no-wait"] ? undefined : timeoutMs;
}

/** @returns the deployment that `--package` and its companions describe; undefined without them */
function sourceOfFlags(options: ApplyOptions, paths: readonly (string | undefined)[]): string | undefined {
  const flag = Object.keys(requestFlags).find((name) => name in options);
  if (flag === undefined) return undefined;
  if (paths.some((path) => path !== undefined))
    throw new UsageError(`--${flag} cannot be used with a file: set it in the file instead`);
  if (options.package === undefined) throw new UsageError(`--${flag} needs --package`);
  const [name, version] = options.package.split("@");
  const { availability, throughput } = options;
  return JSON.stringify({
    key: options.name,
    package_name: name,
    package_version: version,
    class_key: options.class,
    nfr_requirements: {
      availability,
      min_throughput_rps: throughput,
      p99_latency_ms: options["p99-latency"],
    },
  });
}

async function readSource(paths: readonly (string | undefined)[], terminal: Terminal): Promise<string> {
  const [path, other] = paths.filter((each) => each !== undefined);
  if (path === undefined || other !== undefined)
    throw new UsageError("Specify one YAML file, or - for standard input");
  const source = await readText(path, terminal);
  if (source.length > MAX_SOURCE_LENGTH)
    throw new UsageError(
      `${path} has more than ${MAX_SOURCE_LENGTH} characters. Split it into several packages`,
    );
  return source;
}

function noteWarnings(warnings: readonly string[], terminal: Terminal): void {
  terminal.note(lines(...warnings.map((warning) => `Warning: ${warning}`)));
}
