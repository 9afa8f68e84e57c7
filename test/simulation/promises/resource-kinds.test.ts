// Features: alerts, apps, backups, clusters, deployments, devices, jobs, logs, mesh-address, mqtt, nodes, pins, power, rules, templates, upgrades, views, workloads
// Every signed kind runs the resource store's contract, or has a reason not to. Users and roles are statements, with tests of their own.
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { kindsTestedElsewhere, signedKinds } from "../../support/signed-kinds.ts";

/** One row for each part. The files are in packages/features. */
const CONTRACTS: readonly (readonly [kind: string, title: string, file: string])[] = [
  ["app", "an app's record", "apps/src/registry/conflicts.test.ts"],
  ["device-change", "The labels of a device whose node is off", "devices/src/changes/labels.test.ts"],
  ["device-change", "The wiring of a device whose node is off", "devices/src/changes/pending.test.ts"],
  ["job", "a schedule", "jobs/src/standing/conflicts.test.ts"],
  ["rule-change", "a rule", "rules/src/splits.test.ts"],
];

/** The kinds by their reason. */
const EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  "It is in the resource store, and runs describeKind": [
    "view",
    "device-name",
    "backup-schedule",
    "chosen-successor",
    "clock-policy",
    "debian-update-window",
    "deployment-backup-policy",
    "location",
    "log-forwarding",
    "mesh-address",
    "package",
    "power-protection",
    "time-zone",
    "update-setting",
    "alert-channel",
    "backup-target",
    "cluster-template",
    "mqtt-connection",
    "node-label",
    "node-template",
    "service-offer",
    "pin-setting",
    "image",
    "k3s-release",
    "mesh-version",
    "upgrade-package",
    "tablet",
    "app-invitation",
    "deployment",
    "flag",
    "report-url-revocation",
  ],
  "It is part of a rule-change": ["rule", "rule-job"],
  "It is only read from old data": ["device-deletion", "rule-withdrawal"],
  "It records an act, and is no setting": [
    "backup-deletion",
    "cluster-removal",
    "former-node",
    "machine-decision",
  ],
};

it("every signed kind has a contract or an exception", () => {
  const covered = [...new Set(CONTRACTS.map(([kind]) => kind)), ...Object.values(EXCEPTIONS).flat()];
  expect(covered.sort()).toEqual([...Object.keys(signedKinds), ...kindsTestedElsewhere].sort());
});

it.each(CONTRACTS)("%s runs the contract for %s", (_kind, title, file) => {
  const source = readFileSync(new URL(`../../../packages/features/${file}`, import.meta.url), "utf8");
  expect(source).toContain(`describeResourceContract("${title}"`);
});
