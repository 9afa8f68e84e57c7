import {
  askPassword,
  askYesOrNo,
  type Caller,
  type Environment,
  exitCodes,
  type Mesh,
  PASSWORD_VARIABLE,
  plainText,
  type Terminal,
  UsageError,
} from "@pi-controller/cli-kit";
import { needsPassword } from "@pi-controller/rules/contract";
import { channelsInMesh } from "../input/device-values.ts";
import { batchSender } from "./batches.ts";
import { removedBlocksText } from "./blocks.ts";
import { affectedRuleLines, brokenRulesText } from "./broken-rules.ts";
import { carryOut } from "./carry-out.ts";
import { checkPlan } from "./check.ts";
import { checkClusters } from "./check-clusters.ts";
import { bootWarningsText } from "./check-pins.ts";
import { checkRights, endedGrantsText, throwRefusals } from "./check-rights.ts";
import { clusters } from "./clusters.ts";
import { deviceWarningsText } from "./device-warnings.ts";
import { awaitTemplates, faultsAfter } from "./faults.ts";
import { keptZonesText } from "./other-zones.ts";
import { patientCaller } from "./patient-caller.ts";
import { makePlan, type Plan, planText } from "./plan.ts";
import { Problems } from "./problems.ts";
import { readHome } from "./read-home.ts";
import { ruleWarningsText } from "./rule-warnings.ts";
import { rules, sections } from "./sections.ts";
import { count, stepsOf } from "./steps.ts";
import { suspendedJobsText } from "./suspended-jobs.ts";
import { templateEffects } from "./template-plan.ts";
import { type ListAlertChannels, unsentAlertsText } from "./unsent-alerts.ts";
import { apiTokens } from "./users.ts";

export interface ApplyComponents extends Environment {
  readonly mesh: Pick<Mesh, "call" | "names" | "nodes" | "rights" | "timeZone" | "userName">;
  readonly listAlertChannels?: ListAlertChannels;
}

export interface ApplyOptions {
  readonly dryRun: boolean;
  readonly prune: boolean;
  /** Deletions need no confirmation. */
  readonly yes: boolean;
}

/**
 * Makes the mesh match a file.
 *
 * @returns the exit code, which is a failure, also in a dry run, if the file asks for a change that it cannot make
 * @throws UsageError for a faulty file, before any change; MeshError if the user lacks a right, or a node refuses a change
 */
export async function applyHome(
  { env, listAlertChannels, mesh, terminal }: ApplyComponents,
  source: { readonly name: string; readonly text: string },
  { dryRun, prune, yes }: ApplyOptions,
): Promise<number> {
  const caller = patientCaller(mesh);
  const rights = await mesh.rights();
  // These requests do not wait out the rate limit, so they come before the many that can reach it.
  const userName = rights && (await mesh.userName());
  const nodes = await mesh.nodes();
  const meshTimeZone = await mesh.timeZone();
  const nodeNames = await mesh.names.labels("node");
  const problems = new Problems(source.name);
  const file = await readHome(
    source.text,
    { channelsOf: channelsInMesh(caller), lookup: mesh.names },
    problems,
  );
  const plan = await makePlan(caller, file, { env, prune, meshTimeZone, problems });
  const infos = await checkPlan({ meshTimeZone, env, mesh: caller, nodes, problems }, plan);
  if (rights !== undefined) await checkRights(caller, plan, { granted: rights, userName });
  throwRefusals(plan);
  const ofClusters = await checkClusters(caller, plan.of(clusters), problems);
  const ofTemplates = await templateEffects(caller, plan, nodes);

  const environment = { env: { ...env }, terminal };
  const steps = stepsOf(plan, caller, environment);
  const skipped = [
    ...sections.flatMap((section) => plan.of(section).skipped ?? []).map(({ sentence }) => sentence),
    ...ofClusters.skipped,
  ];
  const changes = planText(plan, nodeNames, env) + ofTemplates.deletionsText;
  if (changes !== "" || skipped.length === 0) terminal.print(changes || "Nothing to change.\n");
  // A token expires by itself, which must not make an untouched export fail.
  const missingTokens = plan.of(apiTokens).skipped?.filter(({ isMissing }) => isMissing) ?? [];
  const differs = skipped.length > missingTokens.length;
  const finish = (code: number): number => {
    if (!differs) return code;
    terminal.note("The mesh still differs from the file.\n");
    return exitCodes.failed;
  };
  const others = [...file.sections.keys()]
    .map((section) => plan.of(section))
    .reduce((sum, each) => sum + (each.prunable ?? each.others.length), 0);
  if (others > 0)
    terminal.note(`Kept ${count(others, "item")} missing from the file; --prune deletes such items.\n`);
  const warning =
    skipped.map((line) => `${plainText(line)}\n`).join("") +
    ofClusters.text +
    ofTemplates.nodesText +
    removedBlocksText(plan) +
    endedGrantsText(plan) +
    ruleWarningsText(infos, plan) +
    deviceWarningsText(plan) +
    (await unsentAlertsText(
      listAlertChannels,
      plan.of(rules).saves.map(({ spec }) => spec),
    )) +
    (await bootWarningsText(caller, plan)) +
    (await brokenRulesText(caller, plan)) +
    (await suspendedJobsText(caller, plan)) +
    (await keptZonesText(caller, file, plan));
  if (warning !== "") terminal.note(warning);
  if (steps.length === 0) return finish(await reportFaults(caller, plan, terminal));
  if (dryRun) {
    terminal.note("This was a dry run. Nothing was changed.\n");
    return finish(exitCodes.done);
  }
  const deletions = sections.flatMap((section) => plan.of(section).deletions).length + ofTemplates.deletions;
  if (deletions > 0 && !yes) {
    if (!terminal.isInteractive)
      throw new UsageError(
        prune
          ? "apply --prune needs --yes when not run in a terminal"
          : "This plan deletes devices or rules, so apply needs --yes when not run in a terminal",
      );
    if (!(await askYesOrNo(terminal, `Permanently delete ${count(deletions, "item")}?`))) {
      terminal.note("Nothing was changed.\n");
      return exitCodes.failed;
    }
  }
  // Asked once, and before the first change, so that a script without the password changes nothing.
  if (takesPassword(plan)) environment.env[PASSWORD_VARIABLE] = await askPassword(environment);
  await carryOut(steps, batchSender(caller, rights));
  terminal.note(`Made ${count(steps.length, "change")}.\n`);
  await awaitTemplates(caller, plan, nodes);
  return finish(await reportFaults(caller, plan, terminal));
}

function takesPassword(plan: Plan): boolean {
  return (
    sections.some((section) =>
      section.needsPassword?.some((changes) => plan.of(section)[changes].length > 0),
    ) || plan.of(rules).saves.some(({ spec }) => needsPassword(spec))
  );
}

/** @returns the exit code */
async function reportFaults(mesh: Caller, plan: Plan, terminal: Terminal): Promise<number> {
  const affected = await affectedRuleLines(mesh, plan);
  const faults = await faultsAfter(mesh, plan);
  for (const line of new Set([...affected, ...faults.map((fault) => fault.line)])) terminal.note(`${line}\n`);
  if (faults.some(({ failsCommand }) => failsCommand)) return exitCodes.failed;
  return faults.some(({ isPending }) => isPending) ? exitCodes.pending : exitCodes.done;
}
