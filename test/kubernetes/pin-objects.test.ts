// Features: kubernetes, pins, clusters, locks, jobs, ui
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterView } from "@pi-controller/clusters";
import type { Health } from "@pi-controller/schema";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { examplesInSection } from "../support/examples.ts";
import { type KubeMesh, startKubeMesh } from "../support/kube-mesh.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import {
  manifest,
  onNode,
  PATIENCE,
  type PinObject,
  PinObjects,
  POLL,
  readyCondition,
} from "../support/pin-objects.ts";
import { simulate } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";
import { describeClusterJobObjects } from "./describe-cluster-jobs.ts";
import { describeClusterLocks } from "./describe-cluster-locks.ts";
import { describeManyPins } from "./describe-many-pins.ts";
import { describePinsPage } from "./describe-pins-page.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const NODE_ANNOTATION = "hardware.pi-controller.io/node";

interface Quota {
  readonly status?: { readonly used: object; readonly claims: readonly object[] };
}

describe.skipIf(skipWithout(capabilities.kubernetes))("pin objects on a server and an agent", () => {
  const directory = cleanup.temporaryDirectory();
  let mesh: KubeMesh;
  let server: PeerProcess;
  let agent: PeerProcess;
  let cluster: PinObjects;

  beforeAll(async () => {
    mesh = await startKubeMesh(cleanup, 2, { servers: 1 });
    [server, agent] = mesh.peers as [PeerProcess, PeerProcess];
    cluster = new PinObjects(mesh, server);
    await cluster.installed();
  });

  // These share the cluster, which takes far longer to start than they take to run.
  describeClusterLocks(() => mesh);
  describeClusterJobObjects(() => mesh);
  describeManyPins(() => mesh);

  /** @returns the file's path */
  function save(...objects: readonly object[]): string {
    const file = join(directory, "objects.json");
    writeFileSync(file, objects.map((object) => JSON.stringify(object)).join("\n"));
    return file;
  }

  /** The server learns of the agent's reservations by gossip, and shows no levels while the agent is slow to answer. */
  const expectHeld = () => expect.poll(() => cluster.held(), { interval: 250 });

  async function readyNames(): Promise<readonly string[]> {
    const { items } = await cluster.read<{ readonly items: readonly PinObject[] }>("gpiopins");
    return items
      .filter((item) => readyCondition(item)?.reason === "Ready")
      .map(({ metadata }) => metadata.name);
  }

  describe("with kubectl", () => {
    afterEach(() => cluster.deleteAll());

    it("drives a pin as its manifest says, until that is deleted", async () => {
      await cluster.apply(
        manifest("GPIOPin", "pump", { pin: 17, mode: "output", state: "high", onExpire: "low" }),
      );
      await cluster.reaches("gpiopin/pump", "Ready");
      await expectHeld().toMatchObject([
        {
          resource: "GPIO17",
          namespace: "default",
          purpose: "GPIOPin default/pump",
          holder: { userName: "kubernetes:home", userId: null },
          observed: { value: { level: "high" } },
        },
      ]);
      await cluster.patch("gpiopin/pump", { spec: { state: "low" } });
      await cluster.shows("gpiopin/pump", "low");
      await expectHeld().toMatchObject([{ observed: { value: { level: "low" } } }]);
      await expect
        .poll(() => cluster.kubectl("events"), POLL)
        .toMatch(/Reserved +GPIOPin\/pump +pi-\w has reserved GPIO17/);
      await cluster.kubectl("delete", "gpiopin/pump");
      await expectHeld().toEqual([]);
    });

    it("runs the manual's examples, and the role in them allows pins but not quotas", async () => {
      const examples = ["Pin objects", "Roles"].flatMap((heading) =>
        examplesInSection("docs/guides/kubernetes.md", heading),
      );
      for (const { language, text } of examples) {
        const file = /^# (.+\.yaml)$/m.exec(text)?.[1];
        if (language === "yaml" && file !== undefined) writeFileSync(join(directory, file), text);
        else await mesh.shell(text, directory);
      }
      const applyAs = (user: string, file: string) =>
        cluster.kubectl(`--as=${user}`, "apply", "-f", join(directory, file));
      await expect(applyAs("nobody", "pump.yaml")).rejects.toThrow(/gpiopins.* is forbidden/);
      await applyAs("mona", "pump.yaml");
      await expect(applyAs("mona", "devices.yaml")).rejects.toThrow(/gpioquotas.* is forbidden/);
      for (const object of ["gpio/pump", "gpio/door", "pwm/fan", "i2c/thermometer"])
        await cluster.reaches(object, "Ready");
    });

    it("tracks an input's level", async () => {
      await cluster.apply(
        manifest("GPIOPin", "switch", { ...onNode("pi-b"), pin: 22, mode: "input", pullResistor: "up" }),
      );
      await cluster.shows("gpiopin/switch", "high");
      simulate(agent, ["GPIO22 low"]);
      await cluster.shows("gpiopin/switch", "low");
      simulate(agent, []);
    });

    it("says why a pin is not available, and grants it once it is", async () => {
      const spec = { ...onNode("pi-a"), pin: "GPIO23", mode: "output" };
      await cluster.apply(manifest("GPIOPin", "first", spec));
      await cluster.reaches("gpiopin/first", "Ready");
      await cluster.apply(
        manifest("GPIOPin", "second", { ...spec, pin: 23 }),
        manifest("GPIOPin", "nowhere", { ...spec, nodeSelector: { rack: "9" } }),
      );
      const reason = async (object: string) =>
        readyCondition(await cluster.reaches(object, "NoNodeFits"))?.message;
      expect(await reason("gpiopin/second")).toContain("pi-a: 23 is taken");
      expect(await reason("gpiopin/nowhere")).toContain("has no label rack=9");
      await cluster.kubectl("delete", "gpiopin/first");
      await cluster.reaches("gpiopin/second", "Ready");
    });

    it("makes a pin safe when renewals stop, and restores it when they resume", async () => {
      const spec = { pin: 24, mode: "output", state: "high", onExpire: "low", leaseDurationSeconds: 2 };
      await cluster.apply(manifest("GPIOPin", "heater", spec));
      await cluster.reaches("gpiopin/heater", "Expired");
      await expectHeld().toEqual([]);
      await cluster.patch("gpiopin/heater", { spec: { renewTime: new Date().toISOString() } });
      // The pin may have expired again by the time we look, but the events remain.
      const grants = async () =>
        (await cluster.kubectl("events", "--for=gpiopin/heater")).match(/ Reserved /g);
      await expect.poll(grants, POLL).toHaveLength(2);
    });

    it("keeps every kind on its node when it is replaced, edited or created again", async () => {
      const objects = [
        manifest("GPIOPin", "lamp", { pin: 19, mode: "output", state: "high" }),
        manifest("PWMController", "motor", { pin: 18, frequency: 100, dutyCycle: 25 }),
        manifest("I2CDevice", "sensor", { address: "0x48" }),
        manifest("SPIDevice", "adc", {}),
      ];
      const names = objects.map(({ kind, metadata }) => `${kind}/${metadata.name}`);
      const settled = async () => {
        const found = await Promise.all(names.map((name) => cluster.reaches(name, "Ready")));
        const marks = found.map(({ metadata }) => [
          metadata.annotations?.[NODE_ANNOTATION],
          metadata.finalizers?.length,
        ]);
        const nodes = found.map(({ status }) => status?.assignedNode);
        return { marks, nodes };
      };
      const onAgent = { marks: names.map(() => ["pi-b", 1]), nodes: names.map(() => "pi-b") };
      // Objects go to the node that holds least. Once the ballast is gone, that is no longer their own.
      const ballast = [5, 6, 12, 13, 16].map((pin) =>
        manifest("GPIOPin", `ballast-${pin}`, { ...onNode("pi-a"), pin }),
      );
      await cluster.apply(...ballast);
      await expect.poll(readyNames, POLL).toHaveLength(ballast.length);
      await cluster.apply(...objects);
      expect(await settled()).toEqual(onAgent);
      await cluster.kubectl("delete", "-f", save(...ballast));
      expect((await cluster.read("pwm/motor")).status).toMatchObject({ currentDutyCycle: 25 });
      expect((await cluster.read("i2c/sensor")).status?.connected).toBe(true);
      const reservations = async () => (await cluster.held()).map(({ id }) => id).toSorted();
      await expectHeld().toHaveLength(objects.length);
      const before = await reservations();

      await cluster.kubectl("replace", "-f", save(...objects));
      await expect.poll(settled, POLL).toEqual(onAgent);
      const annotations = { [NODE_ANNOTATION]: "pi-a" };
      const edited = objects.map((object) => ({ ...object, metadata: { ...object.metadata, annotations } }));
      await cluster.kubectl("apply", "--server-side", "--force-conflicts", "-f", save(...edited));
      await expect.poll(settled, POLL).toEqual(onAgent);
      expect(await reservations()).toEqual(before);

      await cluster.kubectl("replace", "--force", "-f", save(...objects));
      expect(await settled()).toEqual(onAgent);
      await expectHeld().toHaveLength(objects.length);
    });

    it("grants only as many waiting objects as the quota has room for", async () => {
      // A name from an earlier test would return to its former node, and one board cannot power two of these.
      const pin = (gpio: number) =>
        manifest("GPIOPin", `load-${gpio}`, { pin: gpio, mode: "output", power: "100mW" });
      const waiting = [20, 21, 25, 26];
      await cluster.apply(manifest("GPIOQuota", "few", { hard: { gpiopins: "1", "power-budget": "500mW" } }));
      await expect.poll(() => cluster.read<Quota>("gq/few"), POLL).toHaveProperty("status");
      await cluster.apply(pin(16));
      await cluster.reaches("gpiopin/load-16", "Ready");
      await cluster.apply(...waiting.map(pin));
      for (const gpio of waiting) await cluster.reaches(`gpiopin/load-${gpio}`, "QuotaExceeded");
      await cluster.kubectl("delete", "gpiopin/load-16");
      await expect.poll(readyNames, POLL).toHaveLength(1);
      await cluster.patch("gq/few", { spec: { hard: { gpiopins: 2 } } });
      await expect.poll(() => cluster.kubectl("get", "gq"), POLL).toMatch(/few +2 +200mW/);
      await expect.poll(readyNames, POLL).toHaveLength(2);
      await expectHeld().toHaveLength(2);
    });

    it("shares a quota between objects and the claims of pods", async () => {
      const blink = join(directory, "blink.yaml");
      writeFileSync(
        blink,
        examplesInSection("docs/guides/kubernetes.md", "Pins in pods").find(({ text }) =>
          text.includes("# blink.yaml"),
        )?.text ?? "",
      );
      const status = async () => (await cluster.read<Quota>("gq/one")).status;
      await cluster.apply(
        manifest("GPIOQuota", "one", { hard: { gpiopins: 1 } }),
        manifest("GPIOPin", "early", { pin: 5 }),
      );
      await cluster.reaches("gpiopin/early", "Ready");
      // The real scheduler allocates the pin. There is no kubelet here to start the pod.
      await cluster.kubectl("apply", "-f", blink);
      const tolerateAll = [{ op: "add", path: "/spec/tolerations/-", value: { operator: "Exists" } }];
      await cluster.kubectl("patch", "pod/blink", "--type=json", "-p", JSON.stringify(tolerateAll));
      const message = "GPIOQuota one allows 1 gpiopins, and the namespace has 1";
      await expect.poll(status, POLL).toMatchObject({ claims: [{ admitted: false, message }] });
      expect(
        await cluster.kubectl("--as=system:node:pi-b", "--as-group=system:nodes", "get", "gq"),
      ).toContain("one");
      await cluster.kubectl("delete", "gpiopin/early");
      await expect
        .poll(status, POLL)
        .toMatchObject({ used: { gpiopins: "1" }, claims: [{ admitted: true }] });
      await cluster.apply(manifest("GPIOPin", "late", { pin: 5 }));
      await cluster.reaches("gpiopin/late", "QuotaExceeded");
      await cluster.kubectl("delete", "--force", "-f", blink);
      await cluster.reaches("gpiopin/late", "Ready");
    });

    it("reports the deletion of its namespace, and works again once that has finished", async () => {
      const health = async () => ({
        cluster: (await agent.request("/api/v2/clusters/home")).body as ClusterView,
        failed: ((await server.request("/readyz")).body as Health).checks.filter(
          ({ name }) => name === "pins-controller",
        ),
      });
      await cluster.apply(manifest("GPIOPin", "before", { ...onNode("pi-b"), pin: 5, mode: "output" }));
      await cluster.reaches("gpiopin/before", "Ready");
      await cluster.patch("namespace/pi-controller", { metadata: { finalizers: ["example.com/hold"] } });
      await cluster.kubectl("delete", "namespace/pi-controller", "--wait=false");
      const problem = expect.stringContaining("waiting for Namespace pi-controller");
      await expect.poll(health, POLL).toMatchObject({
        cluster: {
          state: "degraded",
          nodes: expect.arrayContaining([expect.objectContaining({ drift: [problem] })]),
        },
        failed: [{ ok: false, detail: problem }],
      });
      await cluster.kubectl(
        "wait",
        "--for=delete",
        "--timeout=2m",
        "serviceaccount/pins-controller",
        "--namespace=pi-controller",
      );
      await cluster.patch("namespace/pi-controller", { metadata: { finalizers: null } });
      await expect.poll(health, POLL).toMatchObject({ cluster: { state: "ready" }, failed: [] });
      await cluster.apply(manifest("GPIOPin", "after", { ...onNode("pi-b"), pin: 6, mode: "output" }));
      await cluster.reaches("gpiopin/after", "Ready");
      await expectHeld().toHaveLength(2);
    });

    it("recreates its CRDs and its Lease when they are deleted", async () => {
      const definitions = join(repositoryRoot, "crds");
      const lease = ["lease/pi-controller-pins", "--namespace=kube-system"];
      const uids = async () => {
        const output = "--output=jsonpath={..metadata.uid}";
        const found = [
          await cluster.kubectl("get", "-f", definitions, output),
          await cluster.kubectl("get", ...lease, output),
        ];
        return found.join(" ").split(" ");
      };
      await cluster.apply(manifest("GPIOPin", "doomed", { ...onNode("pi-b"), pin: 5 }));
      await cluster.reaches("gpiopin/doomed", "Ready");
      const before = await uids();
      await cluster.kubectl("delete", "-f", definitions, "--wait=false", "--ignore-not-found");
      await cluster.kubectl("delete", ...lease, "--wait=false");
      const isRenewed = async () =>
        (await uids()).filter((uid) => !before.includes(uid)).length === before.length;
      await waitFor("every object has been created again", isRenewed, PATIENCE);
      await cluster.installed();
      await cluster.apply(manifest("GPIOPin", "fresh", { ...onNode("pi-b"), pin: 5 }));
      await cluster.reaches("gpiopin/fresh", "Ready");
      await expectHeld().toMatchObject([{ purpose: "GPIOPin default/fresh" }]);
    });
  });

  // Last, because it kills the server.
  describePinsPage(() => mesh);
});
