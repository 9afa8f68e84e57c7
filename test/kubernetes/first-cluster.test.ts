// Features: clusters, kubernetes, pins, pod-socket, deployments
// The gate's path through Kubernetes: the product creates a cluster on two machines, whose real kubelets run a pod and an app.
import type { ClusterView } from "@pi-controller/clusters";
import type { DeploymentView } from "@pi-controller/deployments/contract";
import type { GpioPage, GpioView } from "@pi-controller/pins/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { claimingPod, LED } from "../support/claiming-pods.ts";
import { TEST_IMAGE } from "../support/kubernetes-tools.ts";
import { type MachineCluster, startMachineCluster } from "../support/machines/machine-cluster.ts";
import { probeGpio17 } from "../support/machines/pin-probe.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const POLL = { timeout: 240_000, interval: 500 };
const RESTRICTED = {
  runAsNonRoot: true,
  runAsUser: 1234,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
  seccompProfile: { type: "RuntimeDefault" },
};

describe.skipIf(skipWithout(capabilities.kubernetesMachines))(
  "a new cluster of a server and an agent",
  () => {
    const cleanup = new Cleanup();
    let cluster: MachineCluster;
    beforeAll(async () => {
      cluster = await startMachineCluster(cleanup);
    });
    afterAll(() => cleanup.run());

    it("is ready", async () => {
      await expect
        .poll(() => cluster.command<ClusterView>("GET", "clusters/home"), POLL)
        .toMatchObject({ state: "ready", summary: "All 2 nodes are ready" });
    });

    it("lets a restricted pod drive the pin that it claims, and no other hardware", async () => {
      const { apply, becomesReady, command, kubectl } = cluster;
      const probe = await probeGpio17(cluster, "pi-b");
      const wire = async () => (await command<GpioView>("GET", `pins/${probe.id}`)).observed.value?.level;
      const heldByPod = async () =>
        (await command<GpioPage>("GET", "pins")).items.filter(({ id }) => id !== probe.id);
      const inPod = (script: string) =>
        waitFor(`the pod runs ${script}`, () => kubectl("exec", "lamp", "--", "sh", "-c", script));

      await kubectl("label", "namespace/default", "pod-security.kubernetes.io/enforce=restricted");
      await apply(claimingPod("lamp", [LED], { container: { securityContext: RESTRICTED } }));
      await becomesReady("pod/lamp");
      await expect.poll(heldByPod, POLL).toMatchObject([
        {
          resource: "GPIO17",
          namespace: "default",
          purpose: "Pod default/lamp",
          holder: { userName: "kubernetes:home", userId: null },
        },
      ]);
      await expect.poll(wire, POLL).toBe("low");

      const answer = await inPod("curl -fsS --unix-socket $GPIO17_SOCKET http://pin/ -X PUT -d high");
      expect(JSON.parse(answer)).toMatchObject({ level: "high" });
      await expect.poll(wire, POLL).toBe("high");
      expect(await inPod("ls /run/pins; ls /dev | grep -c -e gpio -e i2c -e spi || true")).toBe("gpio17\n0");

      await kubectl("delete", "pod/lamp", "--wait=false");
      await expect.poll(wire, POLL).toBe("low");
      await expect.poll(heldByPod, POLL).toEqual([]);
    });

    it("runs an app that responds to a call", async () => {
      const serve = ["sh", "-c", "cd /dev/shm && printf hello > index.html && exec httpd -f -p 8080"];
      const app = { name: "greeter", image: TEST_IMAGE, port: 8080, clusters: ["home"], command: serve };
      // A busy node can miss a request's deadline, and applying the same source again changes nothing.
      await waitFor("the app is accepted", () =>
        cluster.command("POST", "deployments", { source: JSON.stringify(app) }),
      );
      const units = async () =>
        (await cluster.command<DeploymentView>("GET", "deployments/greeter")).status.units;
      await expect.poll(units, POLL).toMatchObject([{ cluster: "home", state: "Available" }]);

      // The gateway may learn of the pod a moment after the status does.
      await expect.poll(() => cluster.pictl("apps", "call", "greeter", "web", "/"), POLL).toBe("hello");
    });
  },
);
