import { createPublicKey, X509Certificate } from "node:crypto";
import { outsideAuthority } from "@pi-controller/trust/own-certificates-testing";
import { expect, it } from "vitest";
import { entryNodes } from "./entry-nodes.ts";

function entryWith(certificate: string) {
  const view = { members: new Map([["a", {}]]), certificates: new Map([["a", { certificate }]]) };
  const components = {
    nodeKey: { node: "a" },
    nodes: { apiOf: () => ({ apiUrls: [] }) },
    roster: { nameOf: () => "pi-a" },
    trust: { view },
  };
  return entryNodes(components as unknown as Parameters<typeof entryNodes>[0])[0];
}

it("lists the key that signs a node's certificates", async () => {
  const { intermediate, issue } = await outsideAuthority();
  const key = Buffer.from(entryWith(intermediate)?.issuerKey ?? "", "base64");
  const leaf = new X509Certificate((await issue(["pi-a.local"])).leaf);
  expect(leaf.verify(createPublicKey({ key, format: "der", type: "spki" }))).toBe(true);
});

it("lists a node whose certificate is unreadable", () => {
  expect(entryWith("damaged")).toEqual({ id: "a", name: "pi-a", state: "alive", apiUrls: [] });
});
