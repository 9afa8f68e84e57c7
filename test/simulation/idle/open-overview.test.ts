// What an overview that is left open costs the nodes that do not serve it.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MINUTE_MS } from "@pi-controller/schema";
import { expect, it, onTestFinished } from "vitest";
import { foundMesh } from "../promises/bad-days/founding.ts";
import { Home } from "../promises/bad-days/home.ts";
import type { Pi } from "../promises/bad-days/pi.ts";
import { RealIo } from "../promises/bad-days/real-io.ts";

const REFRESH_MS = 2_000;
/** The requests of `ui/src/overview`, with the number of refreshes from one to the next. */
const POLLS = {
  mesh: 1,
  nodes: 1,
  "problems?all=true": 5,
  "pins?state=granted&limit=5": 5,
  clusters: 8,
  "operations?limit=20": 15,
  apps: 15,
  "topology/links": 30,
};
/** The mesh's own exchanges, which go on without a page. */
const UPKEEP = /^(document|events|gossip|membership|metrics|trust)\./;

async function keepOpenForAMinute(home: Home): Promise<void> {
  for (let refresh = 0; refresh < MINUTE_MS / REFRESH_MS; refresh++) {
    const due = Object.entries(POLLS).filter(([, every]) => refresh % every === 0);
    await Promise.all([...due.map(([path]) => home.first.send(`GET ${path}`)), home.wait(REFRESH_MS)]);
  }
}

/** @returns by method, how many requests the node gets during `work` */
async function requestsDuring(
  home: Home,
  pi: Pi,
  work: () => Promise<void>,
): Promise<Record<string, number>> {
  const counts = () =>
    new Map(
      [...home.hub.countersOf(pi.id).received.requests].map(([method, { messages }]) => [method, messages]),
    );
  const before = counts();
  await work();
  const added = [...counts()].map(([method, count]) => [method, count - (before.get(method) ?? 0)] as const);
  return Object.fromEntries(added.filter(([method, count]) => count > 0 && !UPKEEP.test(method)));
}

it("an open overview asks a node without listed pins only seven times a minute", async () => {
  const io = new RealIo();
  await io.install();
  const directory = mkdtempSync(join(tmpdir(), "open-overview-"));
  onTestFinished(() => {
    io.restore();
    rmSync(directory, { recursive: true, force: true });
  });
  const home = new Home(io, await foundMesh(io, directory, 3), { canFill: false });
  const bystander = home.pis[2] as Pi;
  await home.run(async () => {
    await home.send("POST pins", {
      node: home.shed.id,
      resource: "GPIO21",
      mode: { kind: "input" },
      ttlMs: null,
    });
    await home.wait(MINUTE_MS);
    expect(await requestsDuring(home, bystander, () => home.wait(MINUTE_MS))).toEqual({});
    expect(await requestsDuring(home, bystander, () => keepOpenForAMinute(home))).toEqual({
      "problems.report": 6,
      "topology.report": 1,
    });
  });
});
