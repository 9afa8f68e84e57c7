// Features: kubernetes, pod-socket, pins
import type { GpioPage, GpioView, Level } from "@pi-controller/pins/contract";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import {
  claimingDeployment,
  claimingPod,
  claimSpec,
  type DeviceRequest,
  LED,
  podWithClaim,
} from "../support/claiming-pods.ts";
import { examplesInSection, examplesOf } from "../support/examples.ts";
import { KUBECTL_POLL_MS } from "../support/kubernetes-tools.ts";
import { type MachineCluster, startMachineCluster } from "../support/machines/machine-cluster.ts";
import { probeGpio17 } from "../support/machines/pin-probe.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const BY_KUBECTL = { everyMs: KUBECTL_POLL_MS };
const BY_API = { everyMs: 250 };
const SLICE = "resourceslice/pi-b-pins.pi-controller.io";
const HARDWARE = "hardware.pi-controller.io/v1";

const i2c = (address: string): DeviceRequest => ({
  deviceClass: "bus",
  selector: "it.kind == 'i2c'",
  config: { addresses: [address] },
});
const gpioPin = (name: string, pin: number): object => ({
  apiVersion: HARDWARE,
  kind: "GPIOPin",
  metadata: { name },
  spec: { nodeSelector: { "kubernetes.io/hostname": "pi-a" }, pin, mode: "output", state: "high" },
});

const cleanup = new Cleanup();
let cluster: MachineCluster;
/** The mesh's id of `pi-b`, the agent that runs the pods. */
let nodeId: string;
/** An input of `pi-b` that is wired to its GPIO17. */
let probe: GpioView;

const peerOfAgent = (action: string) => cluster.machine("pi-b").run(["systemctl", action, "pi-controller"]);
const reserve = (resource: string, mode: object) =>
  cluster.command<GpioView>("POST", "pins", { node: nodeId, resource, mode, ttlMs: null });
const takeAway = ({ id }: GpioView) => cluster.command("DELETE", `pins/${id}?force=true`);
const shell = (name: string, script: string) => cluster.kubectl("exec", name, "--", "sh", "-c", script);
const curl = (name: string, request: string) =>
  shell(name, `curl -sS --unix-socket $GPIO17_SOCKET http://pin${request}`);
const setHigh = async (name: string): Promise<unknown> => JSON.parse(await curl(name, "/ -X PUT -d high"));

async function post(name: string, socket: string, path: string, body: object): Promise<unknown> {
  const script = `curl -sS --unix-socket $${socket} http://bus${path} -d '${JSON.stringify(body)}'`;
  return JSON.parse(await shell(name, script));
}

/** All reservations of the mesh but the probe. */
async function reservations(): Promise<readonly GpioView[]> {
  const { items } = await cluster.command<GpioPage>("GET", "pins");
  return items.filter(({ id }) => id !== probe.id);
}

function heldFor(purpose: string): Promise<GpioView> {
  const find = async () => (await reservations()).find((each) => each.purpose === purpose);
  return waitFor(`${purpose} holds a pin`, find, BY_API);
}

async function allPinsAreFree(): Promise<void> {
  await waitFor("all pins are free", async () => (await reservations()).length === 0, BY_API);
}

async function wireIs(level: Level): Promise<void> {
  const read = async () => (await cluster.command<GpioView>("GET", `pins/${probe.id}`)).observed.value?.level;
  await waitFor(`the wire is ${level}`, async () => (await read()) === level, BY_API);
}

async function gpio17IsOffered(isOffered: boolean): Promise<void> {
  const names = () => cluster.kubectl("get", SLICE, "--output=jsonpath={.spec.devices[*].name}");
  const isSo = async () => (await names()).includes("gpio17") === isOffered;
  await waitFor(`gpio17 is ${isOffered ? "offered" : "withdrawn"}`, isSo, BY_KUBECTL);
}

/** Waits until a condition holds, and adds the cluster's events to the error if it does not. */
async function until(what: string, condition: () => Promise<boolean>): Promise<void> {
  await waitFor(what, condition, BY_KUBECTL).catch(async (cause: unknown) => {
    const events = (await cluster.kubectl("events")).split("\n").slice(-15).join("\n");
    throw new Error(`Timed out waiting until ${what}\n${events}`, { cause });
  });
}

function runs(name: string): Promise<void> {
  const wait = () => cluster.kubectl("wait", "--for=jsonpath={.status.phase}=Running", `pod/${name}`);
  return until(`${name} runs`, () => wait().then(() => true));
}

function readsHigh(name: string): Promise<void> {
  return until(`${name} reads its pin`, async () => (await curl(name, "/value")) === "high");
}

