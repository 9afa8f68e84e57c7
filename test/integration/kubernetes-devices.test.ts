import { afterAll, beforeAll, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { claim, deviceClass, slice } from "../k3s/api/devices.fixture.ts";
import { type JsonObject, type KubeObject, objectsAt, textAt } from "../k3s/api/object.ts";
import type { KubeClient } from "../k3s/client/kube-client.ts";
import { type K3sMachine, K3sMachines } from "../support/k3s-machines.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const DEVICES = "/apis/resource.k8s.io/v1";
const CLAIMS = `${DEVICES}/namespaces/default/resourceclaims`;
const PODS = "/api/v1/namespaces/default/pods";
const WITHIN = { withinMs: 20_000 };
const pins = { deviceClassName: "pins" };

const cleanup = new Cleanup();
let machine: K3sMachine;
let kube: KubeClient;

beforeAll(async () => {
  machine = (await K3sMachines.create(cleanup)).add("pi-a");
  await machine.startServer();
  await machine.says("Node pi-a is registered");
  kube = machine.cluster.client;
  await kube.create(`${DEVICES}/deviceclasses`, deviceClass("pins"));
  await kube.create(`${DEVICES}/resourceslices`, slice());
}, 60_000);
afterAll(() => cleanup.run());

const podOf = (name: string, source: JsonObject): KubeObject => ({
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 0,
    resourceClaims: [{ name: "led", ...source }],
    containers: [{ name: "main", image: "none", resources: { claims: [{ name: "led" }] } }],
  },
});
const deviceOf = (object: KubeObject | undefined): string | undefined =>
  textAt(objectsAt(object, "status", "allocation", "devices", "results")[0], "device");
const isRunning = (name: string): Promise<KubeObject> =>
  waitFor(
    `${name} runs`,
    async () => {
      const pod = await kube.get(`${PODS}/${name}`);
      return pod.status?.phase === "Running" && pod;
    },
    WITHIN,
  );
const isGone = (path: string): Promise<true> =>
  waitFor(`${path} is gone`, async () => (await kube.find(path)) === undefined, WITHIN);

it("gives a pod the device that it claims, and nobody else, until the pod is gone", async () => {
  for (const name of ["first", "second"]) {
    const number = 'device.attributes["pins.example.org"].number == 17';
    await kube.create(CLAIMS, claim(name, { ...pins, selectors: [{ cel: { expression: number } }] }));
    await kube.create(PODS, podOf(name, { resourceClaimName: name }));
    if (name === "first") await isRunning(name);
  }
  expect(deviceOf(await kube.get(`${CLAIMS}/first`))).toBe("gpio17");
  const message = "0/1 nodes are available: 1 cannot allocate all claims.";
  const isRefused = async (): Promise<boolean> =>
    objectsAt(await kube.get(`${PODS}/second`), "status", "conditions").some(
      (it) => it.type === "PodScheduled" && it.reason === "Unschedulable" && it.message === message,
    );
  await waitFor("the second pod has to wait", isRefused, WITHIN);
  const events = "/api/v1/namespaces/default/events?fieldSelector=reason=FailedScheduling";
  const isTold = async (): Promise<boolean> =>
    (await kube.list(events)).items.some((event) => event.message === message);
  await waitFor("an event says so", isTold, WITHIN);

  // A claim in use stays until its pod is gone.
  await kube.delete(`${CLAIMS}/first`);
  expect((await kube.get(`${CLAIMS}/first`)).metadata.deletionTimestamp).toBeDefined();
  await kube.delete(`${PODS}/first`);
  await isGone(`${CLAIMS}/first`);
  await isRunning("second");
  expect(deviceOf(await kube.get(`${CLAIMS}/second`))).toBe("gpio17");
  await kube.delete(`${PODS}/second`);
  await waitFor(
    "the claim is free",
    async () => deviceOf(await kube.get(`${CLAIMS}/second`)) === undefined,
    WITHIN,
  );
});

it.skipIf(skipWithout(capabilities.kubernetes))("shows devices and claims by kubectl", async () => {
  expect(await machine.kubectl("get", "resourceslices")).toMatch(
    /NAME +NODE +DRIVER +POOL +AGE\npi-a-pins +pi-a +pins\.example\.org +pi-a /,
  );
  await kube.create(CLAIMS, claim("shown", pins));
  expect(await machine.kubectl("get", "resourceclaims", "shown")).toMatch(
    /NAME +STATE +AGE\nshown +pending /,
  );
  expect(await machine.kubectl("explain", "resourceslice.spec.pool.name")).toContain("FIELD: name <string>");
  expect(await machine.kubectl("delete", "resourceclaim", "shown")).toContain("deleted");
});

it("makes a claim of its own for each pod from a template", async () => {
  await kube.create(`${DEVICES}/namespaces/default/resourceclaimtemplates`, {
    metadata: { name: "led" },
    spec: { spec: claim("", pins).spec as JsonObject },
  });
  const names: string[] = [];
  for (const name of ["a", "b"]) {
    await kube.create(PODS, podOf(name, { resourceClaimTemplateName: "led" }));
    const pod = await isRunning(name);
    names.push(textAt(objectsAt(pod, "status", "resourceClaimStatuses")[0], "resourceClaimName") ?? "");
  }
  const devices = await Promise.all(names.map(async (name) => deviceOf(await kube.get(`${CLAIMS}/${name}`))));
  expect(devices).toEqual(["gpio2", "gpio3"]);
  for (const name of ["a", "b"]) await kube.delete(`${PODS}/${name}`);
  for (const name of names) await isGone(`${CLAIMS}/${name}`);
});
