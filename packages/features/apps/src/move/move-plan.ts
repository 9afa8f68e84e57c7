// Judges a move by the app's mounts on both nodes, before anything is stopped.
import { formatDiskBytes } from "@pi-controller/schema";
import type * as z from "zod";
import type { AppMount, NodePlan, planAppMove } from "../contract/index.ts";
import { isWithin } from "../files/paths.ts";
import { findShortage, isLeftOut } from "../mounts/checks.ts";

export type MovePlan = z.infer<typeof planAppMove.output>;

export interface MoveFacts {
  readonly name: string;
  /** The nodes' names. */
  readonly from: string;
  readonly to: string;
  /** On the source. */
  readonly mounts: readonly AppMount[];
  /** On the destination. */
  readonly plan: NodePlan;
  readonly withoutHostData: boolean;
}

export function judgeMove(facts: MoveFacts): MovePlan {
  const { mounts, plan, to } = facts;
  if (plan.refusals.length > 0) return { remarks: [], refusals: plan.refusals.map(({ message }) => message) };
  const moved = mounts.filter(({ uses }) => uses.includes("move"));
  const verdicts = mounts.map((mount) => (moved.includes(mount) ? judgeMoved : judgeLeft)(mount, facts));
  const shortage = findShortage(
    moved.flatMap((mount) => {
      const disk = counterpartOf(mount, plan)?.disk;
      return disk ? [{ disk, bytes: mount.bytes ?? 0 }] : [];
    }),
  );
  const refusals = [
    ...mounts.flatMap(({ problem }) => problem?.message ?? []),
    ...verdicts.flatMap((verdict) => verdict.refusals),
    ...(shortage === undefined ? [] : [`${to}: ${shortage.message}.`]),
  ];
  const remarks = [
    "The data is copied first. The app is then down while the latest changes are copied and it starts.",
    ...verdicts.flatMap((verdict) => verdict.remarks),
  ];
  return { refusals: [...new Set(refusals)], remarks: [...new Set(remarks)] };
}

/** The same mount on the destination, or else the one around it. */
function counterpartOf({ source }: AppMount, { mounts = [] }: NodePlan): AppMount | undefined {
  return (
    mounts.find((each) => each.source === source) ?? mounts.findLast((each) => isWithin(source, each.source))
  );
}

function judgeMoved(mount: AppMount, { from, plan, to }: MoveFacts): MovePlan {
  const { bytes, source, users } = mount;
  const there = plan.mounts?.find((each) => each.source === source);
  const what = source === "." ? "The app's folder" : source;
  const remarks = [`${what} is copied${bytes === null ? "" : ` (${formatDiskBytes(bytes)})`}.`];
  const refusals: string[] = [];
  for (const [node, others] of [
    [from, users],
    [to, there?.users ?? []],
  ] as const)
    for (const { name } of others.filter(({ isReadOnly, isRunning }) => isRunning && !isReadOnly))
      refusals.push(`The container ${name} on ${node} can write to ${source}. Stop it for the move.`);
  for (const { app, name } of users)
    remarks.push(
      `${app === null ? `The container ${name}` : `The app ${app}`} keeps using the old copy of ${source} on ${from}.`,
    );
  if (there?.isEmpty === false) remarks.push(`${what} already has data on ${to}, which is set aside.`);
  const disk = counterpartOf(mount, plan)?.disk?.mountPoint;
  if (disk !== undefined && mount.disk !== null && disk !== mount.disk.mountPoint)
    remarks.push(`${what} goes from the disk at ${mount.disk.mountPoint} to the disk at ${disk} on ${to}.`);
  return { refusals, remarks };
}

function judgeLeft(mount: AppMount, { from, name, plan, to, withoutHostData }: MoveFacts): MovePlan {
  const { isEmpty, path, source } = mount;
  const there = plan.mounts?.find((each) => each.source === source);
  // A volume of another driver has no path to look at.
  const isMissing = !isEmpty && path !== null && there?.isEmpty !== false;
  const lack = there?.exists === true ? "is empty" : "does not exist";
  const fact = `${source} stays on ${from}${isMissing ? `, and ${lack} on ${to}` : ""}.`;
  if (withoutHostData || !(isMissing || (isLeftOut(mount, "move") && source !== "/tmp")))
    return { refusals: [], remarks: [fact] };
  const choice = `pictl apps up --name ${name} --mount ${source}=${[...mount.uses, "move"].join(",")}`;
  return {
    refusals: [
      `${fact} Copy it yourself and add --without-host-data${path === null || mount.bytes === null ? "" : `, or take it along: ${choice}`}`,
    ],
    remarks: [],
  };
}
