// The recordings in test/compatibility hold no Compose app. These samples follow the releases' own writers.

import { MemoryDisk, memoryState } from "@pi-controller/feature/testing";
import type { RootAccess } from "@pi-controller/hosts";
import { APPS_SETTINGS_FILE } from "@pi-controller/hosts/app-permission";
import { describe, expect, it } from "vitest";
import { bundleDigest } from "../bundle.ts";
import { manifest } from "../manifest.ts";
import { belongsHere, isHeld, LocalApps } from "../node/local-apps.ts";
import { placesOf, revisionFolder } from "../root/places.ts";
import { readHooks, readInstallation, readInstalledLayout } from "../root/state.ts";
import { formerApps } from "./records.ts";

const [copy, operation] = ["01JAAAAAAAAAAAAAAAAAAAA001", "01JAAAAAAAAAAAAAAAAAAAA002"];
const node = "12D3KooWQYhTNQdmr3ArTeUHRYzFg94BKyTkoWBDWez9kSCVe2Xo";
const digest = "1b26aa52bff1baf02da920353dc5d4a8d30f4ccf2204efac8c2d73b0dc3d5c33";
const SIGNED_DIGEST = "59a24561694f25aafc89cf14caecf4c208059336dc7b4e99996928c12c3a0017";
const imageId = `sha256:${"1".repeat(64)}`;
const web = { service: "web", port: 80, scheme: "http" };
const layout = { mounts: [{ name: "host/srv/wiki", source: "/srv/wiki", isReadOnly: false }], choices: {} };

const record = {
  ...{ name: "wiki", version: 1, state: "running", previous: null, labels: null, isNameless: false },
  revision: { number: 1, digest, at: new Date(0).toISOString(), web, domain: null, isCertified: false },
  instances: [{ node, copy }],
  backup: { keeper: node, target: null, everyHours: 24, keep: 14 },
  ...{ waitSeconds: 120, signature: "signature" },
};

describe("a node's copy of an app", () => {
  const read = { ...record, edit: { source: "apps", former: record } };
  const asRead = (stored: object) => ({ ...stored, record: read });
  const files = [{ path: "compose.yaml", content: btoa("services: {}"), isExecutable: false }];
  const current = {
    record,
    bundle: {
      composeFiles: ["compose.yaml"],
      profiles: [],
      salt: "0".repeat(32),
      files,
      authority: null,
      domain: null,
    },
    images: { web: { reference: "wiki:1", id: imageId, pin: null, upload: null } },
    ...{ ports: [8080], loopbackPort: 20_000, upstreamPort: 20_000 },
  };
  const change = {
    ...{
      operation,
      kind: "update",
      record,
      fallback: record,
      next: current,
      incoming: null,
      saved: operation,
    },
    ...{
      rejected: operation,
      formerCopy: copy,
      hadData: true,
      repository: null,
      hasBegun: true,
      problem: null,
    },
  };
  const withMounts = { ...change, layout, unsaved: [] };

  async function open(stored: object) {
    const disk = new MemoryDisk();
    disk.texts.set(
      "apps/copies",
      JSON.stringify({ wiki: { current, committed: { operation, record }, ...stored } }),
    );
    const apps = new LocalApps({ state: memoryState(manifest, disk) });
    await apps.load();
    return apps;
  }

  it("still belongs on its node, with the files that its record names", async () => {
    const apps = await open({});
    expect(belongsHere(apps.get("wiki"), copy, node)).toBe(true);
    expect(apps.current("wiki")).toEqual(asRead(current));
    expect(bundleDigest(apps.current("wiki").bundle)).toBe(digest);
  });

  it.each([
    ["0.2.0", change, { mounts: [], choices: {} }],
    ["0.3.0", withMounts, layout],
    ["0.4.0", { ...withMounts, copy, earlyInstall: "done" }, layout],
  ])("keeps the unfinished change of release %s", async (_, stored, expected) => {
    const app = (await open({ change: stored })).get("wiki");
    expect(app.change).toEqual({
      ...asRead(stored),
      fallback: read,
      next: asRead(current),
      layout: expected,
    });
    expect(isHeld(app)).toBe(true);
  });
});

it.each([
  ["0.2.0 or 0.3.0", record],
  ["0.4.0", { ...record, lineage: { writer: "0".repeat(8), seen: {}, floor: 0 } }],
])("an app's record from release %s keeps the digest that was signed", (_, stored) => {
  expect(formerApps.sources[0]?.read(stored)?.digest).toBe(SIGNED_DIGEST);
});

describe("an installation", () => {
  const first = {
    ...{ app: "wiki", digest, composeFiles: ["compose.yaml"], profiles: [], copy, images: { web: imageId } },
    ...{ web: { ...web, loopbackPort: 20_000 }, imageIds: { web: imageId }, volumes: [], subnets: {} },
    ...{ upstreamPort: 20_000, previous: null },
  };
  const hook = { command: ["flush"], environment: {}, privileged: false, user: "", working_dir: "" };
  const hooks = [{ service: "web", kind: "pre_stop", hook }];
  const volumes = [{ type: "bind", source: "/srv/wiki", target: "/data" }];
  const config = {
    name: "wiki",
    services: { web: { image: "wiki:1", volumes, pre_stop: [{ command: ["flush"] }] } },
  };

  /** @param composeExitCode of `docker compose config` */
  function machineWith(installation: object, composeExitCode: number): RootAccess {
    const texts = new Map([
      [placesOf("wiki").installation, JSON.stringify(installation)],
      [APPS_SETTINGS_FILE, "allow-apps: true\n"],
    ]);
    return {
      read: async (path: string) => texts.get(path),
      exists: async (path: string) => path === revisionFolder("wiki", digest),
      remove: async () => {},
      run: async (program: string) => ({
        exitCode: program === "systemd-run" ? composeExitCode : 0,
        stdout: program === "stat" ? "0 644" : JSON.stringify(config),
        stderr: "",
      }),
    } as unknown as RootAccess;
  }

  it("of release 0.2.0 can be listed and stopped although Compose refuses its files", async () => {
    const access = machineWith(first, 1);
    expect(await readInstallation(access, "wiki")).toEqual({ ...first, permanentServices: [] });
    expect(await readHooks(access, "wiki")).toEqual([]);
  });

  it("of release 0.2.0 gets its mounts and hooks from Compose", async () => {
    const access = machineWith(first, 0);
    expect(await readInstalledLayout(access, "wiki")).toEqual(layout);
    expect(await readHooks(access, "wiki")).toEqual(hooks);
  });

  it("of release 0.3.0 or 0.4.0 opens without Compose", async () => {
    const access = machineWith(
      { ...first, digest: "b".repeat(64), layout, hooks, permanentServices: ["web"] },
      1,
    );
    expect(await readInstallation(access, "wiki")).toMatchObject({ permanentServices: ["web"] });
    expect(await readInstalledLayout(access, "wiki")).toEqual(layout);
    expect(await readHooks(access, "wiki")).toEqual(hooks);
  });
});
