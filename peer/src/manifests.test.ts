import { contracts } from "@pi-controller/catalog/contracts";
import { manifests } from "@pi-controller/catalog/manifests";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import {
  accessModelOf,
  coreManifest,
  eventSchema,
  type Manifest,
  type Rule,
  resourceSchema,
  rulesAllow,
} from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { settingDefinitions } from "./config/settings.ts";
import { OWNED_FILES } from "./storage/data-directory.ts";

const all: readonly Manifest[] = [coreManifest, ...Object.values(manifests)];
const { builtInRoles, resources } = accessModelOf(Object.values(manifests));
const eventTypes = all.flatMap(({ events = {} }) => Object.keys(events));

/** The resources of a procedure's rights. Other exports of a contract have none. */
function resourcesRequiredBy(exported: unknown): string[] {
  const { right, withForce, allUsersRight } = exported as Partial<ProcedureDefinition>;
  return [right, withForce, allUsersRight].flatMap((each) => (typeof each === "object" ? each.resource : []));
}

/** The rules, narrowed to some resources. */
function rulesAbout(wanted: readonly string[], rules: readonly Rule[]): Rule[] {
  return rules
    .map((rule) => ({ ...rule, resources: rule.resources.filter((each) => wanted.includes(each)) }))
    .filter(({ resources }) => resources.length > 0);
}

describe("the manifests of all features", () => {
  it("declare the resource of every procedure's right", () => {
    const required = Object.values(contracts)
      .flatMap((contract): unknown[] => Object.values(contract))
      .flatMap(resourcesRequiredBy);
    expect(required).toContain("nodes");
    expect(required.filter((resource) => !resources.includes(resource))).toEqual([]);
  });

  it.each([
    ["name", all.map(({ name }) => name)],
    ["resource", resources],
    ["event type", eventTypes],
    ["setting", settingDefinitions.map(({ key }) => key)],
    ["file", OWNED_FILES.map(({ name }) => name)],
    ["vault subject", all.flatMap(({ vaultSubject }) => vaultSubject ?? [])],
  ])("declare no %s twice", (_kind, names) => {
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
  });

  it("use names that other peers accept", () => {
    expect(resources.filter((name) => !resourceSchema.safeParse(name).success)).toEqual([]);
    expect(eventTypes.filter((type) => !eventSchema.shape.type.safeParse(type).success)).toEqual([]);
  });

  it("name only files directly in the data directory, or in a directory that they declare", () => {
    // The peer wipes by listing that directory, so it would miss any other path.
    const declared = OWNED_FILES.map(({ name }) => name);
    const outermost = declared.filter((name) => !declared.some((parent) => name.startsWith(`${parent}/`)));
    expect(outermost.filter((name) => !/^\w[\w.-]*$/.test(name))).toEqual([]);
  });

  it("keep the released vault subjects, so that stored secrets can still be decrypted", () => {
    expect(manifests).toMatchObject({
      alerts: { vaultSubject: "alert channels" },
      backups: { vaultSubject: "backup targets" },
      jobs: { vaultSubject: "job secrets" },
      mqtt: { vaultSubject: "mqtt" },
    });
  });

  it("give the built-in roles no rights to users or credentials", () => {
    const verbs = ["get", "list", "watch"];
    const readable = ["nodes", "metrics", "events", "mesh", "health", "gpio-quotas", "gpio-policy"];
    const closed = [
      "users",
      "roles",
      "sessions",
      "api-tokens",
      "join-tokens",
      "pending-nodes",
      "certificates",
      "client-certificates",
      "audit",
      "inventory",
    ];
    const first = ["*", ...readable, ...closed, "gpio", "gpio-stops", "jobs"];
    expect(rulesAbout(first, builtInRoles.operator.rules)).toEqual([
      { verbs: ["*"], resources: ["gpio", "gpio-stops", "jobs"] },
      { verbs, resources: readable },
    ]);
    expect(rulesAbout(first, builtInRoles.monitor.rules)).toEqual([
      { verbs, resources: [...readable, "gpio", "gpio-stops"] },
    ]);
  });

  it("let the role automation only operate and report", () => {
    const allowed = Object.values(contracts)
      .flatMap((contract) => Object.values(contract))
      .filter(
        (each) => each?.changes !== undefined && each.right !== "authenticated" && each.http !== undefined,
      )
      .filter(({ right: { verb, resource } }) =>
        rulesAllow(builtInRoles.automation.rules, { verb, resource }),
      );
    expect(allowed.map(({ name }) => String(name)).toSorted()).toEqual([
      "alerts.send",
      "devices.report",
      "devices.set",
      "pins.stop",
      "pins.stop-all",
    ]);
  });

  it.each(["operator", "monitor"] as const)(
    "let the %s see operations and clusters, but no kubeconfig",
    (role) => {
      const { rules } = builtInRoles[role];
      expect(rulesAllow(rules, { verb: "list", resource: "operations" })).toBe(true);
      expect(rulesAllow(rules, { verb: "get", resource: "clusters", name: "home" })).toBe(true);
      expect(rulesAllow(rules, { verb: "create", resource: "clusters" })).toBe(false);
      expect(rulesAllow(rules, { verb: "get", resource: "kubeconfigs", name: "home" })).toBe(false);
      const closed = ["kubeconfigs", "k3s-releases", "logs", "backups", "firewall", "machines"];
      expect(rulesAbout(["operations", "clusters", "upgrades", ...closed], rules)).toEqual([
        { verbs: ["get", "list", "watch"], resources: ["operations", "clusters", "upgrades"] },
      ]);
    },
  );
});
