// A home with devices, rules, a plug on MQTT, a job, a Compose app and a cluster. It is set up and checked with commands that the last release has too.
import type { AppView } from "@pi-controller/apps/contract";
import type { ClusterView } from "@pi-controller/clusters";
import type { Device } from "@pi-controller/devices/contract";
import type { Changes } from "@pi-controller/history/contract";
import { expect, it } from "vitest";
import { parse } from "yaml";
import type { Daemon } from "../support/daemon.ts";
import { DOCKER_PACKAGES, importBusybox } from "../support/machines/docker.ts";
import { PORT } from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { type MachineCluster, startMachineCluster } from "../support/machines/machine-cluster.ts";
import { startMachinePigpiod, type WatchedPins } from "../support/machines/machine-pigpiod.ts";
import { pinClaimTemplate, pod, podSpec } from "../support/machines/pod-manifests.ts";
import { BROKER, Mosquitto } from "../support/mosquitto.ts";
import type { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

export const NAMES = ["pi-a", "pi-b", "pi-c"];
/** The heaters of pi-c. The boiler's block is on throughout, and the floor's is off. */
export const GPIO = { boiler: 17, floor: 27 } as const;
const SLOWLY = { interval: 1_000 };
const HOME_FILE = `devices:
  - { name: pump, node: pi-a, kind: switch, class: pump, gpio: 20, maxOn: 2h }
  - { name: lamp, node: pi-b, kind: switch, class: light, gpio: 21 }
  - { name: freezer, node: pi-a, kind: switch, gpio: 22, afterRestart: last }
  - { name: heater, node: pi-a, kind: switch, class: heater, gpio: 23 }
  - { name: water, node: pi-a, kind: counter, gpio: 26, meter: water, unit: L }
  - { name: air, node: pi-b, kind: sensor, source: api, unit: °C }
  - { name: heating, node: pi-a, kind: thermostat, sensor: air, output: heater, target: 20, minOnSeconds: 1, minOffSeconds: 1 }
  - { name: drought, node: pi-b, kind: switch, virtual: true }
  - { name: service, node: pi-b, kind: switch, virtual: true }
  - { name: valve, node: pi-a, kind: switch, class: valve, gpio: 24 }
  - { name: fridge, node: pi-a, kind: switch, unattended: forever, mqtt: { topic: fridge/state, commandTopic: fridge/set } }
  - { name: boiler, node: pi-c, kind: switch, class: heater, gpio: ${GPIO.boiler} }
  - { name: floor, node: pi-c, kind: switch, class: heater, gpio: ${GPIO.floor} }
  - { name: window, node: pi-c, kind: switch, virtual: true }
rules:
  - { name: dry-boiler, while: { device: service, is: on }, block: [boiler] }
  - { name: open-window, while: { device: window, is: on }, block: [floor] }
  - { name: save-water, while: { device: drought, is: on }, block: [valve] }
  - { name: show-pump, while: { device: pump, is: on }, keep: [{ device: lamp, value: on }] }
jobs:
  - { name: report, schedule: { cron: "0 7 29 2 *" }, placement: { kind: all }, command: [uname, -n] }
`;
const COMPOSE_FILE = `services:
  web:
    image: local/box:1
    command: httpd -f -p 3000 -h /data
    expose: [3000]
    stop_signal: SIGKILL
    restart: unless-stopped
    volumes: ["volume:/data/volume", "./folder:/data/folder"]
    healthcheck: { test: "true", interval: 1m, start_period: 1m, start_interval: 500ms }
volumes: { volume: {} }
`;

export interface Home extends MachineCluster {
  /** Runs a script as root on pi-a, which has the app, the cluster's server and most devices. */
  readonly onFirst: (script: string) => Promise<string>;
  /** The fridge's plug, on a broker that pi-a has on its loopback. */
  readonly plug: Daemon;
  /** The pins of pi-c, seen from outside its peer. */
  readonly pins: WatchedPins;
}

/** Gives a machine pins that outlive its peer. pigpio needs a board with a header. */
async function switchToPigpio(cleanup: Cleanup, machine: Machine): Promise<WatchedPins> {
  const pins = await startMachinePigpiod(cleanup, machine);
  const script = `printf 'Revision\\t: c03114\\nModel\\t\\t: Raspberry Pi 4 Model B Rev 1.4\\n' > /etc/cpuinfo
    mkdir -p /etc/systemd/system/pi-controller.service.d
    printf '[Service]\\nBindReadOnlyPaths=/etc/cpuinfo:/proc/cpuinfo\\n' > /etc/systemd/system/pi-controller.service.d/board.conf
    printf '# K\\374che\\ngpio-driver: pigpio\\n' > /etc/pi-controller/config.yaml
    systemctl daemon-reload
    systemctl restart pi-controller`;
  await machine.run(["sh", "-ec", script]);
  return pins;
}

/** Needs `capabilities.kubernetesMachines`, `capabilities.mosquitto` and `capabilities.pigpiod`. */
export async function startHome(cleanup: Cleanup, packageFile: string): Promise<Home> {
  // An empty unit file masks the unit.
  const files = { "etc/systemd/system/caddy.service": "", "etc/systemd/system/docker-registry.service": "" };
  const cluster = await startMachineCluster(cleanup, {
    names: NAMES,
    packageFile,
    packages: DOCKER_PACKAGES,
    files,
  });
  const [first] = cluster.machines;
  const broker = new Mosquitto(cleanup, first.host);
  await broker.run();
  const plug = await broker.startPlug(cleanup, "fridge");
  const pins = await switchToPigpio(cleanup, cluster.machine("pi-c"));
  const home = { ...cluster, pins, plug, onFirst: (script: string) => first.run(["sh", "-ec", script]) };
  const idlePods = ["pi-b", "pi-c"].map((node) => pod(`on-${node}`, podSpec({ node })));
  await home.apply([pinClaimTemplate, pod("blink", podSpec({ node: "pi-a", claimsPin: true })), ...idlePods]);

  await home.command("PATCH", "mqtt", {
    url: `mqtt://127.0.0.1:${BROKER.plainPort}`,
    userName: BROKER.userName,
    brokerPassword: BROKER.password,
  });
  await first.run(["tee", "/root/home.yaml"], HOME_FILE);
  await home.pictl("apply", "-f", "/root/home.yaml");
  await home.pictl("devices", "update", "water", "--start-count", "48210");
  await set(home, "freezer", "on");
  await set(home, "fridge", "on");
  await set(home, "drought", "on");
  await set(home, "service", "on");
  await set(home, "window", "off");
  await set(home, "floor", "on");
  await set(home, "heating", 22);
  await set(home, "pump", "on");
  await set(home, "pump", "off");

  await first.run(["pi-controller", "allow-apps"]);
  await importBusybox(first, "local/box:1");
  await home.onFirst("mkdir /root/notes; docker save --output /root/box.tar local/box:1");
  await first.run(["tee", "/root/notes/compose.yaml"], COMPOSE_FILE);
  await home.pictl("apps", "images", "upload", "/root/box.tar", "--no-wait");
  // The node that goes back keeps the backups.
  await home.pictl("apps", "up", "/root/notes", "--node", "pi-a", "--backup-node", "pi-c", "--yes");
  for (const name of ["blink", "on-pi-b", "on-pi-c"]) await home.becomesReady(`pod/${name}`);
  return home;
}

export function set(home: Home, device: string, value: string | number): Promise<unknown> {
  return waitFor(`${device} takes a command`, () =>
    home.command("POST", `devices/${device}/state`, { value }),
  );
}

export async function valuesOf(home: Home, device: string): Promise<unknown> {
  return (await home.command<Device>("GET", `devices/${device}`)).state.values;
}

async function changesOfPump(home: Home): Promise<string[]> {
  const { items } = await home.command<Changes>("GET", "devices/pump/changes");
  return items.map(({ at, values }) => `${at} ${values.on}`);
}

/** Writes to both the app's volume and its folder. */
function writeNote(home: Home, text: string): Promise<string> {
  return home.onFirst(`echo ${text} | docker exec -i notes-web-1 tee /data/volume/note /data/folder/note`);
}

/** Reads both copies through the app's name, trusting the mesh's root. Port 443 is left to the cluster. */
async function expectNote(home: Home, text: string): Promise<void> {
  const script = `curl -fsS -o /root/root.pem http://127.0.0.1:${PORT}/root.pem
    curl -fsS --cacert /root/root.pem --resolve notes.local:8443:127.0.0.1 'https://notes.local:8443/{volume,folder}/note'`;
  await expect.poll(() => home.onFirst(script), SLOWLY).toBe(`${text}\n${text}`);
}

/** The state that must survive an upgrade or a downgrade. */
export interface Snapshot {
  readonly homeFile: string;
  readonly changes: readonly string[];
  /** The id of a backup of the app, whose note is "saved". The running app's note is "newer". */
  readonly backup: string;
  /** The ids of the pods' containers. */
  readonly containers: string;
  /** The length of the plug's log. */
  readonly plugLogLength: number;
}

function containersOfPods(home: Home): Promise<string> {
  return home.kubectl("get", "pods", "--output=jsonpath={.items[*].status.containerStatuses[0].containerID}");
}

export async function takeSnapshot(home: Home): Promise<Snapshot> {
  await writeNote(home, "saved");
  await home.pictl("apps", "backup", "notes");
  const { items } = await home.command<{ items: [{ id: string }] }>("GET", "apps/notes/backups");
  await writeNote(home, "newer");
  return {
    homeFile: await home.pictl("export"),
    changes: await changesOfPump(home),
    backup: items[0].id,
    containers: await containersOfPods(home),
    plugLogLength: home.plug.log.length,
  };
}

/** Declares the tests that the home has its data, and still works. */
export function itStillWorks(home: () => Home, before: () => Snapshot): void {
  const values = (device: string) => expect.poll(() => valuesOf(home(), device), SLOWLY);

  it("keeps an output's state, a meter's count and a thermostat's target", async () => {
    await values("freezer").toMatchObject({ on: 1 });
    await values("water").toMatchObject({ count: 48_210 });
    await values("heating").toMatchObject({ target: 22 });
  });

  it("keeps a device's history", async () => {
    expect(before().changes.length).toBeGreaterThan(1);
    expect(await changesOfPump(home())).toEqual(expect.arrayContaining([...before().changes]));
  });

  it("runs a rule across nodes", async () => {
    await set(home(), "pump", "on");
    await values("lamp").toMatchObject({ on: 1 });
    await set(home(), "pump", "off");
    await values("lamp").toMatchObject({ on: 0 });
  });

  it("enforces a block until its condition ends", async () => {
    await expect(home().command("POST", "devices/valve/state", { value: "on" })).rejects.toThrow(
      "save-water",
    );
    await set(home(), "drought", "off");
    await set(home(), "valve", "on");
    await set(home(), "drought", "on");
    await values("valve").toMatchObject({ on: 0 });
  });

  it("has left the plug on", async () => {
    await values("fridge").toMatchObject({ on: 1 });
    expect(home().plug.log.slice(before().plugLogLength)).not.toContain("OFF");
  });

  it("switches the plug", async () => {
    await set(home(), "fridge", "off");
    await expect.poll(() => home().plug.log).toMatch(/OFF\n$/);
    await set(home(), "fridge", "on");
    await expect.poll(() => home().plug.log).toMatch(/ON\n$/);
  });

  it("runs a thermostat whose sensor is on the other node", async () => {
    await home().pictl("devices", "report", "air", "30");
    await values("heater").toMatchObject({ on: 0 });
    await home().pictl("devices", "report", "air", "10");
    await values("heater").toMatchObject({ on: 1 });
  });

  it("exports every section of the earlier export unchanged", async () => {
    // The last release exported fewer kinds.
    const exported = parse(await home().pictl("export"));
    expect(exported).toEqual({ ...exported, ...parse(before().homeFile) });
  });

  it("changes nothing when its export is applied", async () => {
    const script = "pictl export > /root/exported.yaml; pictl apply -f /root/exported.yaml";
    expect(await home().onFirst(script)).toBe("Nothing to change.");
  });

  it("runs a command on all nodes", async () => {
    const output = await home().pictl("run", "--all", "--shell", "--", "echo from-$(uname -n)");
    expect(output.match(/from-pi-./g)?.toSorted()).toEqual(NAMES.map((name) => `from-${name}`));
  });

  it("serves the app with its data", async () => {
    await expect
      .poll(() => home().command<AppView>("GET", "apps/notes"), SLOWLY)
      .toMatchObject({ state: "running" });
    await expectNote(home(), "newer");
  });

  it("restores the app from an earlier backup", async () => {
    await home().pictl("apps", "restore", "notes", "pi-a", "--backup", before().backup, "--yes");
    await expectNote(home(), "saved");
  });

  it("has a healthy cluster", () =>
    expect
      .poll(() => home().command<ClusterView>("GET", "clusters/home"), SLOWLY)
      .toMatchObject({ state: "ready", nodes: NAMES.map(() => ({ drift: [] })) }));

  it("has restarted no pod", async () => {
    expect(before().containers.split(" ")).toHaveLength(NAMES.length);
    expect(await containersOfPods(home())).toBe(before().containers);
  });

  it("gives the pod's pin to a new pod", async () => {
    await home().kubectl("delete", "pod/blink");
    await home().apply([pod("blink", podSpec({ node: "pi-a", claimsPin: true }))]);
    await home().becomesReady("pod/blink");
  });
}
