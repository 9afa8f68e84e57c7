import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { slice } from "../k3s/api/devices.fixture.ts";
import { type JsonObject, textAt } from "../k3s/api/object.ts";
import { HttpsClient } from "../k3s/client/https.ts";
import { KubeClient } from "../k3s/client/kube-client.ts";
import { type K3sMachine, K3sMachines } from "../support/k3s-machines.ts";
import { Cleanup } from "../support/peer-process.ts";

const SLICES = "/apis/resource.k8s.io/v1/resourceslices";
const cleanup = new Cleanup();
let machine: K3sMachine;
let kubelet: KubeClient;

beforeAll(async () => {
  machine = (await K3sMachines.create(cleanup)).add("pi-a");
  await machine.startServer();
  await machine.says("Node pi-a is registered");
  const file = (name: string): string =>
    readFileSync(join(machine.root, "var/lib/rancher/k3s/agent", name), "utf8");
  const https = new HttpsClient({
    ca: file("server-ca.crt"),
    cert: file("client-kubelet.crt"),
    key: file("client-kubelet.key"),
  });
  cleanup.add(() => https.close());
  kubelet = new KubeClient(https, () => [machine.url], "test");
}, 60_000);
afterAll(() => cleanup.run());

it("lets a kubelet publish the devices of its own node alone", async () => {
  await kubelet.create(SLICES, slice("pi-a"));
  await expect(kubelet.create(SLICES, slice("pi-b"))).rejects.toMatchObject({ code: 403 });
  expect((await kubelet.list(`${SLICES}?fieldSelector=spec.nodeName=pi-a`)).items).toHaveLength(1);
  await expect(kubelet.list(SLICES)).rejects.toThrow(
    'User "system:node:pi-a" cannot list resource "resourceslices" in API group "resource.k8s.io"',
  );
});

it("says whose token it is to the audience that the token was made for", async () => {
  const { client } = machine.cluster;
  const accounts = "/api/v1/namespaces/kube-system/serviceaccounts";
  await client.ensure(accounts, { metadata: { name: "controller" } });
  const spec = { audiences: ["pi-controller:a"], expirationSeconds: 600 };
  const request = await client.create(`${accounts}/controller/token`, { spec });
  const token = textAt(request, "status", "token") ?? "";
  const review = async (audiences?: readonly string[]): Promise<JsonObject | undefined> => {
    const answer = await kubelet.create("/apis/authentication.k8s.io/v1/tokenreviews", {
      spec: { token, ...(audiences === undefined ? {} : { audiences }) },
    });
    return answer.status;
  };
  expect(await review(["pi-controller:a", "other"])).toMatchObject({
    authenticated: true,
    audiences: ["pi-controller:a"],
    user: { username: "system:serviceaccount:kube-system:controller" },
  });
  expect(await review(["pi-controller:b"])).not.toHaveProperty("authenticated");
  expect(await review()).not.toHaveProperty("authenticated");
  // Nor does it open the API itself.
  const headers = { authorization: `Bearer ${token}` };
  const https = new HttpsClient({
    ca: readFileSync(join(machine.root, "var/lib/rancher/k3s/agent/server-ca.crt"), "utf8"),
  });
  cleanup.add(() => https.close());
  expect(await https.ask(`${machine.url}/api/v1/nodes`, { headers })).toMatchObject({ status: 401 });
  await client.delete(`${accounts}/controller`);
  expect(await review(["pi-controller:a"])).not.toHaveProperty("authenticated");
});
