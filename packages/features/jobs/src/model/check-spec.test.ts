import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError, parseInput } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { jobSpecSchema } from "../contract/spec.ts";
import { checkSpec, nameOf } from "./check-spec.ts";

const NOW_MS = Date.UTC(2026, 0, 1);
const command = ["true"];
const cron = (schedule: object) => ({ name: "a", command, schedule: { cron: "0 3 * * *", ...schedule } });

function faultyFields(input: object, secretNames: string[] = []): string[] {
  try {
    checkSpec(parseInput(jobSpecSchema, input, "job"), secretNames, NOW_MS);
    return [];
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return (error.details.fields ?? []).map(({ field }) => field);
  }
}

describe("a job's specification", () => {
  it.each([
    ["command", {}],
    ["command", { command: [""] }],
    ["command[1]", { command: ["echo", "a\0b"] }],
    ["comand", { command, comand: [] }],
    ["script", { script: "x", image: "alpine" }],
    ["image", { image: "--privileged" }],
    ["env.PI_CONTROLLER_FENCING_TOKEN", { command, env: { PI_CONTROLLER_FENCING_TOKEN: "9" } }],
    ["env.A=B", { command, env: { "A=B": "" } }],
    ["needs.memoryBytes", { command, needs: { memoryBytes: 512 } }],
    ["needs.labels", { command, needs: { labels: "room!=attic" } }],
    ["needs.labels", { command, needs: { labels: "room/=attic" } }],
    ["placement.nodes", { command, placement: { kind: "nodes", nodes: [sampleNodeId(1), sampleNodeId(1)] } }],
    ["maxParallel", { command, maxParallel: 2 }],
    ["name", { command, service: true }],
    ["retries", { name: "a", command, service: true, retries: 1 }],
    ["schedule", { ...cron({}), service: true }],
    ["schedule.cron", cron({ cron: "* * * * * *" })],
    ["schedule.cron", cron({ cron: "61 * * * *" })],
    ["schedule.cron", cron({ cron: "0 0 30 2 *" })],
    ["schedule.cron", cron({ cron: "@reboot" })],
    ["schedule.cron", cron({ cron: "2030-01-01T00:00:00" })],
    ["schedule.timeZone", cron({ timeZone: "Europe/Atlantis" })],
    ["schedule.timeZone", cron({ timeZone: "BST" })],
    ["schedule.overlap", cron({ overlap: "allow" })],
    ["", { command: Array(7).fill("x".repeat(8_000)) }],
  ])("is rejected with an error for the field %s", (field, input) => {
    expect(faultyFields(input)).toEqual([field]);
  });

  it("cannot have a secret that shadows another variable", () => {
    expect(faultyFields({ command, env: { A: "1" } }, ["A", "B", "PI_CONTROLLER_X"])).toEqual([
      "secrets.A",
      "secrets.PI_CONTROLLER_X",
    ]);
  });

  it.each(["@daily", "0 3 * * MON-FRI", "*/15 8-17 1,15 * *", "0 0 29 2 *"])(
    "may have the schedule %s",
    (expression) => {
      expect(faultyFields(cron({ cron: expression }))).toEqual([]);
    },
  );

  it.each([
    [{ command: ["/usr/bin/Back_up.sh", "x"] }, "back-up-sh"],
    [{ image: "docker.io/library/alpine:3" }, "alpine"],
    [{ command: ["["] }, "job"],
  ])("is named after its program", (input, name) => {
    expect(nameOf(jobSpecSchema.parse(input))).toBe(name);
  });
});
