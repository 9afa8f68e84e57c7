import { startAll } from "@pi-controller/runtime";
import { expect, it, vi } from "vitest";
import { foundMesh } from "./found-mesh.fixture.ts";

vi.mock(import("@pi-controller/runtime"), async (importOriginal) => {
  const runtime = await importOriginal();
  return { ...runtime, startAll: vi.fn<typeof runtime.startAll>(runtime.startAll) };
});

function servicesOfMember(): string[] | undefined {
  const lists = vi.mocked(startAll).mock.calls.map(([services]) => services.map(({ name }) => name));
  return lists.find((names) => names.includes("card guard"));
}

// After adding a service, run this with --update, and check its place in the diff.
it("starts a member's services in the recorded order", async () => {
  await foundMesh();
  const names = await vi.waitUntil(servicesOfMember, { timeout: 20_000 });
  await expect(`${names.join("\n")}\n`).toMatchFileSnapshot("start-order.txt");
});
