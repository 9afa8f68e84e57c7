import { setTimeout as sleep } from "node:timers/promises";
import { ageText, type Caller, plainText } from "@pi-controller/cli-kit";
import { describePending as describePendingDevice, listDevices } from "@pi-controller/devices/contract";
import { listRules } from "@pi-controller/rules/contract";
import { describePending } from "@pi-controller/rules/describe";
import { MeshError, type NodeView } from "@pi-controller/schema";
import { deniedLines, editedLines, faultLines, pendingLines } from "@pi-controller/templates/contract";
import type { Plan } from "./plan.ts";
import { devices, rules } from "./sections.ts";
import { templates, templatesOf } from "./templates.ts";

export interface Fault {
  readonly line: string;
  /** Whether it concerns a new device or a saved rule, for which `devices create` and `rules update` fail too. */
  readonly failsCommand: boolean;
  /** It is saved, but a node has not applied it. */
  readonly isPending?: boolean;
}

const APPLIED_WITHIN_MS = 5_000;
const POLL_MS = 250;

/** The file's devices and rules that do not work once the plan has been carried out. */
export async function faultsAfter(mesh: Caller, plan: Plan): Promise<Fault[]> {
  try {
    return [
      ...(await failedDevices(mesh, plan)),
      ...(await faultyRules(mesh, plan)),
      ...(await faultyTemplates(mesh, plan)),
    ];
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    const line = `Could not check whether the devices and rules work: ${plainText(error.message)}`;
    return [{ line, failsCommand: false }];
  }
}

/** A change of labels is answered before the node has taken up or left its templates. So this waits briefly for the nodes that are up. */
export async function awaitTemplates(mesh: Caller, plan: Plan, nodes: readonly NodeView[]): Promise<void> {
  const names = plan.of(templates).unchanged.map(({ spec }) => spec.name);
  const up = nodes.filter(({ membership }) => membership?.state === "alive").map(({ id }) => id);
  const deadlineMs = performance.now() + APPLIED_WITHIN_MS;
  while (names.length > 0 && performance.now() < deadlineMs) {
    // `faultsAfter` reports a failure to list them.
    const listed = await templatesOf(mesh).catch(() => []);
    const entries = listed.filter(({ name }) => names.includes(name)).flatMap((template) => template.nodes);
    if (!entries.some(({ node, state }) => state === "pending" && up.includes(node))) return;
    await sleep(POLL_MS);
  }
}

async function failedDevices(mesh: Caller, plan: Plan): Promise<Fault[]> {
  const { deletions, saves, unchanged } = plan.of(devices);
  const names = new Set(
    [...deletions, ...[...saves, ...unchanged].map(({ spec }) => spec)].map(({ name }) => name),
  );
  if (names.size === 0) return [];
  const { items, unlisted = [] } = await mesh.call(listDevices, {});
  const waiting = [...items, ...unlisted].flatMap(({ name, nodeName, pending }): Fault[] => {
    if (pending === undefined || !names.has(name)) return [];
    const text = describePendingDevice(pending, nodeName, `${ageText(pending.since)} ago`);
    return [
      {
        line: plainText(`Device ${name}: ${text}`),
        failsCommand: pending.state === "failed",
        isPending: true,
      },
    ];
  });
  const failed = items
    .filter(({ name, state }) => names.has(name) && state.status === "failed")
    .map(({ name, state }) => ({
      line: plainText(`The device ${name} does not work: ${state.problem}`),
      failsCommand: saves.some(({ before, spec }) => spec.name === name && before === undefined),
    }));
  return [...failed, ...waiting];
}

async function faultyTemplates(mesh: Caller, plan: Plan): Promise<Fault[]> {
  const { deletions, saves, unchanged } = plan.of(templates);
  const names = [...deletions, ...[...saves, ...unchanged].map(({ spec }) => spec)].map(({ name }) => name);
  if (names.length === 0) return [];
  return (await templatesOf(mesh))
    .filter(({ name }) => names.includes(name))
    .flatMap((template) => [
      ...faultLines(template).map((line) => ({ line: plainText(line), failsCommand: true })),
      ...[...deniedLines(template), ...editedLines(template)].map((line) => ({
        line: plainText(line),
        failsCommand: false,
      })),
      ...pendingLines(template).map((line) => ({
        line: plainText(line),
        failsCommand: false,
        isPending: true,
      })),
    ]);
}

async function faultyRules(mesh: Caller, plan: Plan): Promise<Fault[]> {
  const { deletions, saves, unchanged } = plan.of(rules);
  const names = new Set(
    [...deletions, ...[...saves, ...unchanged].map(({ spec }) => spec)].map(({ name }) => name),
  );
  if (names.size === 0) return [];
  const { deleting = [], items } = await mesh.call(listRules, {});
  return [...items.filter(({ name }) => names.has(name)), ...deleting].flatMap(
    ({ name, pending, problem, status }) => {
      const faults: Fault[] = [];
      if (status === "suspended")
        faults.push({
          line: plainText(`The rule ${name} is suspended${problem ? `: ${problem}` : ""}`),
          failsCommand: saves.some(({ spec }) => spec.name === name),
        });
      if (pending !== undefined)
        faults.push({
          line: plainText(`Rule ${name}: ${describePending(pending, `${ageText(pending.since)} ago`)}`),
          failsCommand: pending.nodes.some(({ state }) => state === "failed"),
          isPending: true,
        });
      return faults;
    },
  );
}
