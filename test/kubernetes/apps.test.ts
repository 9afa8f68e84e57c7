// Features: deployments, images, ui
import type { DeploymentView } from "@pi-controller/deployments/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type AppGuide, prepareAppGuide } from "../support/machines/app-guide.ts";
import { startTwoClusters, type TwoClusters } from "../support/machines/two-clusters.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";
import { describeAppsPage } from "./describe-apps-page.ts";
import { describeCalls } from "./describe-calls.ts";
import { describeDataBackups } from "./describe-data-backups.ts";
import { describePower } from "./describe-power.ts";
import { describeRollouts } from "./describe-rollouts.ts";
import { describeVolumes } from "./describe-volumes.ts";

const PATIENTLY = { withinMs: 240_000, everyMs: 2_000 };

interface Pod {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string };
  readonly spec: { readonly nodeName?: string };
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

const cleanup = new Cleanup();
let clusters: TwoClusters;
let guide: AppGuide;

const hello = () => clusters.command<DeploymentView>("GET", "deployments/hello");

async function helloAtHome() {
  const unit = (await hello()).status.units.find(({ cluster }) => cluster === "home");
  if (unit === undefined) throw new Error("hello does not run in home");
  return unit;
}

/** Waits until a condition holds, and adds the deployment's state to the error if it does not. */
function until<T>(what: string, condition: () => Promise<T>) {
  return waitFor(what, condition, PATIENTLY).catch(async (cause: unknown) => {
    const state = await clusters.pictl("apps", "get", "--kind", "cluster", "hello").catch(String);
    const pods = await clusters.home.kubectl("get", "pods", "--namespace=apps", "--output=wide");
    throw new Error(`Not within ${PATIENTLY.withinMs} ms: ${what}\n${state}\n${pods}`, { cause });
  });
}

/** The nodes of `home` with a ready replica of the function, once for each replica. */
async function nodesOfReplicas(): Promise<string[]> {
  const { items } = await clusters.home.get<{ items: Pod[] }>("pods", "--namespace=apps");
  return items
    .filter(({ metadata }) => metadata.name.startsWith("hello-web-") && !metadata.deletionTimestamp)
    .filter(({ status }) =>
      status.conditions?.some((each) => each.type === "Ready" && each.status === "True"),
    )
    .map(({ spec }) => spec.nodeName ?? "");
}

const skip = [capabilities.kubernetesMachines, capabilities.objectStores].some(skipWithout);

describe.skipIf(skip)("apps on two clusters", () => {
  beforeAll(async () => {
    clusters = await startTwoClusters(cleanup);
    guide = await prepareAppGuide(cleanup, clusters);
  });
  afterAll(() => cleanup.run());

  it("get their images from one upload", async () => {
    expect(await guide.follow("Upload the images")).toMatch(/greeter:1\.0 .*ready: pi-a, pi-b, pi-c, pi-d/);
  });

  it("are planned by a dry run, which changes nothing", async () => {
    const plan = await guide.follow("Plan");
    expect(plan).toMatch(/home +store \(valkey\) +3/);
    expect(plan).toMatch(/edge +function web/);
    await expect(hello()).rejects.toThrow(/NOT_FOUND|no app/i);
  });

  it("become available in both clusters", async () => {
    await guide.follow("Deploy");
    expect((await hello()).status.units).toMatchObject([
      { cluster: "home", state: "Available", store: { ready: 3, desired: 3 } },
      { cluster: "edge", state: "Available", store: null },
    ]);
  });

  it("respond to calls", async () => {
    expect(await guide.follow("Call it")).toMatch(/^Hello from hello-web-/);
  });

  it("store objects", async () => {
    expect(await guide.follow("Store an object")).toContain("count=2\nitem=tea");
  });

  describeCalls(() => clusters);
  describeAppsPage(() => clusters);

  it("scale up when load breaks a requirement, and down again", async () => {
    const planned = (await nodesOfReplicas()).length;
    const decisions = async () => (await helloAtHome()).scaling ?? [];
    const up = await until("hello scales up", async () => {
      await guide.follow("Add load");
      return (await decisions()).find(({ from, to }) => to > from);
    });
    expect(up.reason).toMatch(/p99.* \d+(\.\d+)? ms.*300 ms/);
    expect(up.isApplied).toBe(true);
    await until("hello scales down", async () => (await decisions())[0]?.to === planned);
    await until("the added replicas are gone", async () => (await nodesOfReplicas()).length === planned);
  });

  it("get their replicas and objects back when a node is lost", async () => {
    const before = await nodesOfReplicas();
    const lost = before.find((node) => node !== "pi-a") ?? "no agent has a replica";
    await clusters.machine(lost).pullPlug();

    const output = await until("hello answers without the node", () => guide.follow("Lose a node"));
    expect(output).toMatch(/^Hello from hello-web-.*\ntea/);
    // A store whose primary has just changed can be read before it has a replica to confirm writes.
    await until("the store takes a write", () =>
      clusters.pictl("apps", "objects", "set", "hello", "order-8", "item=coffee"),
    );
    await until("other nodes have taken over its replicas", async () => {
      const nodes = await nodesOfReplicas();
      return nodes.length === before.length && !nodes.includes(lost);
    });
    await until("the store lacks a replica", async () => (await helloAtHome()).store?.ready === 2);

    await clusters.machine(lost).powerOn();
    await until("the store is whole again", async () => (await helloAtHome()).state === "Available");
    expect(await clusters.pictl("apps", "objects", "get", "hello", "order-7", "item")).toBe("tea");
    expect(await clusters.pictl("apps", "objects", "get", "hello", "order-8", "item")).toBe("coffee");
  });

  it("are updated, and rolled back by undo", async () => {
    expect(await guide.follow("Update and undo")).toContain("Good morning from hello-web-");
    expect(await guide.follow("Call it")).toMatch(/^Hello from/);
  });

  it("leave nothing behind when they are deleted with their objects", async () => {
    await guide.follow("Remove it");
    const kinds = "classruntimes,deployments,statefulsets,services,secrets,persistentvolumeclaims";
    for (const admin of [clusters.home, clusters.edge]) {
      const names = () => admin.kubectl("get", kinds, "--namespace=apps", "--output=name");
      await until("hello is gone", async () => !(await names()).includes("/hello"));
    }
  });

  describeRollouts(() => clusters);
  describePower(() => clusters);
  describeVolumes(() => clusters);
  describeDataBackups(() => clusters);
});
