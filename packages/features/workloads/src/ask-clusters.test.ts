import { MeshError, type NodeId } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { askClusters } from "./ask-clusters.ts";

const clusters = {
  names: () => ["edge", "home"],
  async askServer<T>(cluster: string, ask: (node: NodeId) => Promise<T>): Promise<T> {
    if (cluster === "edge") throw new MeshError("UNAVAILABLE", "edge is down");
    return ask("server");
  },
};
const echo = async (server: object) => server;

it("lists an unreachable cluster alongside the results of the others", async () => {
  expect(await askClusters(clusters, undefined, echo)).toEqual({
    answers: [{ cluster: "home", node: "server" }],
    unreachable: [{ cluster: "edge", message: "edge is down" }],
  });
});

it("fails if the only requested cluster is unreachable", async () => {
  await expect(askClusters(clusters, "edge", echo)).rejects.toThrow("edge is down");
});

it("lists a cluster that rejects the request, and fails if all reject it", async () => {
  const refuse = () => Promise.reject(new MeshError("FAILED_PRECONDITION", "refused"));
  const three = { ...clusters, names: () => ["edge", "home", "lab"] };
  const result = await askClusters(three, undefined, (server) =>
    server.cluster === "lab" ? refuse() : echo(server),
  );
  expect(result.answers).toHaveLength(1);
  expect(result.unreachable).toContainEqual({ cluster: "lab", message: "refused" });
  await expect(askClusters(three, undefined, refuse)).rejects.toThrow("refused");
});
