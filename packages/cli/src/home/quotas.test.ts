import type { Mesh } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it } from "vitest";
import { applyHome } from "./apply.ts";
import { exportHome } from "./export.ts";
import { createMesh } from "./testing/test-mesh.ts";

/** As Kubernetes shows a quota of `cpu: 0.5` and `storage: 1.1Gi`. */
const SHOP = {
  cluster: "lab",
  namespace: "shop",
  isManaged: true,
  resources: [
    { name: "requests.cpu", limit: "500m" },
    { name: "requests.storage", limit: "1181116006400m" },
  ],
  defaults: { "requests.cpu": "50m" },
};

function createLab(unreachable: readonly object[] = []) {
  const { mesh: plain } = createMesh();
  const sent: unknown[] = [];
  async function call(procedure: { name: string }, input: Record<string, unknown>): Promise<unknown> {
    if (procedure.name === "quotas.list")
      return { items: [SHOP, { ...SHOP, namespace: "foreign", isManaged: false }], unreachable };
    if (!procedure.name.startsWith("quotas.")) return plain.call(procedure as never, input);
    return sent.push([procedure.name, input]);
  }
  const mesh = { ...plain, call } as unknown as Mesh;
  async function apply(text: string): Promise<string> {
    const { printed, terminal } = testTerminal();
    const options = { dryRun: false, prune: true, yes: true };
    await applyHome({ env: {}, mesh, terminal }, { name: "home.yaml", text }, options);
    return printed.join("");
  }
  return { apply, mesh, sent };
}

it("exports the quotas that it manages, in a form that changes nothing", async () => {
  const { apply, mesh } = createLab();
  const exported = await exportHome(mesh);
  expect(exported.match(/namespace: \w+/g)).toEqual(["namespace: shop"]);
  expect(await apply(exported)).toBe("Nothing to change.\n");
});

it("sees no change in another spelling of a quota's amounts", async () => {
  const text = "quotas: [{ cluster: lab, namespace: shop, cpu: 0.5, storage: 1.1Gi }]";
  expect(await createLab().apply(text)).toBe("Nothing to change.\n");
});

it("creates and prunes quotas", async () => {
  const { apply, sent } = createLab();
  await apply("quotas: [{ cluster: lab, namespace: blog, pods: 3 }]");
  expect(sent).toEqual([
    ["quotas.delete", { cluster: "lab", namespace: "shop" }],
    ["quotas.set", { cluster: "lab", namespace: "blog", pods: 3, createNamespace: true }],
  ]);
});

it("refuses a faulty quota before it changes anything", async () => {
  const { apply, sent } = createLab();
  await expect(apply("quotas: [{ cluster: lab, namespace: kube-system, pods: 3 }]")).rejects.toThrow(
    "line 1: namespace quota lab/kube-system: namespace: must not be",
  );
  expect(sent).toEqual([]);
});

it("exports no quotas while a cluster does not answer, and says so", async () => {
  const { mesh } = createLab([{ cluster: "shed", message: "No server is up" }]);
  const notes: string[] = [];
  expect(await exportHome(mesh, (text) => notes.push(text))).not.toContain("quotas");
  expect(notes.join("")).toContain("Cannot read the quotas of cluster shed");
});
