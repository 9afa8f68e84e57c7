// Signs that the list of problems is out of date. Polling catches the changes that have no such sign.
import type { DeviceAlarm, DeviceState } from "@pi-controller/device-model";
import type { MeshEvent } from "@pi-controller/schema";

/** Each request asks every node, so the list is polled less often than the rest of a page. */
export const POLL_MS = 10_000;

/** Prefixes of the events that a healthy mesh produces all day. */
const ROUTINE_EVENTS = [
  "deployments.scaling.",
  "devices.device.operated",
  "flags.",
  "gpio.reservation.",
  "jobs.job.submitted",
  "jobs.run.skipped",
  "jobs.run.started",
  "jobs.run.succeeded",
  "locks.lease.",
];

export function mayChangeProblems({ type }: Pick<MeshEvent, "type">): boolean {
  return !ROUTINE_EVENTS.some((prefix) => type.startsWith(prefix));
}

/** A text that changes with a device's problems, but not with its readings. It is empty for a healthy device. */
export function troubleOf(
  { protection, status, warning }: DeviceState,
  alarms: readonly DeviceAlarm[] = [],
): string {
  const signs = [
    status !== "ok" && status,
    warning !== undefined && "warning",
    protection?.trip?.since,
    ...(protection?.blocks ?? []).map(({ lifted }) => lifted?.until),
    ...alarms.map(({ rule }) => rule),
  ];
  return signs.filter(Boolean).join();
}
