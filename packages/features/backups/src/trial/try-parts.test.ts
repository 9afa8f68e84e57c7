import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { systemClock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import * as z from "zod";
import type { SavedParts } from "../format/mesh-content.ts";
import { type TryPartsComponents, tryParts } from "./try-parts.ts";
import { verdictOf } from "./verdict.ts";

type Saved = Record<string, string>;

/** A part whose objects are texts by name. `store` returns what the peer makes of a saved text. */
function partNamed(name: string, store: (text: string) => string = (text) => text): BackupPart<Saved> {
  const present: Saved = {};
  return {
    name,
    description: name,
    schema: z.record(z.string(), z.string()),
    save: () => present,
    compare: (saved) => ({
      names: Object.keys(saved),
      differences: Object.entries(saved)
        .filter(([key, text]) => present[key] !== text)
        .map(([key, text]) => ({ name: key, change: text, apply: async () => (present[key] = store(text)) })),
    }),
  };
}

function refusing(
  name: string,
  message: string,
  code: MeshError["code"] = "INVALID_ARGUMENT",
  field = "gpio",
) {
  return partNamed(name, () => {
    throw new MeshError(code, message, { fields: [{ field, message }] });
  });
}

async function trial(parts: readonly BackupPart[], saved: SavedParts, digests: readonly string[] = []) {
  const real = systemClock();
  const clock = { setTimer: (callback: () => void) => real.setTimer(callback, 0) };
  const components = { clock, parts: () => parts, waitingParts: () => ({ machines: [{ name: "hall" }] }) };
  const request = { secrets: digests.map((digest) => ({ digest, content: null })) };
  return verdictOf(
    await tryParts(
      components as unknown as TryPartsComponents,
      saved,
      request as unknown as PartRestoreRequest,
    ),
  );
}

const failure = (text: string) => ({ state: "failed", problem: expect.stringContaining(text) });
const PASSED = { state: "passed", problem: null };

it("passes if every object comes back as it was saved", async () => {
  expect(await trial([partNamed("rules")], { rules: { dusk: "on" } })).toEqual(PASSED);
});

it.each(["rules", "devices"])("fails if one of the %s comes back different", async (name) => {
  const parts = [partNamed(name, () => "off")];
  expect(await trial(parts, { [name]: { dusk: "on" } })).toEqual(failure(`${name}/dusk: It still differs`));
});

it("fails with the reason if an object is refused", async () => {
  const parts = [refusing("rules", "Device pump not found")];
  expect(await trial(parts, { rules: { dusk: "on" } })).toEqual(failure("rules/dusk: Device pump not found"));
});

it("fails if the founding of the mesh has lost a user, although the part could add them", async () => {
  expect(await trial([partNamed("users")], { users: { bob: "admin" } })).toEqual(failure("users/bob"));
});

it("fails if a part without a comparison saves something else afterwards", async () => {
  const part = partNamed("clusters");
  delete part.compare;
  expect(await trial([part], { clusters: { lab: "k3s" } })).toEqual(
    failure("clusters: It came back different"),
  );
});

it("fails if a saved node is not listed as lost", async () => {
  const parts = [{ ...partNamed("machines"), schema: z.unknown() }];
  expect(await trial(parts, { machines: [{ name: "hall" }] })).toEqual(PASSED);
  expect(await trial(parts, { machines: [{ name: "hall" }, { name: "shed" }] })).toEqual(failure("machines"));
});

it("fails for invalid data, even in a part that it does not restore", async () => {
  expect(await trial([partNamed("apps")], { apps: { wiki: 1 } })).toEqual(failure("invalid at wiki"));
});

it("looks for the secrets of the targets, but does not restore them", async () => {
  const secrets = { neededBy: () => ["login"] };
  const parts = [{ ...refusing("backup-targets", "It was restored"), secrets }];
  const saved = { "backup-targets": { nas: "ssh" } };
  expect(await trial(parts, saved, ["login"])).toEqual(PASSED);
  expect(await trial(parts, saved, ["other"])).toEqual(failure("backup-targets: The backup lacks 1"));
});

it("passes without a device that the simulated board refuses, and names all that needs it", async () => {
  const parts = [
    refusing("devices", "GPIO17 is taken"),
    refusing("rules", "Device pump not found"),
    refusing("views", "Rule dusk not found"),
  ];
  expect(await trial(parts, { devices: { pump: "17" }, rules: { dusk: "on" }, views: { hall: "" } })).toEqual(
    {
      state: "passed",
      problem: "Not tried, for lack of the real machines: devices/pump, rules/dusk, views/hall",
    },
  );
});

it.each([
  ["INVALID_ARGUMENT", "maxOnMs"],
  ["ALREADY_EXISTS", "name"],
  ["FAILED_PRECONDITION", "heat"],
  ["PERMISSION_DENIED", "gpio"],
] as const)("fails if a device is refused with %s for its field %s", async (code, field) => {
  const parts = [refusing("devices", "Refused", code, field)];
  expect(await trial(parts, { devices: { pump: "17" } })).toEqual(failure("devices/pump: Refused"));
});

it("passes without a job's files only if they are too large to save", async () => {
  const lacking = (isTooLarge: boolean): BackupPart<Saved> => ({
    ...partNamed("jobs"),
    compare: () => ({
      names: ["report"],
      differences: [{ name: "report", change: "Create it", problem: "Not saved", isTooLarge }],
    }),
  });
  const saved = { jobs: { report: "daily" } };
  expect(await trial([lacking(true)], saved)).toEqual({
    state: "passed",
    problem: "Saved without files that are too large: jobs/report",
  });
  expect(await trial([lacking(false)], saved)).toEqual(failure("jobs/report: Not saved"));
});

it("does not blame the simulated board for a rule that lacks another device", async () => {
  const parts = [refusing("devices", "GPIO17 is taken"), refusing("rules", "Device pump-2 not found")];
  expect(await trial(parts, { devices: { pump: "17" }, rules: { dusk: "on" } })).toEqual(
    failure("rules/dusk"),
  );
});

it.each([
  ["passed", "there is no device named shed"],
  ["passed", "there is no device named shed-node"],
  ["failed", "there is no device named shed-2"],
  ["failed", "shed has refused it"],
])("has %s with the saved node shed if a view is refused because %s", (state, problem) => {
  expect(verdictOf([{ part: "views", name: "hall", problem }], ["shed"]).state).toBe(state);
});

it.each([
  ["failed", ["shed", "door"]],
  ["failed", ["pump", "door"]],
  ["passed", ["shed", "pump"]],
])("has %s with the saved node shed and the untried device pump if a view lacks %j", (state, devices) => {
  const problem = devices
    .map((name, index) => `items[${index}]: there is no device named ${name}`)
    .join("; ");
  const pump = { part: "devices", name: "pump", problem: "", isOperation: true };
  expect(verdictOf([pump, { part: "views", name: "hall", problem }], ["shed"]).state).toBe(state);
});

it.each(["hall", "kitchen"])(
  "fails if a view lacks the device %s, which only an untried view is named after",
  (name) => {
    const lost = "items[0]: there is no device named shed";
    const findings = [
      { part: "views", name: "kitchen", problem: lost },
      { part: "views", name: "hall", problem: `${lost}; items[1]: there is no device named ${name}` },
    ];
    expect(verdictOf(findings, ["shed"]).state).toBe("failed");
  },
);

it.each(["views", "rules"])(
  "fails for a refused device, although one of the untried %s has its name",
  (part) => {
    const findings = [
      { part, name: "hall", problem: "there is no device named shed" },
      { part: "devices", name: "hall", problem: "The settings of hall are invalid" },
    ];
    expect(verdictOf(findings, ["shed"]).state).toBe("failed");
  },
);

it("fails for a refused rule, although an untried view has its name", () => {
  const findings = [
    { part: "views", name: "hall", problem: "there is no device named shed" },
    { part: "rules", name: "hall", problem: "Its trigger is invalid" },
  ];
  expect(verdictOf(findings, ["shed"]).state).toBe("failed");
});
