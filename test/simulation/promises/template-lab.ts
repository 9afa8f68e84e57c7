// A mesh of whole peers for the tests of node templates. Only the shed has the template's label.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Template } from "@pi-controller/templates/contract";
import { afterAll, beforeAll, expect } from "vitest";
import { type FoundedMesh, foundMesh } from "./bad-days/founding.ts";
import { Home } from "./bad-days/home.ts";
import { RealIo } from "./bad-days/real-io.ts";

export const labels = { room: "lab" };

const io = new RealIo();
const directory = mkdtempSync(join(tmpdir(), "templates-"));
let mesh: FoundedMesh;
export let home: Home;

beforeAll(() => io.install());
afterAll(() => {
  io.restore();
  rmSync(directory, { recursive: true, force: true });
});

export async function inLab(story: () => Promise<void>): Promise<void> {
  mesh ??= await foundMesh(io, directory, 3);
  home = new Home(io, mesh, { canFill: false });
  home.entry = home.first;
  await home.run(async () => {
    await label(labels);
    await story();
  });
}

export const label = (given: object) =>
  home.send(`PATCH nodes/${home.shed.id}?shallow=true`, { labels: given });
export const save = (entries: object) =>
  home.send("PUT node-templates/bench", { labels, prune: true, ...entries });
export const createOwn = (device: object) => home.send("POST devices", { ...device, node: home.shed.id });

export function expectNodes(...expected: object[]): Promise<void> {
  return home.until(async () => {
    const { items } = await home.send<{ items: Template[] }>("GET node-templates");
    expect(items.flatMap(({ nodes }) => nodes)).toMatchObject(expected);
  });
}
