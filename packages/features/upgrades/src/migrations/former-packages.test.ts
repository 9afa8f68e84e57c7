import { hash } from "node:crypto";
import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { MeshVersion } from "../catch-up/mesh-version.ts";
import { catchUpVersion, peerPackages } from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import { PackageCatalogue } from "../packages/package-catalogue.ts";

const FILE = { version: "0.4.0", architecture: "arm64", sha256: "a".repeat(64), bytes: 9 } as const;
const named = (name: string) => ({ name, schema: z.looseObject({}) });
const signatureOf = (text: string) => `bob/${hash("sha256", text)}`;

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const files = {
        holders: () => [context.nodes.self],
        keep: () => () => {},
        fetch: async () => "",
        remove: async () => {},
      };
      const catalogue = new PackageCatalogue({ ...context, files });
      const version = new MeshVersion(context, () => true);
      return { upgrades: withResources([catalogue.store, version.store], { catalogue, version }) };
    },
  });
  await mesh.add("a", "b");
  return { mesh, documents: mesh.node("a").documents, feature: () => mesh.peer("b").features.upgrades };
}

describeKind(peerPackages, async () => {
  const sized = (bytes: number) => ({ ...FILE, bytes });
  return { mesh: (await start()).mesh, specs: [sized(1), sized(2), sized(3)] as const };
});

describeKind<{ version: string }>(catchUpVersion, async () => ({
  mesh: (await start()).mesh,
  specs: [{ version: "1.0.0" }, { version: "2.0.0" }, { version: "3.0.0" }] as const,
}));

describe("a package that 0.4.0 has listed", () => {
  async function listed(changes = {}) {
    const { documents, feature, mesh } = await start();
    const signature = signatureOf(
      `{"architecture":"arm64","bytes":9,"kind":"peer-package","sha256":"${FILE.sha256}","version":"0.4.0"}`,
    );
    const records = documents.mesh.collection(named("peer-packages"));
    await records.put("0.4.0/arm64", {
      ...FILE,
      addedBy: "bob",
      addedAt: "2026-01-01T00:00:00.000Z",
      signature,
      ...changes,
    });
    await mesh.clock.advance(1_000);
    return { mesh, records, views: () => feature().catalogue.views() };
  }

  it("is confirmed", async () => {
    expect(await (await listed()).views()).toMatchObject([{ ...FILE, addedBy: "bob", confirmed: true }]);
  });

  it("is not confirmed if a member has changed it", async () => {
    expect(await (await listed({ sha256: "b".repeat(64) })).views()).toMatchObject([{ confirmed: false }]);
  });

  it("stays stopped if its signature had lapsed", async () => {
    const { mesh, views } = await listed();
    mesh.users.setProblem("bob", "user-removed");
    await mesh.restart("b");
    expect(await views()).toMatchObject([{ confirmed: false }]);
  });

  it("is gone once a node of 0.4.0 has deleted its record", async () => {
    const { mesh, records, views } = await listed();
    await records.delete("0.4.0/arm64");
    await mesh.clock.advance(1_000);
    expect(await views()).toEqual([]);
  });
});

describe("the mesh's version of 0.4.0", () => {
  const recordOf = (version: string) => ({
    version,
    consent: "c1",
    signature: signatureOf(`{"consent":"c1","kind":"version of the mesh","version":"${version}"}`),
  });
  async function turnedOn(changes = {}) {
    const started = await start();
    await started.documents.mesh
      .collection(named("mesh-version"))
      .put("mesh", { ...recordOf("0.4.0"), ...changes });
    await started.mesh.clock.advance(1_000);
    return { ...started, read: async () => (await started.feature().version.get())?.version };
  }

  it("is in force", async () => {
    expect(await (await turnedOn()).read()).toBe("0.4.0");
  });

  it("is ignored if a member has changed it", async () => {
    expect(await (await turnedOn({ version: "0.3.0" })).read()).toBeUndefined();
  });

  it("is accepted as the schedule of an operation that 0.4.0 has started", async () => {
    const { feature } = await turnedOn();
    expect(await feature().version.versionIn(JSON.stringify(recordOf("0.5.0")))).toBe("0.5.0");
  });

  it("stays off if a node has seen its consent end, until a user turns it on", async () => {
    const { documents, feature, mesh, read } = await turnedOn();
    await documents.own
      .collection(named("withdrawn-mesh-versions"))
      .put(mesh.node("a").id, { consents: ["c1"] });
    await mesh.clock.advance(1_000);
    expect(await read()).toBeUndefined();
    await mesh.run(feature().version.set("0.4.0", mesh.caller({ at: "b" })));
    expect(await read()).toBe("0.4.0");
  });
});
