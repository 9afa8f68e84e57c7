import { isDeepStrictEqual } from "node:util";
import type { PlannedStep, ScheduledOperation } from "@pi-controller/operations";
import { parseJson } from "@pi-controller/schema";
import { MAY_UPDATE, type UpdateWindow } from "../../contract/debian.ts";
import type { DebianComponents } from "../components.ts";
import { UPDATE_SUBJECT } from "../plan-updates.ts";
import { type InstallInput, UPDATE_ACTIONS } from "../records.ts";
import { type Opening, openingAt } from "./window-times.ts";

/** What the installations of one opening have to keep to. */
export function limitsOf({ labels }: UpdateWindow, { closesMs }: Opening): InstallInput["window"] {
  return { closesAt: new Date(closesMs).toISOString(), labels: labels ?? null };
}

/**
 * Checks an operation against the window that it carries. The current window does not count, because changing that must not keep
 * a running operation from uncordoning its node.
 *
 * @returns why it must not run; undefined if it may
 */
export async function objectionToScheduled(
  { clusters, windows }: Pick<DebianComponents, "clusters" | "windows">,
  { createdAt, plan, schedule }: ScheduledOperation,
): Promise<string | undefined> {
  const edit = windows.log.decode(parseJson(schedule));
  const window = edit && windows.specWith(edit);
  if (!edit || window === undefined || (await windows.log.problemOf(edit)) !== undefined)
    return "The window for updates has no valid signature";
  const opening = openingAt({ ...window, setAt: edit.changedAt }, Date.parse(createdAt));
  if (opening === undefined) return "The window for updates was closed when the operation started";
  const isAllowed = ({ action, input }: PlannedStep) => {
    if (action === UPDATE_ACTIONS.restart) return window.restart;
    if (action === UPDATE_ACTIONS.install)
      return "window" in input && isDeepStrictEqual(input.window, limitsOf(window, opening));
    return action === UPDATE_ACTIONS.download || clusters.restartActions.includes(action);
  };
  // With another right or subject, admins could not cancel it, or it would run beside an upgrade.
  const isOurs = isDeepStrictEqual([plan.access, plan.subject], [MAY_UPDATE, UPDATE_SUBJECT]);
  return isOurs && plan.steps.every(isAllowed)
    ? undefined
    : "The window for updates does not allow this plan";
}
