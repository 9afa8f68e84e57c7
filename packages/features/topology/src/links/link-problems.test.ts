import { isProblem, type Problem } from "@pi-controller/feature/problems";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { id, type LinksMesh, startMesh } from "./mesh.fixture.ts";

function problemsAt(mesh: LinksMesh, index: number): Problem[] {
  return (mesh.peer(id(index)).features.links.problems?.current?.() ?? []).filter(isProblem);
}

function titlesAt(mesh: LinksMesh, index: number): string[] {
  return problemsAt(mesh, index).map(({ title }) => title);
}

/** Cuts the link between the first two nodes for 25 of every 40 seconds. */
async function flap(mesh: LinksMesh, times: number): Promise<void> {
  for (let cut = 0; cut < times; cut++) {
    const heal = mesh.network.cut(id(0), id(1));
    await mesh.clock.advance(25_000);
    heal();
    await mesh.clock.advance(15_000);
  }
}

describe("a link between two running nodes", () => {
  it("is the same problem at both ends once it has been broken for a minute, with one alert", async () => {
    const mesh = await startMesh(3);
    mesh.network.cut(id(0), id(1));
    await mesh.clock.advance(MINUTE_MS);
    expect(titlesAt(mesh, 0)).toEqual([]);

    await mesh.clock.advance(MINUTE_MS);
    const both = [...problemsAt(mesh, 0), ...problemsAt(mesh, 1)];
    const problem = { key: `link ${id(0)} ${id(1)}`, title: "The link between pi-000 and pi-001 is broken" };
    expect(both).toMatchObject([problem, problem]);
    expect(both.map(({ alert }) => alert)).toEqual([{ topic: "nodes" }, undefined]);
    expect(titlesAt(mesh, 2)).toEqual([]);
  });

  it("is a problem if it has never worked", async () => {
    const blocked = [[0, 1] as const, [1, 0] as const];
    const mesh = await startMesh(3, { blocked });
    await mesh.clock.advance(2 * MINUTE_MS);
    expect(titlesAt(mesh, 1)).toEqual(["The link between pi-000 and pi-001 is broken"]);
  });

  it("is no problem once it has been repaired", async () => {
    const mesh = await startMesh(3);
    const heal = mesh.network.cut(id(0), id(1));
    await mesh.clock.advance(2 * MINUTE_MS);
    heal();
    await mesh.clock.advance(15_000);
    expect(titlesAt(mesh, 0)).toEqual([]);
  });

  it("is a problem from its third short outage until it has worked for ten minutes", async () => {
    const mesh = await startMesh(3);
    await flap(mesh, 2);
    expect(titlesAt(mesh, 0)).toEqual([]);
    await flap(mesh, 1);
    await mesh.clock.advance(9 * MINUTE_MS);
    expect(titlesAt(mesh, 0)).toEqual(["The link between pi-000 and pi-001 keeps failing"]);
    await mesh.clock.advance(MINUTE_MS);
    expect(titlesAt(mesh, 0)).toEqual([]);
  });

  it("is listed together with the others if a node has many that fail", async () => {
    const mesh = await startMesh(6);
    for (const other of [1, 2, 3, 4]) mesh.network.cut(id(0), id(other));
    await mesh.clock.advance(2 * MINUTE_MS);
    const text = expect.stringContaining("pi-001, pi-002, pi-003, pi-004.");
    expect(problemsAt(mesh, 0)).toMatchObject([{ key: `links ${id(0)}`, text }]);
    expect(problemsAt(mesh, 1)).toMatchObject([{ causes: [`links ${id(0)}`] }]);
  });
});

it("reports no link to a node that is down", async () => {
  const mesh = await startMesh(3);
  mesh.powerOff(id(1));
  await mesh.clock.advance(2 * MINUTE_MS);
  expect(titlesAt(mesh, 0)).toEqual([]);
});
