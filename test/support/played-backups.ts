import { createHash } from "node:crypto";
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterBackups, Clusters } from "@pi-controller/clusters";
import type { K3sClient } from "@pi-controller/clusters/root";
import { checkDatastore } from "../../packages/features/backups/src/clusters/check-datastore.ts";
import { clusterSource } from "../../packages/features/backups/src/clusters/cluster-source.ts";

type Found = ReturnType<ClusterBackups["find"]>;
type Opened = Awaited<ReturnType<ClusterBackups["open"]>>;

/** One backup of a cluster, read from its server and checked as in a peer, but neither encrypted nor spread. */
export class PlayedBackups implements ClusterBackups {
  readonly #directory: string;
  #saved: (Found & Pick<Opened, "cluster" | "token">) | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  async save({ clusters, host }: { readonly clusters: Clusters; readonly host: K3sClient }): Promise<void> {
    const record = clusters.place()?.cluster;
    if (record === undefined) throw new Error("There is no cluster");
    await clusterSource(clusters.clusterToBackUp, host).read(async ({ bytes, content, datastore, token }) => {
      const chunks: Uint8Array[] = [];
      for await (const chunk of content) chunks.push(chunk);
      const data = Buffer.concat(chunks);
      if (data.length !== bytes) throw new Error(`${bytes} bytes were promised, and ${data.length} came`);
      writeFileSync(this.#file, data, { mode: 0o600 });
      await checkDatastore(this.#file, new AbortController().signal);
      const madeAt = new Date().toISOString();
      this.#saved = {
        id: "01KCWQ7M1V0000000000000009",
        madeAt,
        datastore,
        record,
        cluster: record.id,
        token,
      };
    });
  }

  find(): Found {
    return this.#backup;
  }

  async unlock(): Promise<Uint8Array> {
    return new Uint8Array(16);
  }

  async give(): Promise<void> {}

  async open(): Promise<Opened> {
    const { cluster, datastore, token } = this.#backup;
    const path = `${this.#file}.open`;
    copyFileSync(this.#file, path);
    const sha256 = createHash("sha256").update(readFileSync(path)).digest("hex");
    return {
      cluster,
      datastore: datastore ?? "sqlite",
      token,
      file: { path, sha256 },
      release: async () => rmSync(path, { force: true }),
    };
  }

  async forget(): Promise<void> {}

  get #file(): string {
    return join(this.#directory, "cluster-data");
  }

  get #backup() {
    if (this.#saved === undefined) throw new Error("Nothing was saved");
    return this.#saved;
  }
}
