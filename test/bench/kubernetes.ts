// How long people wait for pins in Kubernetes: `npm run bench -- kubernetes`.
//
// In turns, a pod that claims a pin and one that claims nothing are made on the same node, and run in real containerd. Each is ready
// once Kubernetes' API says so. The last figure is of 100 GPIOPins that come together, on six nodes. K3s is played by the stand-in.
import { parseArgs } from "node:util";
import { KubeClient, parseKubeconfig } from "@pi-controller/kube";
import { capabilities } from "../capabilities.ts";
import { objectsAt } from "../k3s/api/object.ts";
import { startKubeMesh } from "../support/kube-mesh.ts";
import { TEST_IMAGE } from "../support/kubernetes-tools.ts";
import { freePinsOf, GPIO_PINS, reserveAtOnce } from "../support/many-pins.ts";
import { Cleanup } from "../support/peer-process.ts";
import { type PodPeers, startPodPeers } from "../support/pod-peers.ts";
import { median } from "../support/statistics.ts";
import { waitFor } from "../support/wait.ts";

const { values: flags } = parseArgs({ options: { rounds: { type: "string", default: "20" } } });
const NAMESPACE = "/api/v1/namespaces/default";
const DEVICES = "/apis/resource.k8s.io/v1";
const TEMPLATE = "led";
const WITHIN = { withinMs: 60_000, everyMs: 10 };
const PINS = 100;
/** Seventeen pins of each are free of buses. */
const NODES = 6;

for (const { name, missing } of [capabilities.containers, capabilities.kubernetes]) {
  if (missing !== undefined) throw new Error(`This needs ${name}: ${missing}`);
}
const pods = await withCleanup(async (cleanup) => {
  const peers = await startPodPeers(cleanup);
  await prepare(peers);
  const times = { claim: [] as number[], plain: [] as number[] };
  // The first of each is slower, whatever it claims.
  for (const isClaiming of [true, false]) await timeOfPod(peers, isClaiming);
  for (let round = 0; round < Number(flags.rounds); round++) {
    for (const isClaiming of round % 2 === 0 ? [true, false] : [false, true]) {
      times[isClaiming ? "claim" : "plain"].push(await timeOfPod(peers, isClaiming));
    }
  }
  return { claim: median(times.claim), plain: median(times.plain) };
});
console.log(`pods: ${pods.claim.toFixed(0)} ms with a pin, ${pods.plain.toFixed(0)} ms without`);
const pinsMs = await withCleanup(async (cleanup) => {
  const mesh = await startKubeMesh(cleanup, NODES, { servers: 1 });
  const [leader] = mesh.peers;
  if (leader === undefined) throw new Error("There are peers");
  await waitFor("the definitions are there", () => mesh.kubectl(["get", "--raw", GPIO_PINS]), WITHIN);
  const kube = new KubeClient(parseKubeconfig(mesh.kubeconfig()));
  cleanup.add(async () => kube.close());
  return reserveAtOnce(kube, PINS, { free: await freePinsOf(leader), withinMs: 120_000 });
});
console.log(
  `kubernetes claim_ms=${pods.claim.toFixed(0)} plain_pod_ms=${pods.plain.toFixed(0)} ` +
    `claim_ratio=${(pods.claim / pods.plain).toFixed(2)} crd_100_s=${(pinsMs / 1_000).toFixed(1)}`,
);
process.exit(0);

async function withCleanup<T>(work: (cleanup: Cleanup) => Promise<T>): Promise<T> {
  const cleanup = new Cleanup();
  try {
    return await work(cleanup);
  } finally {
    await cleanup.run();
  }
}

async function prepare({ cluster: { client } }: PodPeers): Promise<void> {
  const driver = "pins.pi-controller.io";
  const expression = `device.attributes["${driver}"].gpio == 17`;
  await client.create(`${DEVICES}/namespaces/default/resourceclaimtemplates`, {
    metadata: { name: TEMPLATE },
    spec: {
      spec: {
        devices: {
          requests: [
            {
              name: "pin",
              exactly: { deviceClassName: "pin.pi-controller.io", selectors: [{ cel: { expression } }] },
            },
          ],
        },
      },
    },
  });
  const offered = async () => {
    const { items } = await client.list(`${DEVICES}/resourceslices?fieldSelector=spec.nodeName=pi-b`);
    return items.some((slice) => objectsAt(slice, "spec", "devices").some(({ name }) => name === "gpio17"));
  };
  await waitFor("the pin is offered", offered, WITHIN);
}

/** @returns ms from asking for the pod until it is ready; it is gone afterwards, and its claim */
async function timeOfPod({ cluster: { client } }: PodPeers, isClaiming: boolean): Promise<number> {
  const name = isClaiming ? "claims" : "plain";
  const startedMs = performance.now();
  await client.create(`${NAMESPACE}/pods`, {
    metadata: { name },
    spec: {
      terminationGracePeriodSeconds: 1,
      nodeSelector: { "kubernetes.io/hostname": "pi-b" },
      ...(isClaiming ? { resourceClaims: [{ name: "pin", resourceClaimTemplateName: TEMPLATE }] } : {}),
      containers: [
        {
          name: "main",
          image: TEST_IMAGE,
          ...(isClaiming ? { resources: { claims: [{ name: "pin" }] } } : {}),
        },
      ],
    },
  });
  const isReady = async () =>
    objectsAt(await client.get(`${NAMESPACE}/pods/${name}`), "status", "conditions").some(
      ({ status, type }) => type === "Ready" && status === "True",
    );
  await waitFor(`pod ${name} is ready`, isReady, WITHIN);
  const tookMs = performance.now() - startedMs;
  await client.delete(`${NAMESPACE}/pods/${name}`);
  // A pod that is given no time to end goes from the API before its pin is free.
  const isGone = async () => {
    const claims = await client.list(`${DEVICES}/namespaces/default/resourceclaims`);
    return (await client.find(`${NAMESPACE}/pods/${name}`)) === undefined && claims.items.length === 0;
  };
  await waitFor(`pod ${name} is gone`, isGone, WITHIN);
  return tookMs;
}
