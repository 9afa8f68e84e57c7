import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, onTestFinished } from "vitest";
import { EndpointWatch, type EndpointWatchComponents } from "./endpoint-watch.ts";

const slice = {
  metadata: {
    name: "web-1",
    uid: "1",
    resourceVersion: "1",
    labels: { "kubernetes.io/service-name": "web" },
  },
  ports: [{ port: 80 }],
  endpoints: [{ addresses: ["10.42.0.5"], nodeName: "pi-b" }],
};

it("knows the replicas if the API goes down between its start and the first call", async () => {
  const clock = new VirtualClock();
  let isApiUp = true;
  const refuse = () => Promise.reject(new Error("connection refused"));
  const kube = {
    get: async () => (isApiUp ? { metadata: { resourceVersion: "1" }, items: [slice] } : refuse()),
    watch: refuse,
  };
  const components = { clock, kube, logger: silentLogger, random: seededRandom(1), onChange() {} };
  const watch = new EndpointWatch(components as unknown as EndpointWatchComponents);
  onTestFinished(() => watch.stop());
  await watch.start();
  await clock.advance(1_000);
  isApiUp = false;
  await clock.advance(60_000);
  expect(await watch.endpointsOf("web")).toEqual([{ host: "10.42.0.5", port: 80, nodeName: "pi-b" }]);
});
