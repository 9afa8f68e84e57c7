import type { ReleaseList } from "@pi-controller/clusters/contract";
import { describe, expect, it } from "vitest";
import { versionsOf } from "./release-versions.ts";

type File = ReleaseList["items"][number];

function file(version: string, kind: File["kind"], holders: readonly string[], confirmed = true): File {
  return {
    version,
    architecture: "arm64",
    kind,
    fileName: kind === "program" ? "k3s-arm64" : "k3s-airgap-images-arm64.tar.zst",
    sha256: "0".repeat(64),
    bytes: 10,
    source: "download",
    addedBy: "ada",
    addedAt: "2026-12-01T00:00:00.000Z",
    holders: [...holders],
    confirmed,
  };
}

describe("the K3s versions in the mesh", () => {
  it("sorts numerically, newest first", () => {
    const items = ["v1.9.0+k3s1", "v1.37.2+k3s1", "v1.37.10+k3s1"].map((version) =>
      file(version, "program", []),
    );
    expect(versionsOf({ items }).map(({ version }) => version)).toEqual([
      "v1.37.10+k3s1",
      "v1.37.2+k3s1",
      "v1.9.0+k3s1",
    ]);
  });

  it("counts only nodes that have every file, and reports an unconfirmed file", () => {
    const items = [
      file("v1.37.2+k3s1", "program", ["a", "b"]),
      file("v1.37.2+k3s1", "images", ["b", "c"], false),
    ];
    expect(versionsOf({ items })).toMatchObject([{ bytes: 20, holders: 1, confirmed: false }]);
  });
});
