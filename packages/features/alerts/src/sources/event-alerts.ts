import { describeSeconds } from "@pi-controller/device-model";
import { DAY_MS, HOUR_MS, type MeshEvent } from "@pi-controller/schema";
import type { Alert } from "../contract/index.ts";
import { type Describe, type Description, type Facts, type Names } from "./event-description.ts";
import { alertId, newAlert } from "./new-alert.ts";
import { SECURITY_ALERTS } from "./security-alerts.ts";

function endedRun(what: string): (facts: Facts) => Description {
  return ({ field, node, period }) => ({
    topic: "jobs",
    severity: "warning",
    title: `The job ${field("name")} ${what} on ${node}`,
    text: field("reason"),
    page: `jobs/${field("job")}`,
    // A job that runs every minute may fail every minute.
    subject: [field("name"), node, period(HOUR_MS)],
  });
}

function stopped(kind: "job" | "rule", what: string): (facts: Facts) => Description {
  return ({ field, period }) => ({
    topic: `${kind}s`,
    severity: "warning",
    title: `The ${kind} ${field("displayName") || field("name")} ${what}`,
    text: field("reason"),
    page: kind === "job" ? `jobs/${field("job")}` : `rules?rule=${field("name")}`,
    subject: [field("name"), period(HOUR_MS)],
  });
}

function failedBackup(title: (node: string) => string): (facts: Facts) => Description {
  return ({ field, node, period }) => ({
    topic: "backups",
    severity: "warning",
    title: title(node),
    text: field("problem"),
    subject: [node, field("backup"), field("target"), period(DAY_MS)],
  });
}

function emergencyStop({ field, node, period }: Facts): Description {
  const isMesh = field("scope") === "mesh";
  const isByUser = field("cause") === "user";
  const cause = isByUser ? field("by") : field("cause");
  // A page can send one stop of the whole mesh through several nodes, and each reports it.
  const ofUser = isMesh ? [field("stop")] : undefined;
  return {
    topic: "stops",
    severity: "critical",
    title: `Emergency stop on ${isMesh ? "all nodes" : node}`,
    text: `Outputs were stopped by ${cause}${field("reason") === "" ? "." : `: ${field("reason")}`}`,
    // A weak supply can set and clear a stop every few seconds.
    subject: isByUser ? ofUser : [node, cause, period(HOUR_MS)],
  };
}

function timedOut({ deviceCalled, field, node, period }: Facts): Description | undefined {
  const name = field("name");
  const info = deviceCalled(name);
  // A light's limit is commonly its timer.
  if (info === undefined || info.class === "light") return undefined;
  return {
    topic: "stops",
    severity: "warning",
    title: `${info.displayName} on ${node} reached its time limit`,
    text: `It was ${info.mqtt ? "told to switch" : "switched"} off after ${describeSeconds(Number(field("seconds")))}, and can come on again. This is reported once a day.`,
    page: `devices/${name}`,
    subject: [name, period(DAY_MS)],
  };
}

