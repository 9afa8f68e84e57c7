import type { NodeVersionView, PeerPackageView } from "@pi-controller/upgrades/contract";
import { expect, it } from "vitest";
import { newerVersionFor, packageVersionsOf, sharableNodes } from "./package-versions.ts";

const packageOf = (version: string, given: Partial<PeerPackageView> = {}): PeerPackageView => ({
  version,
  architecture: "arm64",
  sha256: "0".repeat(64),
  bytes: 1_000,
  addedBy: "ada",
  addedAt: "2026-12-24T10:00:00.000Z",
  holders: [],
  confirmed: true,
  ...given,
});
const nodeOf = (name: string, version: string, given: Partial<NodeVersionView> = {}): NodeVersionView => ({
  id: name,
  name,
  isAlive: true,
  version,
  architecture: "arm64",
  obstacle: null,
  simulated: false,
  ...given,
});

it("groups packages by version", () => {
  const packages = [
    packageOf("0.2.0"),
    packageOf("0.2.0", { architecture: "amd64", confirmed: false }),
    packageOf("0.1.0"),
  ];
  expect(packageVersionsOf({ packages })).toEqual([
    { version: "0.2.0", architectures: ["arm64", "amd64"], bytes: 2_000, isConfirmed: false },
    { version: "0.1.0", architectures: ["arm64"], bytes: 1_000, isConfirmed: true },
  ]);
});

it("offers to share a version that other nodes of the architecture lack and that has no package", () => {
  const old = nodeOf("old", "0.1.0");
  const items = [old, nodeOf("new", "0.2.0"), nodeOf("pc", "0.3.0", { architecture: "amd64" })];
  expect(sharableNodes({ items, packages: [packageOf("0.1.0")] }).map(({ name }) => name)).toEqual(["new"]);
  expect(sharableNodes({ items, packages: [packageOf("0.1.0"), packageOf("0.2.0")] })).toEqual([]);
  expect(
    sharableNodes({
      items: [{ ...old, isAlive: false }, nodeOf("new", "0.2.0")],
      packages: [packageOf("0.2.0")],
    }),
  ).toEqual([]);
});

it("offers a newer version to nodes that can install it now, such as after being down", () => {
  const list = { packages: [packageOf("0.3.0", { confirmed: false }), packageOf("0.2.0")] };
  expect(newerVersionFor(nodeOf("old", "0.1.0"), list)).toBe("0.2.0");
  for (const given of [
    { version: "0.2.0" },
    { isAlive: false },
    { obstacle: "No" },
    { architecture: "amd64" },
  ] as const) {
    expect(newerVersionFor(nodeOf("other", "0.1.0", given), list)).toBeUndefined();
  }
});
