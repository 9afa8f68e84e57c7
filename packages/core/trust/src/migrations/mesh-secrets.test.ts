import { rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished } from "vitest";
import { TrustStore } from "../statements/trust-store.ts";
import { temporaryDirectory, testMesh } from "../testing/mesh.ts";

it("an older release's mesh secret stays in the database, so that a downgrade works", async () => {
  const [mesh, directory] = [await testMesh(), temporaryDirectory()];
  onTestFinished(() => {
    mesh.dispose();
    rmSync(directory, { recursive: true });
  });
  await TrustStore.create(directory, mesh.trust.meshId, mesh.trust.envelopes());
  const run = (query: string, ...values: string[]) => {
    using database = new DatabaseSync(join(directory, "trust.db"));
    return database.prepare(query).all(...values);
  };
  const key = `mesh-secret/${mesh.node.node}`;
  const statement = JSON.stringify({ kind: "mesh-secret", version: 1, node: mesh.node.node, epoch: 1 });
  run(
    "INSERT INTO envelopes VALUES (?, ?)",
    key,
    JSON.stringify({ ...mesh.trust.envelopes()[0], statement }),
  );

  const store = TrustStore.open(directory);
  expect(store?.statements().damaged).toEqual([]);
  await store?.close();
  expect(run("SELECT key FROM envelopes WHERE key = ?", key)).toHaveLength(1);
});