const DESCRIPTIONS: ReadonlyMap<string, Describe> = new Map<string, Describe>([
  ...Object.entries(SECURITY_ALERTS),
  ["devices.device.timed-out", timedOut],
  ["gpio.stop.set", emergencyStop],
  [
    "gpio.guard.tripped",
    ({ device, field, node, period }) => ({
      topic: "stops",
      severity: "critical",
      title: `The output guard switched ${device(field("name"))?.renamedTo || field("name") || field("resource")} off on ${node}`,
      text: `It went off early, because ${field("cause")}.`,
      // A thermostat switches its heater on again after every stall or crash.
      subject: [node, field("resource"), field("cause"), period(HOUR_MS)],
    }),
  ],
  [
    "gpio.guard.failed",
    ({ field, node, period }) => ({
      topic: "stops",
      severity: "critical",
      title: `The output guard is not working on ${node}`,
      text: `${field("problem")}. Outputs stay on if the peer fails. Run the doctor on that node.`,
      subject: [node, period(HOUR_MS)],
    }),
  ],
  ["jobs.run.failed", endedRun("failed")],
  ["jobs.run.lost", endedRun("lost a run")],
  ["jobs.job.expired", stopped("job", "never ran")],
  ["jobs.job.suspended", stopped("job", "was suspended")],
  ["backup.failed", failedBackup((node) => `A backup failed on ${node}`)],
  ["backup.creation.failed", failedBackup((node) => `${node} could not make the scheduled backup`)],
  ["kubernetes.template.omitted", failedBackup((node) => `${node} could not back up a cluster template`)],
  ["backup.copy.failed", failedBackup((node) => `${node} could not copy backups to a target`)],
  [
    "backup.kit.reminder",
    ({ field, period }) => ({
      topic: "backups",
      severity: "info",
      title: "Your emergency kit needs attention",
      text: field("message"),
      subject: [field("message"), period(7 * DAY_MS)],
    }),
  ],
  ["rules.rule.suspended", stopped("rule", "was suspended")],
  ["rules.rule.interrupted", stopped("rule", "was interrupted")],
  ["rules.rule.failed", stopped("rule", "has stopped working")],
  [
    "apps.app.rolled-back",
    ({ field, node }) => ({
      topic: "jobs",
      severity: "warning",
      title: `The app ${field("app")} on ${node} was rolled back`,
      page: `apps/compose/${field("app")}`,
      text: field("reason"),
    }),
  ],
  [
    "upgrades.update.available",
    ({ field }) => ({
      topic: "nodes",
      severity: "info",
      title: `Pi-Controller ${field("version")} is available`,
      text: "The Updates page shows what is new.",
      page: "updates",
      subject: [field("version")],
    }),
  ],
  [
    "upgrades.update.check-failed",
    ({ field, period }) => ({
      topic: "nodes",
      severity: "warning",
      title: "The check for new releases failed",
      page: "updates",
      text: field("problem"),
      subject: [period(DAY_MS)],
    }),
  ],
  [
    "operation.schedule.failed",
    ({ field }) => ({
      topic: "nodes",
      severity: "warning",
      title: `${field("title")}: failed`,
      text: field("problem"),
      subject: [field("operation")],
    }),
  ],
  [
    "upgrades.debian.restart-needed",
    ({ field, node }) => ({
      topic: "nodes",
      severity: "info",
      title: `${node} needs a restart to finish its updates`,
      text: field("reason"),
    }),
  ],
  [
    "security.clock.unconfirmed",
    ({ node }) => ({
      topic: "nodes",
      severity: "warning",
      title: `${node} is waiting for the time`,
      text: "Its schedules and time rules have been on hold since it booted. Check its time server, or confirm the time on its page.",
    }),
  ],
  [
    "storage.card.outdated",
    ({ node }) => ({
      topic: "disks",
      severity: "critical",
      title: `${node} booted from an old copy of its SD card`,
      text: "Outputs and rules that changed after the copy was made are turned off. Newer devices and rules can be restored.",
    }),
  ],
  [
    "storage.wear.high",
    ({ field, node, period }) => ({
      topic: "disks",
      severity: "warning",
      title: `The disk on ${node} is wearing out`,
      text: field("problem"),
      // The node reports it again after every restart.
      subject: [node, period(7 * DAY_MS)],
    }),
  ],
]);

/** @returns undefined for an event that is no reason for an alert. Every node derives the same id from an event */
export function alertOfEvent(event: MeshEvent, names: Names): Alert | undefined {
  const describe = DESCRIPTIONS.get(event.type);
  if (describe === undefined) return undefined;
  // The suspension has had its own alert.
  if (event.type === "jobs.run.failed" && event.data["suspended"] === true) return undefined;
  // A device whose script stays down has its own alert.
  if (event.type.startsWith("jobs.run.") && event.data["device"] !== undefined) return undefined;
  const atMs = Date.parse(event.timestamp);
  const description = describe({
    node: names.node(event.node),
    device: names.device,
    deviceCalled: names.deviceCalled,
    field(name) {
      const value = event.data[name];
      return typeof value === "string" || typeof value === "number" ? String(value) : "";
    },
    period: (lengthMs) => Math.floor(atMs / lengthMs),
  });
  if (description === undefined) return undefined;
  const { subject = [event.id] } = description;
  return newAlert({ ...description, id: alertId(event.type, ...subject), node: event.node }, atMs);
}
