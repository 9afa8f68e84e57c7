import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { GpioView } from "@pi-controller/schema";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { descendantsOf } from "../support/descendants.ts";
import { examplesIn } from "../support/examples.ts";
import { type KubeMesh, startKubeMesh } from "../support/kube-mesh.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, simulate } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

interface PinObject {
  readonly metadata: { readonly name: string };
  readonly status?: {
    readonly state?: string;
    readonly assignedNode?: string;
    readonly connected?: boolean;
    readonly currentDutyCycle?: number;
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly reason: string;
      readonly message: string;
    }[];
  };
}

const manifest = (kind: string, name: string, spec: object) => ({
  apiVersion: "hardware.pi-controller.io/v1",
  kind,
  metadata: { name, namespace: "default" },
  spec,
});
const on = (node: string) => ({ nodeSelector: { "kubernetes.io/hostname": node } });

describe.skipIf(skipWithout(capabilities.kubernetes))("pins of Kubernetes", () => {
  let mesh: KubeMesh;
  let peers: [PeerProcess, PeerProcess, PeerProcess];

  beforeAll(async () => {
    mesh = await startKubeMesh(cleanup, 3);
    peers = [...mesh.peers] as typeof peers;
    await waitFor("the definitions are there", () => mesh.kubectl(["get", "gpioquotas"]).then(() => true), {
      withinMs: 30_000,
      everyMs: 200,
    });
  }, 240_000);

  afterEach(async () => {
    await mesh.kubectl(["delete", "pi-controller,gpioquotas", "--all", "--timeout=30s"]);
    await waitFor("nothing is held", async () => (await held()).length === 0, { withinMs: 10_000 });
  }, 60_000);

  /** What the mesh says is held, by the first peer that runs. */
  async function held(): Promise<readonly GpioView[]> {
    const peer = peers.find(({ running }) => running);
    if (peer === undefined) throw new Error("No peer runs");
    return (await clientOf(peer).gpio.list({})).items;
  }

  async function read(kind: string, name: string, via?: PeerProcess): Promise<PinObject> {
    return JSON.parse(await mesh.kubectl(["get", kind, name, "-o", "json"], via)) as PinObject;
  }

  function readyOf({ status }: PinObject) {
    return status?.conditions?.find(({ type }) => type === "Ready");
  }

  /** Waits until people are told why it is not ready, or that it is. */
  function told(kind: string, name: string, reason: string, withinMs = 10_000): Promise<PinObject> {
    return waitFor(
      `${kind} ${name} is ${reason}`,
      async () => {
        const object = await read(kind, name);
        if (readyOf(object)?.reason === reason) return object;
        throw new Error(JSON.stringify(object.status));
      },
      { withinMs, everyMs: 200 },
    );
  }

  it("drives a pin as its manifest says, until that is deleted", async () => {
    await mesh.apply([
      manifest("GPIOPin", "pump", { pin: 17, mode: "output", state: "high", onExpire: "low" }),
    ]);
    await mesh.kubectl(["wait", "--for=condition=Ready", "gpiopin/pump", "--timeout=10s"]);
    expect(await held()).toMatchObject([
      {
        resource: "GPIO17",
        namespace: "default",
        purpose: "GPIOPin default/pump",
        holder: { userName: "kubernetes:home", userId: null },
        observed: { value: { level: "high" } },
      },
    ]);
    await mesh.kubectl(["patch", "gpiopin", "pump", "--type=merge", "-p", '{"spec":{"state":"low"}}']);
    await mesh.kubectl(["wait", "--for=jsonpath={.status.state}=low", "gpiopin/pump", "--timeout=10s"]);
    expect(await held()).toMatchObject([{ observed: { value: { level: "low" } } }]);
    expect(await mesh.kubectl(["get", "events"])).toMatch(
      /Reserved +gpiopin\/pump +pi-\w has reserved GPIO17/,
    );
    await mesh.kubectl(["delete", "gpiopin", "pump", "--timeout=10s"]);
    expect(await held()).toEqual([]);
  });

  it("is as the manual says", async () => {
    const directory = cleanup.temporaryDirectory();
    const page = readFileSync(join(repositoryRoot, "docs/kubernetes.md"), "utf8");
    for (const { language, text } of examplesIn("docs/kubernetes.md", page)) {
      const file = /^# (.+\.yaml)$/m.exec(text)?.[1];
      if (language === "yaml" && file !== undefined) writeFileSync(join(directory, file), text);
      else await mesh.shell(text, directory);
    }
  }, 60_000);

  it("follows what happens at an input", async () => {
    await mesh.apply([
      manifest("GPIOPin", "door", { ...on("pi-b"), pin: 22, mode: "input", pullResistor: "up" }),
    ]);
    await mesh.kubectl(["wait", "--for=jsonpath={.status.state}=high", "gpiopin/door", "--timeout=10s"]);
    simulate(peers[1], ["GPIO22 low"]);
    await mesh.kubectl(["wait", "--for=jsonpath={.status.state}=low", "gpiopin/door", "--timeout=10s"]);
    simulate(peers[1], []);
  });

  it("says why a pin cannot be had, and gives it to the next one when it can", async () => {
    const spec = { ...on("pi-a"), pin: "GPIO23", mode: "output" };
    await mesh.apply([manifest("GPIOPin", "first", spec)]);
    await told("gpiopin", "first", "Ready");
    await mesh.apply([
      manifest("GPIOPin", "second", { ...spec, pin: 23 }),
      manifest("GPIOPin", "nowhere", { ...spec, nodeSelector: { rack: "9" } }),
    ]);
    expect(readyOf(await told("gpiopin", "second", "NoNodeFits"))?.message).toContain("pi-a: 23 is taken");
    expect(readyOf(await told("gpiopin", "nowhere", "NoNodeFits"))?.message).toContain("has no label rack=9");
    await mesh.kubectl(["delete", "gpiopin", "first"]);
    await told("gpiopin", "second", "Ready");
  });

  it("makes signals, and finds out whether a device answers", async () => {
    await mesh.apply([
      manifest("PWMController", "fan", { ...on("pi-a"), pin: 18, frequency: 100, dutyCycle: 25 }),
      manifest("I2CDevice", "sensor", { ...on("pi-a"), address: "0x76" }),
      manifest("SPIDevice", "adc", { ...on("pi-a") }),
    ]);
    expect((await told("pwmcontroller", "fan", "Ready")).status).toMatchObject({ currentDutyCycle: 25 });
    expect((await told("i2cdevice", "sensor", "Ready")).status?.connected).toBeTypeOf("boolean");
    await told("spidevice", "adc", "Ready");
  });

  it("makes a pin safe that nobody renews, and gives it back to the holder who does", async () => {
    const terms = { pin: 24, mode: "output", state: "high", onExpire: "low", leaseDurationSeconds: 2 };
    await mesh.apply([manifest("GPIOPin", "heater", terms)]);
    await told("gpiopin", "heater", "Ready");
    await told("gpiopin", "heater", "Expired");
    expect(await held()).toEqual([]);
    const renewTime = new Date().toISOString();
    await mesh.kubectl([
      "patch",
      "gpiopin",
      "heater",
      "--type=merge",
      "-p",
      JSON.stringify({ spec: { renewTime } }),
    ]);
    await told("gpiopin", "heater", "Ready");
  });

  it("keeps namespaces to their quotas", async () => {
    await mesh.apply([manifest("GPIOQuota", "few", { hard: { gpiopins: "1", "power-budget": "500mW" } })]);
    await mesh.apply([manifest("GPIOPin", "one", { pin: 25, mode: "output", power: "100mW" })]);
    await told("gpiopin", "one", "Ready");
    await mesh.apply([manifest("GPIOPin", "two", { pin: 26, mode: "output" })]);
    expect(readyOf(await told("gpiopin", "two", "QuotaExceeded"))?.message).toContain(
      "few allows 1 gpiopins",
    );
    await waitFor(
      "the quota says what is used",
      async () => /few +1 +100mW/.test(await mesh.kubectl(["get", "gpioquotas"])),
      { withinMs: 10_000, everyMs: 200 },
    );
    await mesh.kubectl([
      "patch",
      "gpioquota",
      "few",
      "--type=merge",
      "-p",
      '{"spec":{"hard":{"gpiopins":2}}}',
    ]);
    await told("gpiopin", "two", "Ready");
  });

  /** Until its machine serves Kubernetes' API, too. */
  async function startAgain(peer: PeerProcess): Promise<void> {
    const again = cleanup.peer(await peer.again(mesh.flags));
    peers[peers.indexOf(peer)] = again;
    await waitFor(
      `${peer.name} serves Kubernetes`,
      () => mesh.kubectl(["get", "nodes"], again).then(() => true),
      {
        withinMs: 30_000,
        everyMs: 200,
      },
    );
  }

  /** The peer that controls pins now. */
  async function leader(via: PeerProcess): Promise<string> {
    const lease = ["get", "lease", "pi-controller-pins", "-n", "kube-system", "-o"];
    return mesh.kubectl([...lease, "jsonpath={.spec.holderIdentity}"], via);
  }

  it("leaves pins as they are while Kubernetes does not answer", async () => {
    await mesh.apply([manifest("GPIOPin", "lamp", { pin: 27, mode: "output", state: "high" })]);
    await told("gpiopin", "lamp", "Ready");
    const before = await held();
    const programs = peers.flatMap(({ pid }) => descendantsOf(pid));
    expect(programs.length).toBeGreaterThanOrEqual(3);
    for (const pid of programs) process.kill(pid, "SIGSTOP");
    try {
      await waitFor(
        "the controller gives up",
        () => peers.some(({ log }) => log.includes("No longer controls pins for Kubernetes")),
        { withinMs: 30_000 },
      );
      expect(await held()).toMatchObject(before.map(({ id, token }) => ({ id, token })));
    } finally {
      for (const pid of programs) process.kill(pid, "SIGCONT");
    }
    await mesh.kubectl(["patch", "gpiopin", "lamp", "--type=merge", "-p", '{"spec":{"state":"low"}}']);
    await waitFor("the lamp is off", async () => (await read("gpiopin", "lamp")).status?.state === "low", {
      withinMs: 15_000,
      everyMs: 200,
    });
    expect(await held()).toMatchObject(before.map(({ id, token }) => ({ id, token })));
  }, 90_000);

  it("goes on with another peer when the one that controls dies", async () => {
    const ids = new Map((await peers[0].nodes()).map(({ id, name }) => [name, id]));
    const leading = await leader(peers[0]);
    const dying = peers.find(({ name }) => ids.get(name) === leading) as PeerProcess;
    const [first, second] = peers.filter((peer) => peer !== dying) as [PeerProcess, PeerProcess];
    await mesh.apply([manifest("GPIOPin", "before", { ...on(first.name), pin: 5, mode: "output" })]);
    await told("gpiopin", "before", "Ready");
    const granted = await held();
    await dying.kill("SIGKILL");
    const diedMs = performance.now();
    await mesh.apply([manifest("GPIOPin", "after", { ...on(second.name), pin: 5, mode: "output" })], first);
    await waitFor(
      "the new one is ready",
      async () => readyOf(await read("gpiopin", "after", first))?.status === "True",
      {
        withinMs: 20_000,
        everyMs: 100,
      },
    );
    console.log(`taken over after ${Math.round(performance.now() - diedMs)} ms`);
    expect((await held()).find(({ id }) => id === granted[0]?.id)).toMatchObject({
      token: granted[0]?.token,
    });
    await startAgain(dying);
  }, 120_000);

  it("frees a pin whose object was deleted while its node was away", async () => {
    const ids = new Map((await peers[0].nodes()).map(({ id, name }) => [name, id]));
    const leading = await leader(peers[0]);
    const away = peers.find(({ name }) => ids.get(name) !== leading) as PeerProcess;
    const here = peers.find((peer) => peer !== away) as PeerProcess;
    await mesh.apply([
      manifest("GPIOPin", "valve", { ...on(away.name), pin: 6, mode: "output", state: "high" }),
    ]);
    await told("gpiopin", "valve", "Ready");
    await away.kill("SIGKILL");
    await waitFor(
      "people are told",
      async () => readyOf(await read("gpiopin", "valve", here))?.reason === "NodeUnreachable",
      { withinMs: 30_000, everyMs: 200 },
    );
    await mesh.kubectl(["delete", "gpiopin", "valve", "--wait=false"], here);
    await startAgain(away);
    await mesh.kubectl(["wait", "--for=delete", "gpiopin/valve", "--timeout=30s"], here);
    await waitFor("the pin is free", async () => (await held()).length === 0, { withinMs: 10_000 });
  }, 120_000);
});