function hasEvent(name: string, pattern: RegExp): Promise<void> {
  const events = () => cluster.kubectl("events", `--for=pod/${name}`);
  return until(`${name} has an event ${pattern}`, async () => pattern.test(await events()));
}

async function start(...args: Parameters<typeof claimingPod>): Promise<void> {
  await cluster.apply(claimingPod(...args));
  await runs(args[0]);
}

/**
 * A kubelet retries a pod whose claim it could not prepare at its next periodic sync, a minute or more later. Without that sync, a
 * pod starts either promptly, because the driver has it retried, or not at all.
 */
async function stopPeriodicSync(): Promise<void> {
  const agent = cluster.machine("pi-b");
  const folder = "/etc/rancher/k3s/config.yaml.d";
  await agent.run(["mkdir", "--parents", folder]);
  await agent.run(["tee", `${folder}/sync.yaml`], 'kubelet-arg+: ["sync-frequency=1h"]\n');
  await agent.run(["systemctl", "restart", "k3s-agent"]);
  await waitFor(
    "the kubelet has the setting",
    () => agent.run(["pgrep", "--full", "sync-frequency=1h"]),
    BY_API,
  );
}

describe.skipIf(skipWithout(capabilities.kubernetesMachines))("pods that claim pins", () => {
  beforeAll(async () => {
    cluster = await startMachineCluster(cleanup);
    await stopPeriodicSync();
    probe = await probeGpio17(cluster, "pi-b");
    nodeId = probe.node;
    await gpio17IsOffered(true);
  });
  afterEach(async () => {
    const kinds = "deployments,pods,resourceclaims,resourceclaimtemplates,gpiopins,gpioquotas";
    await cluster.kubectl("delete", "--all", "--timeout=120s", kinds);
    await allPinsAreFree();
  });
  afterAll(() => cleanup.run());

  it("work as the manual says", async () => {
    const [manifests = "", commands = ""] = examplesInSection(
      "docs/guides/kubernetes.md",
      "Pins in pods",
    ).map(({ text }) => text);
    expect(await cluster.shell(commands, { "blink.yaml": manifests })).toMatch(/high/);
    await allPinsAreFree();
  });

  it("blink an LED as the recipe says", async () => {
    const [manifests = "", commands = ""] = examplesOf(["docs/recipes/first-workload.md"]).map(
      ({ text }) => text,
    );
    await cluster.shell(commands, { "blinker.yaml": manifests });
    for (const level of ["high", "low", "high"] as const) await wireIs(level);
    await cluster.shell("kubectl delete -f blinker.yaml", { "blinker.yaml": manifests });
    await allPinsAreFree();
    await wireIs("low");
  });

  it("wait while another pod has the pin, which becomes safe when that pod ends", async () => {
    await start("first", [LED]);
    await setHigh("first");
    await wireIs("high");
    await cluster.apply(claimingPod("second", [{ ...LED, config: { mode: "input", pullResistor: "down" } }]));
    await hasEvent("second", /cannot allocate all claims/);
    await expect(reserve("GPIO17", { kind: "output" })).rejects.toThrow("ALREADY_EXISTS");
    await cluster.kubectl("delete", "pod", "first");
    await wireIs("low");
    await runs("second");
    await heldFor("Pod default/second");
  });

  it("are notified of an emergency stop and of a forced release", async () => {
    await start("loser", [LED]);
    await cluster.command("POST", `nodes/${nodeId}/pin-stop`, { reason: "smoke" });
    expect(await setHigh("loser")).toMatchObject({ status: 412 });
    await cluster.command("DELETE", `nodes/${nodeId}/pin-stop`);
    await setHigh("loser");
    await wireIs("high");

    const held = await heldFor("Pod default/loser");
    await expect(cluster.command("DELETE", `pins/${held.id}`)).rejects.toThrow();
    await takeAway(held);
    await wireIs("low");
    const person = await reserve("GPIO17", { kind: "output" });
    expect(await setHigh("loser")).toMatchObject({
      status: 409,
      detail: expect.stringContaining("forced"),
    });
    await hasEvent("loser", /PinTaken.*This pod lost GPIO17/);
    await gpio17IsOffered(false);
    await cluster.kubectl("delete", "pod", "loser");
    expect(await reservations()).toMatchObject([{ id: person.id }]);
    await takeAway(person);
    await gpio17IsOffered(true);
  });

  it("report an invalid claim in their events", async () => {
    await cluster.apply(claimingPod("wrong", [{ ...LED, config: { mode: "input", initialState: "high" } }]));
    await hasEvent("wrong", /initialState: is only for mode output/);
  });

  it("select devices by any documented attribute, whatever their class", async () => {
    const readsAll =
      "it.kind != '' && it.board != '' && it.gpio + it.position + it.bus + it.chipSelect < 1000 && " +
      "(it.hardwarePwm ? 1 : 0) >= 0";
    await start("picky", [
      { deviceClass: "bus", selector: `${readsAll} && it.chipSelect == 0` },
      { deviceClass: "pin", selector: `${readsAll} && it.position == 11` },
    ]);
    expect(await shell("picky", "ls /run/pins")).toBe("gpio17\nspi-0-0");
    const answer = await post("picky", "SPI_0_0_SOCKET", "/spi", { transfers: [{ bytes: [1, 2] }] });
    expect(answer).toEqual({ results: [[1, 2]] });
  });

  it("share an I2C bus at different addresses, and take turns at the same one", async () => {
    const operations = [{ op: "read-register", register: 0, length: 2 }];
    const read = (name: string, address: string) =>
      post(name, "I2C_1_SOCKET", `/i2c/${address}`, { operations });
    const twoBytes = { results: [[expect.any(Number), expect.any(Number)]] };
    // The simulated bus has one device, at 0x48. A request for another address gets as far as the wire.
    const noAnswer = { detail: expect.stringContaining("No answer from 0x50 on I2C bus 1") };
    await start("thermometer", [i2c("0x48")]);
    await cluster.apply(claimingPod("rival", [i2c("0x48")]));
    await hasEvent("rival", /i2c-1:0x48 is reserved by Pod default\/thermometer/);
    await start("memory", [i2c("0x50")]);
    expect(await read("thermometer", "0x48")).toEqual(twoBytes);
    expect(await read("memory", "0x50")).toMatchObject(noAnswer);
    expect(await read("memory", "0x48")).toMatchObject({ status: 400 });

    await cluster.kubectl("delete", "pod", "thermometer");
    await runs("rival");
    expect(await read("rival", "0x48")).toEqual(twoBytes);
    expect(await read("memory", "0x50")).toMatchObject(noAnswer);
  });

  it("are told that their Deployment needs the Recreate strategy, and roll out with it", async () => {
    const rollout = (...args: readonly string[]) => cluster.kubectl("rollout", ...args, "deployment/porch");
    await cluster.apply(claimingDeployment("porch", [LED]));
    await rollout("status", "--timeout=120s");
    const [before] = await reservations();
    await rollout("restart");
    const warnings = () => cluster.kubectl("get", "events", "--field-selector=reason=PinHeldByOldPod");
    const advice = /holds GPIO17.*Deployment porch needs strategy: Recreate/;
    await until("an event names the strategy", async () => advice.test(await warnings()));

    const change = { spec: { strategy: { type: "Recreate", rollingUpdate: null } } };
    await cluster.kubectl("patch", "deployment/porch", "--type=merge", `--patch=${JSON.stringify(change)}`);
    await rollout("status", "--timeout=120s");
    const hasMoved = async () => (await reservations()).some(({ purpose }) => purpose !== before?.purpose);
    await until("the new pod holds the pin", hasMoved);
    // Otherwise its ReplicaSet replaces the pod that the clean-up deletes.
    await cluster.kubectl("delete", "deployment/porch", "--cascade=foreground");
  });

  it("wait for room in their namespace's GPIOQuota", async () => {
    const spec = { hard: { gpiopins: "1" } };
    await cluster.apply([{ apiVersion: HARDWARE, kind: "GPIOQuota", metadata: { name: "one" }, spec }]);
    await cluster.apply([gpioPin("lamp", 20)]);
    await cluster.becomesReady("gpiopin/lamp");
    await cluster.apply(claimingPod("extra", [LED]));
    await hasEvent("extra", /GPIOQuota one allows 1/);
    expect(await reservations()).toMatchObject([{ resource: "GPIO20" }]);
    await cluster.kubectl("delete", "gpiopin/lamp");
    await runs("extra");
  });

  it("release their pins when their namespace is deleted", async () => {
    await cluster.kubectl("create", "namespace", "team");
    const account = () => cluster.kubectl("get", "--namespace=team", "serviceaccount/default");
    await waitFor("the namespace accepts pods", account, BY_KUBECTL);
    await cluster.apply([...claimingPod("member", [LED]), gpioPin("lamp", 20)], "--namespace=team");
    await until("both hold a pin", async () => (await reservations()).length === 2);
    await cluster.kubectl("delete", "namespace", "team", "--timeout=180s");
    await allPinsAreFree();
  });

  it("start promptly after a forced deletion, even while the old container runs", async () => {
    const ignoresTerm = { command: ["sh", "-c", "trap '' TERM; exec sleep 3601"] };
    await start("stubborn", [LED], {
      spec: { terminationGracePeriodSeconds: 3_600 },
      container: ignoresTerm,
    });
    await cluster.apply(claimingPod("successor", [LED]));
    await cluster.kubectl("delete", "pod", "stubborn", "--wait=false");
    await hasEvent("stubborn", /Stopping container/);
    await cluster.kubectl("delete", "pod", "stubborn", "--force");
    await runs("successor");
    await setHigh("successor");
    await wireIs("high");
    // Fails unless the old container is still running.
    const agent = cluster.machine("pi-b");
    await agent.run(["kill", "-KILL", await agent.run(["pgrep", "--exact", "--full", "sleep 3601"])]);
  });

  it("start promptly after a forced deletion when their claim has the name of the old one", async () => {
    const metadata = { name: "named" };
    const claim = {
      apiVersion: "resource.k8s.io/v1",
      kind: "ResourceClaim",
      metadata,
      spec: claimSpec([LED]),
    };
    await cluster.apply([claim, podWithClaim("old", "named")]);
    await runs("old");
    await cluster.kubectl("delete", "--force", "pod/old", "resourceclaim/named");
    await until("the claim is gone", async () => (await cluster.kubectl("get", "resourceclaims")) === "");
    await cluster.apply([claim, podWithClaim("new", "named")]);
    await runs("new");
  });

  it("start promptly when the kubelet asked before the driver had registered", async () => {
    await peerOfAgent("stop");
    try {
      await cluster.apply(claimingPod("early", [LED]));
      await hasEvent("early", /is not registered/);
    } finally {
      await peerOfAgent("start");
    }
    await runs("early");
  });

  it("keep their pins while kubelet, peer and API server are killed", async () => {
    await cluster.apply([gpioPin("pump", 20)]);
    await start("steady", [{ ...LED, config: { ...LED.config, keep: true } }]);
    await setHigh("steady");
    const { id, token } = await heldFor("Pod default/steady");
    await cluster.restartPart("pi-b", "kubelet");
    await cluster
      .machine("pi-b")
      .run(["systemctl", "kill", "--kill-whom=main", "--signal=KILL", "pi-controller"]);
    await cluster.restartPart("pi-a", "apiserver");
    await readsHigh("steady");
    await wireIs("high");
    expect(await heldFor("Pod default/steady")).toMatchObject({ id, token });

    await cluster.kubectl("patch", "gpiopin/pump", "--type=merge", '--patch={"spec":{"state":"low"}}');
    const pump = async () => (await reservations()).find(({ resource }) => resource === "GPIO20");
    await until("the GPIOPin follows", async () => (await pump())?.observed.value?.level === "low");
    await cluster.kubectl("delete", "--ignore-not-found", SLICE);
    await gpio17IsOffered(true);
  });

  it("lose their pins if they were deleted after the kubelet lost track of them", async () => {
    const agent = cluster.machine("pi-b");
    await start("forgotten", [LED]);
    await setHigh("forgotten");
    await wireIs("high");
    await agent.run(["systemctl", "stop", "k3s-agent"]);
    await agent.run(["rm", "/var/lib/kubelet/dra_manager_state"]);
    await cluster.kubectl("delete", "pod", "forgotten", "--force");
    await agent.run(["systemctl", "start", "k3s-agent"]);
    await wireIs("low");
  });

  it("have their outputs switched off when their container restarts", async () => {
    const command = ["sh", "-c", "until rm /tmp/end; do sleep 1; done; exit 1"];
    await start("crasher", [LED], { container: { command } });
    await setHigh("crasher");
    await wireIs("high");
    await shell("crasher", "touch /tmp/end");
    await wireIs("low");
  });

  it("get their pins back promptly after a power cut, switched off", async () => {
    const node = (path: string) => cluster.kubectl("get", "node/pi-b", `--output=jsonpath=${path}`);
    const bootId = "{.status.nodeInfo.bootID}";
    await start("survivor", [LED]);
    await setHigh("survivor");
    const before = await node(bootId);
    await cluster.cutPower("pi-b");
    await until("the node is ready again", async () => {
      const [boot, ready] = (await node(`${bootId} {.status.conditions[?(@.type=="Ready")].status}`)).split(
        " ",
      );
      return boot !== before && ready === "True";
    });
    await until("survivor reads its pin", async () => (await curl("survivor", "/value")) === "low");
    await wireIs("low");
    await setHigh("survivor");
    await wireIs("high");

    // The kubelet registers drivers and starts pods concurrently, so it can still ask too early. The product controls this order.
    const timeOf = async (unit: string, event: string): Promise<number> => {
      const show = ["systemctl", "show", "--value", `--property=${event}TimestampMonotonic`, unit];
      return Number(await cluster.machine("pi-b").run(show));
    };
    const listeningSince = await timeOf("pi-controller-kubelet.socket", "ActiveEnter");
    expect(listeningSince).toBeGreaterThan(0);
    expect(await timeOf("k3s-agent.service", "InactiveExit")).toBeGreaterThan(listeningSince);
  });
});
