import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RootAccess } from "@pi-controller/hosts";
import { localFiles } from "@pi-controller/hosts";
import { configuredToken, writeRecord } from "@pi-controller/hosts/k3s";
import { afterEach, describe, expect, it } from "vitest";
import type { K3sConfiguration } from "../contract/k3s-schemas.ts";
import { configureK3s } from "./set-up-k3s.ts";

const DATABASE = "var/lib/rancher/k3s/server/db";
const roots: string[] = [];
afterEach(() => {
  for (const root of roots.splice(0)) rmSync(root, { recursive: true, force: true });
});

/** A machine with K3s that has these database files, and whose programs all succeed. */
async function machineWith(...files: string[]) {
  const root = mkdtempSync(join(tmpdir(), "configure-k3s-"));
  roots.push(root);
  for (const file of files) {
    mkdirSync(join(root, DATABASE, file, ".."), { recursive: true });
    writeFileSync(join(root, DATABASE, file), "");
  }
  const disk = localFiles({ root });
  const access: RootAccess = {
    simulated: true,
    run: async () => ({ exitCode: 0, stdout: "", stderr: "" }),
    read: (path) => disk.read(path),
    exists: (path) => disk.exists(path),
    readPart: (...args) => disk.readPart(...args),
    write: (path, text, mode) => disk.write(path, text, mode),
    remove: (path) => disk.remove(path),
    copyIn: (source, target, mode) => disk.copyIn(source, target, mode),
  };
  const record = {
    version: "v1.37.2+k3s1",
    sha256: "",
    imagesFileName: null,
    imagesSha256: null,
    complete: true,
  };
  await writeRecord(access, record);
  return { access, has: (file: string) => existsSync(join(root, DATABASE, file)) };
}

const server: K3sConfiguration = {
  role: "server",
  nodeName: "pi-a",
  nodeIp: "192.168.1.20",
  nodeLabels: {},
  joinUrl: null,
  token: null,
  clusterInit: true,
  tlsNames: [],
  clusterCidr: "10.42.0.0/16",
  serviceCidr: "10.43.0.0/16",
  flannelBackend: "vxlan",
  disable: [],
};

describe("configuring a server for etcd", () => {
  it("discards the partial etcd data of an interrupted migration", async () => {
    const { access, has } = await machineWith("state.db", "etcd/member/wal");
    await configureK3s(access, server);
    expect([has("state.db"), has("etcd")]).toEqual([true, false]);
  });

  it("keeps the etcd data after a completed migration", async () => {
    const { access, has } = await machineWith("state.db.migrated", "etcd/member/wal");
    await configureK3s(access, server);
    expect(has("etcd/member/wal")).toBe(true);
  });
});

describe("configuring a server during a token rotation", () => {
  it("keeps the token that is already configured", async () => {
    const { access } = await machineWith();
    await configureK3s(access, { ...server, token: "new", keepToken: true });
    await configureK3s(access, { ...server, token: "outdated", keepToken: true });
    expect(await configuredToken(access)).toBe("new");
  });
});
