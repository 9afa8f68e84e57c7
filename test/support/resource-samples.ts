// One sample of every resource, and the reasons why the other PUT routes are not resources.
import { readFileSync } from "node:fs";
import { writePeerPackage } from "@pi-controller/hosts/testing";
import { dockerFiles, tarOf } from "../../packages/features/images/src/testing/archives.ts";
import { productVersion } from "../../peer/src/version.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { addUser } from "./acts.ts";
import type { PeerProcess } from "./peer-process.ts";
import { plainKinds } from "./plain-kinds.ts";
import { finish, otherAddress, type Send } from "./signed-kinds.ts";

export type Fields = Readonly<Record<string, unknown>>;

export interface House {
  readonly peer: PeerProcess;
  readonly node: string;
  readonly directory: string;
  /** Calls /api/v2. */
  readonly send: Send;
  /** A port on 127.0.0.1 that accepts connections and never answers. */
  readonly sinkPort: number;
}

export interface Sample {
  /** @returns its path below /api/v2 */
  readonly make: (house: House) => Promise<string>;
  /** The settings that the tests compare. */
  readonly fields: readonly string[];
  readonly patch: Fields;
  /** How GET shows the patch, if differently. */
  readonly shows?: Fields;
  /** Why the patch repeats the only value that this house can have. */
  readonly isFixed?: string;
}

const UPLOAD = "It uploads a file";

/** By procedure. */
export const commands: Readonly<Record<string, string>> = {
  "apps.up": "It starts an operation, from files with secrets that GET does not show",
  "backups.upload-cluster": UPLOAD,
  "images.upload": UPLOAD,
  "job-files.upload": UPLOAD,
  "k3s-releases.upload": UPLOAD,
  "nodes.set-interface": "It switches one of the interfaces that GET lists",
  "pins.set-mode": "It operates a pin",
  "pins.write": "It operates a pin",
  "problems.dismiss": "It has no fields",
  "session.change-password": "A password cannot be read",
  "updates.enable":
    "GET shows only a fingerprint of its key, so saving that would replace the key with the default",
  "upgrades.upload": UPLOAD,
};

/** These need clusters: see `test/simulation/promises/cluster-resources.test.ts`. */
export const withoutSample = [
  "quotas.set",
  "service-offers.set",
  // These have only the routes that `one-file-kind.test.ts` tries.
  ...plainKinds.flatMap(({ procedures }) => procedures.set?.name ?? []),
];

/** A sample that one PUT makes. */
function saved(path: string, body: Fields, patch: Fields, more: Partial<Sample> = {}): Sample {
  const make = async ({ send }: House) => {
    await send("PUT", path, body);
    return path;
  };
  return { make, fields: Object.keys({ ...body, ...patch }), patch, ...more };
}

const rules = [{ verbs: ["get"], resources: ["nodes", "devices"] }];

