import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { clusterRecord } from "../testing/members.fixture.ts";
import { prepareRejoin, type RejoinComponents } from "./prepare-rejoin.ts";

/** The first of three servers, and the changes that are made to it. */
function removedServer() {
  const cluster = clusterRecord({ datastore: "etcd" });
  const servers = [1, 2, 3].map((node) => ({ record: { cluster, node, address: `192.0.2.${node}` } }));
  const changes: unknown[] = [];
  const components = {
    clock: new VirtualClock(),
    own: { get: () => servers[0]?.record },
    directory: { clusterOf: () => cluster, serversOf: () => servers },
    k3s: { configure: async (_: unknown, configuration: unknown) => changes.push(configuration) },
    host: {
      serverToken: async () => "token",
      stopK3s: async () => changes.push("stop"),
      discardEtcd: async () => changes.push("discard"),
    },
  } as unknown as RejoinComponents;
  return { changes, components };
}

it("points a removed server at another one with a quorum before it discards its data", async () => {
  const { changes, components } = removedServer();
  await prepareRejoin(components, async (_components, _record, { address }) => address !== "192.0.2.2");
  const joining = { url: "https://192.0.2.3:6443", token: "token" };
  expect(changes).toMatchObject(["stop", { joining, clusterInit: false }, "discard"]);
});

it("keeps a removed server's data while no other server has a quorum", async () => {
  const { changes, components } = removedServer();
  await expect(prepareRejoin(components, async () => false)).rejects.toThrow("no other server");
  expect(changes).toEqual([]);
});
