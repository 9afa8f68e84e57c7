import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { PROTOCOL } from "@pi-controller/schema";
import { expect, it, onTestFinished } from "vitest";
import { UpgradeCommand, type UpgradeCommandParts } from "./upgrade-command.ts";

/** Node `a` of a mesh in which `b` last ran another protocol, and `c` is merely down. */
function world(key = "key of a") {
  const announcements = new Map<string, object>([
    ["a", {}],
    ["b", {}],
    ["c", { protocol: PROTOCOL }],
  ]);
  const alive = new Set(["a"]);
  const page = { url: "https://10.0.0.1:8080", publicKey: "sha256//first" };
  const clock = new VirtualClock();
  const collection = { get: (id: string) => announcements.get(id), observe: () => () => {} };
  const command = new UpgradeCommand({
    clock,
    logger: silentLogger,
    documents: { mesh: { collection: () => collection } },
    nodes: {
      self: "a",
      all: () => [...announcements.keys()],
      nameOf: (id: string) => `pi-${id}`,
      isAlive: (id: string) => alive.has(id),
    },
    signer: { sign: () => Buffer.from(key) },
    page: () => page,
  } as unknown as UpgradeCommandParts);
  return { alive, clock, command, page };
}

it("accepts its token after a restart, but not that of another node", () => {
  const token = world().command.token();
  expect(world().command.accepts(token)).toBe(true);
  expect(world("key of d").command.accepts(token)).toBe(false);
});

it("accepts its token only while a node is out of reach", () => {
  const { alive, command } = world();
  alive.add("b");
  expect(command.accepts(command.token())).toBe(true);
  alive.add("c");
  expect(command.accepts(command.token())).toBe(false);
});

it("keeps a current notice for root until no node needs the command", async () => {
  const { alive, clock, command, page } = world();
  const folder = mkdtempSync(join(tmpdir(), "pi-controller-notice-"));
  const file = join(folder, "nodes-left");
  const service = command.noticeService(file);
  onTestFinished(async () => {
    await service.stop();
    rmSync(folder, { recursive: true });
  });
  await service.start(new AbortController().signal);
  await expect.poll(() => readFileSync(file, "utf8")).toContain("upgraded too: pi-b.");
  expect(statSync(file).mode & 0o777).toBe(0o600);

  page.publicKey = "sha256//renewed";
  await clock.advance(60_000);
  await expect.poll(() => readFileSync(file, "utf8")).toContain("sha256//renewed");

  alive.add("b");
  await clock.advance(60_000);
  await expect.poll(() => existsSync(file)).toBe(false);
});
