import { hash } from "node:crypto";
import { expect, it } from "vitest";
import { encrypt, newAgeKey } from "../format/age.ts";
import { pack } from "../format/archive.ts";
import { openBackup } from "../format/backup-file.ts";

const madeAt = new Date(0).toISOString();
const pi = { id: "node-one-00001", name: "pi-a", labels: {}, model: null };
const firstLayout = {
  statements: [{ statement: "{}" }],
  quotas: [{ namespace: "default", pins: 3 }],
  policy: { onUnderVoltage: "stop" },
  nodes: [pi],
  reservations: [{ node: pi.id, resource: "GPIO17", mode: "output" }],
  clusters: [{ id: "lab" }],
  backups: {
    kit: { recipient: "age1", createdAt: madeAt, createdBy: "ada" },
    schedule: { everyHours: 24, keep: 14 },
  },
};

async function opened(content: object) {
  const kit = await newAgeKey();
  const text = JSON.stringify(content);
  const summary = { users: [], quotas: [], nodes: [], reservations: 0, clusters: [] };
  const mesh = { id: "old", name: "home" };
  const about = {
    format: 1,
    version: "0.1.0",
    madeAt,
    node: pi.id,
    mesh,
    summary,
    sha256: hash("sha256", text),
  };
  const archive = await pack({ "about.json": JSON.stringify(about), "mesh.json": text }, 0);
  return openBackup(await encrypt(archive, [kit.recipient]), kit);
}

it("gives a backup of e8588053 the fields that it lacks", async () => {
  const { content } = await opened(firstLayout);
  expect(content).toEqual({ ...firstLayout, parts: { nodes: [pi] }, secrets: [], suspended: {}, lapsed: [] });
});

it("names what 0.3.0 never saved, and the machines that lack their addresses", async () => {
  const printer = { ...pi, id: "manual-0001", name: "printer" };
  expect((await opened({ ...firstLayout, nodes: [pi, printer], parts: {} })).remarks).toEqual([
    expect.stringContaining("did not save backup targets"),
    expect.stringContaining("add it again: printer."),
  ]);
});

it("opens all of a backup of 0.4.0, without remarks", async () => {
  const saved = {
    ...firstLayout,
    parts: { lamps: ["porch"] },
    suspended: { rules: ["frost"] },
    lapsed: ["Flag holiday"],
  };
  const { content, remarks } = await opened({ ...saved, escrow: [] });
  expect([content, remarks]).toEqual([{ ...saved, parts: { ...saved.parts, nodes: [pi] }, secrets: [] }, []]);
});
