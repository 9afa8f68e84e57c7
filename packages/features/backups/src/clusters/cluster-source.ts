import type { Host } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import type { ClusterSource } from "../ports.ts";

/** The name of the temporary snapshot. One left behind by a crash is removed by the next backup. */
const NAME = "backup";

/** Reads the data of this node's cluster through root actions. */
export function clusterSource(inTurn: ClusterSource["inTurn"], host: Host): ClusterSource {
  return {
    inTurn,
    async read(use) {
      await host.removeK3sSnapshot(NAME);
      await host.saveK3sSnapshot(NAME);
      try {
        const token = await host.serverToken();
        const first = await host.readK3sSnapshot({ name: NAME, offset: 0 });
        const content = async function* () {
          let part = Buffer.from(first.content, "base64");
          for (let offset = 0; part.length > 0; ) {
            yield part;
            offset += part.length;
            if (offset >= first.bytes) return;
            part = Buffer.from((await host.readK3sSnapshot({ name: NAME, offset })).content, "base64");
          }
          throw new MeshError("DATA_LOSS", "The data of the cluster is shorter than it was");
        };
        return await use({ datastore: first.datastore, bytes: first.bytes, token, content: content() });
      } finally {
        await host.removeK3sSnapshot(NAME);
      }
    },
  };
}