/** By the procedure that saves it. */
export const samples: Readonly<Record<string, Sample>> = {
  "time-zone.set": saved("mesh/time-zone", { timeZone: "Europe/Berlin" }, { timeZone: "Asia/Tokyo" }),
  "clock.after-boot": saved("mesh/clock", { afterBoot: "wait" }, { afterBoot: "continue" }),
  "location.set": saved(
    "mesh/location",
    { location: "52.52, 13.41" },
    { location: "1.5, -2.5" },
    { shows: { location: { latitude: 1.5, longitude: -2.5 } } },
  ),
  "backups.schedule": saved("backup-schedule", { everyHours: 12, keep: 5 }, { keep: 6 }),
  "flags.set": saved(
    "flags/holiday",
    { value: true, description: "Away", overrides: [{ labels: "room=hall", value: false }] },
    { description: "Gone" },
  ),
  "pin-policy.set": saved(
    "pin-policy",
    { onUnderVoltage: "stop", boardMilliwatts: 900 },
    { boardMilliwatts: 800 },
  ),
  "pin-quotas.set": saved("pin-quotas/garden", { pins: 3, pwm: 1 }, { pins: 4 }),
  "views.set": saved(
    "views/hall",
    { displayName: "Hall", items: [{ heading: "Lights" }] },
    { displayName: "Porch" },
  ),
  "node-templates.set": saved(
    "node-templates/bench",
    { labels: { bench: "one" }, devices: [{ name: "led", kind: "switch", gpio: 5 }] },
    { labels: { bench: "two" } },
  ),
  "devices.update": {
    async make({ node, send }) {
      await send("POST", "devices", {
        name: "pump",
        node,
        kind: "switch",
        gpio: 17,
        room: "Yard",
        maxOnSeconds: 60,
        afterMaxOn: "trip",
      });
      return "devices/pump";
    },
    fields: ["kind", "gpio", "room", "maxOnSeconds", "afterMaxOn"],
    patch: { room: "Shed" },
  },
  "rules.update": {
    async make({ node, send }) {
      await send("POST", "devices", { name: "lamp", node, kind: "switch", gpio: 18 });
      const actions = [{ type: "set", device: "lamp", value: "on" }];
      await send("POST", "rules", {
        name: "morning",
        displayName: "Early",
        enabled: false,
        when: { type: "time", at: "06:00" },
        actions,
      });
      return "rules/morning";
    },
    fields: ["displayName", "enabled", "when", "actions", "onStale"],
    patch: { displayName: "Dawn" },
  },
  "alerts.update-channel": {
    async make({ send, sinkPort }) {
      const destination = { kind: "webhook", url: `http://127.0.0.1:${sinkPort}/home` };
      await send("POST", "alert-channels", {
        name: "phone",
        ...destination,
        topics: ["security"],
        delaySeconds: 5,
        paused: true,
      });
      return "alert-channels/phone";
    },
    fields: ["topics", "delaySeconds", "paused", "senders"],
    patch: { delaySeconds: 9 },
  },
  "mqtt.set": {
    async make({ send, sinkPort }) {
      await send("PATCH", "mqtt", {
        url: `mqtt://127.0.0.1:${sinkPort}`,
        userName: "pis",
        brokerPassword: "secret",
        skipTest: true,
      });
      return "mqtt";
    },
    fields: ["url", "userName", "hasPassword", "role", "baseTopic"],
    patch: { baseTopic: "house" },
  },
  "log-forwarding.set": {
    async make({ send, sinkPort }) {
      await send("PUT", "log-forwarding", {
        host: "127.0.0.1",
        port: sinkPort,
        transport: "tcp",
        units: ["ssh.service"],
      });
      return "log-forwarding";
    },
    fields: ["host", "port", "transport", "units"],
    patch: { units: ["cron.service"] },
  },
  "mesh-address.set": saved(
    "mesh/address",
    { address: otherAddress() },
    { address: otherAddress() },
    { isFixed: "The network may have no third address" },
  ),
  "nodes.update": {
    async make({ node, send }) {
      await send("PATCH", `nodes/${node}`, { displayName: "Kitchen", labels: { room: "Küche oben" } });
      return `nodes/${node}`;
    },
    fields: ["name", "displayName", "labels", "labelTexts"],
    patch: { displayName: "Pantry" },
  },
  "nodes.set-boot-levels": {
    make: async ({ node }) => `nodes/${node}/boot-levels`,
    fields: ["enabled"],
    patch: { enabled: true },
    isFixed: "Boot levels cannot be turned off",
  },
  "nodes.protect": {
    make: async ({ node }) => `nodes/${node}/protection`,
    fields: ["afterRestart"],
    patch: { protected: false },
    shows: { afterRestart: false },
  },
  "power.protect": {
    async make({ node, send }) {
      await send("PUT", `power/protections/${node}`, { reason: "Heating" });
      return `power/protections/${node}`;
    },
    fields: ["reason"],
    patch: { reason: "Freezer" },
  },
  "upgrades.enable-catch-up": {
    async make({ directory, peer, send }) {
      const version = productVersion();
      const { path } = writePeerPackage(directory, { version, processor: "arm64" });
      await send("PUT", `upgrades/packages/pi-controller_${version}_arm64.deb`, readFileSync(path));
      await send("PUT", "upgrades/catch-up", { password: peer.access.password });
      return "upgrades/catch-up";
    },
    fields: ["version"],
    patch: { version: productVersion() },
    isFixed: "A node must run that version",
  },
  "roles.put": {
    async make({ peer, send }) {
      await send("PUT", "roles/family", { description: "At home", rules, password: peer.access.password });
      return "roles/family";
    },
    fields: ["description", "rules"],
    patch: { description: "Everybody" },
  },
  "users.update": {
    make: async ({ peer }) => `users/${(await addUser(peer, "bob", ["monitor"])).id}`,
    fields: ["roles", "disabled", "oidcSubject"],
    patch: { disabled: true },
  },
  "second-factor.require": {
    make: async () => "second-factor-policy",
    fields: ["requiredOf"],
    patch: { requiredOf: "nobody" },
    isFixed: "Its admin has no second factor",
  },
  "debian-updates.schedule": {
    async make({ peer, send }) {
      const window = { days: ["sun"], at: "03:00", hours: 2, batchSize: 2 };
      await send("PUT", "debian-updates/window", { ...window, password: peer.access.password });
      return "debian-updates/window";
    },
    fields: ["days", "at", "hours", "timeZone", "batchSize"],
    patch: { hours: 3 },
  },
  "clusters.update": {
    async make({ node, peer, send }) {
      prepareForStandIn(peer.dataDirectory);
      await finish(
        send,
        await send("POST", "clusters", {
          id: "lab",
          description: "Trials",
          nodes: [{ node, role: "server" }],
        }),
      );
      return "clusters/lab";
    },
    fields: ["description"],
    patch: { description: "Work" },
  },
  "deployments.set-backups": {
    async make({ send }) {
      const architecture = process.arch === "x64" ? "amd64" : process.arch;
      await send("PUT", "images", await tarOf(dockerFiles({ names: ["hello:1.0"], architecture })));
      await send("POST", "deployments", { source: "name: hello\nimage: hello:1.0\nport: 8080\n" });
      await send("PATCH", "deployments/hello/backup-policy?shallow=true", { keep: 3, everyHours: 6 });
      return "deployments/hello/backup-policy";
    },
    fields: ["enabled", "keeper", "target", "everyHours", "keep"],
    patch: { keep: 4 },
  },
};
