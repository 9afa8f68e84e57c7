import type { Quota, Workload } from "@pi-controller/workloads/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { MachineCluster } from "../support/machines/machine-cluster.ts";
import { podSpec, workload } from "../support/machines/pod-manifests.ts";
import { waitFor } from "../support/wait.ts";

const NAMESPACE = "workloads";
const IN_NAMESPACE = `--namespace=${NAMESPACE}`;
const PATIENTLY = { everyMs: 1_000 };

/** An agent, so that the server's API stays unaffected. */
const DRAINED = "pi-b";

/** Quotas, health, logs and maintenance, with real kubelets. It drains the agent, which is quickest while that runs no other pods. */
export function describeWorkloads(cluster: () => MachineCluster): void {
  describe("the workloads of a cluster", () => {
    const pictl = (...args: readonly string[]) => cluster().pictl(...args);
    const waitForWorkload = (name: string, matches: (found: Workload) => boolean) =>
      waitFor(`the expected state of ${name}`, () => findWorkload(cluster(), name, matches), PATIENTLY);

    beforeAll(async () => {
      await pictl(
        "clusters",
        "quotas",
        "set",
        "home",
        NAMESPACE,
        "--memory=1Gi",
        "--pods=2",
        "--create-namespace",
      );
      await cluster().apply([talker(), crasher()], IN_NAMESPACE);
    });
    afterAll(async () => {
      await cluster().kubectl("uncordon", DRAINED);
      await cluster().kubectl("delete", "namespace", NAMESPACE, "--wait=false");
    });

    it("shows their health, why a pod fails, and a pod's log", async () => {
      await waitForWorkload(
        "crasher",
        ({ health, reason }) => health === "failed" && /exited with code 3/.test(reason ?? ""),
      );
      const { pods } = await waitForWorkload("talker", ({ health }) => health === "healthy");
      const printsGreeting = async () =>
        (await pictl("clusters", "workloads", "logs", "home", NAMESPACE, pods[0]?.name ?? "")).trim() ===
        "grüß <b>dich</b>";
      await waitFor("the pod's log", printsGreeting, PATIENTLY);
    });

    it("rejects a pod that exceeds the quota, and reports why", async () => {
      await cluster().apply([workload("Deployment", "extra", podSpec())], IN_NAMESPACE);
      await waitForWorkload(
        "extra",
        ({ health, reason }) => health === "failed" && /exceeded quota/.test(reason ?? ""),
      );
      const { items } = await cluster().command<{ items: Quota[] }>("GET", `quotas?namespace=${NAMESPACE}`);
      // The pods name no memory, so they got the default.
      expect(items.flatMap(({ resources }) => resources)).toMatchObject([
        { name: "pods", used: "2", ratio: 1 },
        { name: "requests.memory", used: "64Mi", limit: "1Gi" },
      ]);
      await pictl("clusters", "quotas", "delete", "home", NAMESPACE, "--yes");
      expect(await cluster().kubectl("get", "quota,limits", IN_NAMESPACE, "--output=name")).toBe("");
    });

    it("lists a crashing Deployment as a problem until it is repaired", { timeout: 400_000 }, async () => {
      const findProblem = async () => {
        const { items } = await cluster().command<{ items: { title: string; text: string }[] }>(
          "GET",
          "problems",
        );
        return items.find(({ title }) => title.includes(`Deployment ${NAMESPACE}/crasher`));
      };
      const options = { ...PATIENTLY, withinMs: 180_000 };
      expect((await waitFor("the problem", findProblem, options)).text).toContain("exited with code 3");
      await cluster().apply([crasher("exec sleep 3600")], IN_NAMESPACE);
      await waitFor("the end of the problem", async () => (await findProblem()) === undefined, options);
    });

    it("drains a node, which stays cordoned until it is uncordoned", async () => {
      const isCordoned = () =>
        cluster().kubectl("get", "node", DRAINED, "--output=jsonpath={.spec.unschedulable}");
      await pictl("clusters", "drain", "home", DRAINED);
      expect(await isCordoned()).toBe("true");
      await waitForWorkload(
        "talker",
        ({ health, reason }) => health === "failed" && /unschedulable/.test(reason ?? ""),
      );

      expect(await pictl("clusters", "uncordon", "home", DRAINED)).toContain(`${DRAINED} is ready`);
      await waitForWorkload("talker", ({ health }) => health === "healthy");
      expect(await pictl("clusters", "cordon", "home", DRAINED)).toContain(`${DRAINED} is cordoned`);
      expect(await isCordoned()).toBe("true");
    });
  });
}

async function findWorkload(
  { command }: MachineCluster,
  name: string,
  matches: (found: Workload) => boolean,
): Promise<Workload | undefined> {
  const { items } = await command<{ items: Workload[] }>(
    "GET",
    `workloads?cluster=home&namespace=${NAMESPACE}`,
  );
  return items.find((each) => each.name === name && matches(each));
}

/** Runs only on the node that is drained. */
function talker(): object {
  const command = ["sh", "-c", "echo 'grüß <b>dich</b>'; exec sleep 3600"];
  return workload("Deployment", "talker", podSpec({ node: DRAINED, container: { command } }));
}

function crasher(script = "exit 3"): object {
  return workload(
    "Deployment",
    "crasher",
    podSpec({ node: "pi-a", container: { command: ["sh", "-c", script] } }),
  );
}
