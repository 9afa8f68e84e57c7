import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { k3sActions } from "@pi-controller/clusters/root";
import { writeK3sFiles } from "@pi-controller/clusters/testing";
import { hostActions } from "@pi-controller/hosts";
import { helperClient } from "@pi-controller/hosts/helper";
import { HelperServer } from "@pi-controller/hosts/helper-server";
import { startSimulatedHelper } from "@pi-controller/hosts/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { allowList } from "./allow-list.ts";

async function startHelper(options: Parameters<typeof startSimulatedHelper>[1]) {
  const helper = await startSimulatedHelper(allowList, options);
  return {
    ...helper,
    host: helper.rootClient(k3sActions),
    files: writeK3sFiles(helper.directory, "v1.37.1+k3s1"),
    newerFiles: writeK3sFiles(helper.directory, "v1.37.2+k3s1"),
  };
}

describe("the root helper", () => {
  let helper: Awaited<ReturnType<typeof startHelper>>;
  let before: readonly string[];
  const TIMES = { requestWithinMs: 300, uploadWithinMs: 300, maxConnections: 4 };
  const PLACES = ["/usr", "/etc/rancher", "/etc/systemd", "/var"];

  beforeEach(async () => {
    helper = await startHelper(TIMES);
    before = await helper.existing(PLACES);
  });
  afterEach(() => helper.stop());

  const open = (): Socket => connect(helper.socket).on("error", () => undefined);
  /** Sends bytes, and reads until the helper closes the connection. */
  const say = (bytes: string | Buffer): Promise<string> => {
    const socket = open();
    socket.write(bytes);
    return text(socket);
  };
  const ask = async (request: unknown) => JSON.parse(await say(`${JSON.stringify(request)}\n`));

  it.each([
    ["invalid JSON", "GET / HTTP/1.1\n"],
    ["JSON that is not an object", "[]\n"],
    ["an unknown action", '{"act":"shell","arguments":["id"]}\n'],
    ["an action that needs no root", '{"act":"installedPeer","arguments":[]}\n'],
    ["an inherited name", '{"act":"constructor","arguments":[]}\n'],
    ["__proto__", '{"act":"k3s","arguments":[],"__proto__":{"act":"reboot"}}\n'],
    ["too many arguments", '{"act":"k3s","arguments":[1,2]}\n'],
    ["binary data", Buffer.from([0, 255, 254, 10])],
    ["an unterminated line", "x".repeat(200_000)],
  ])("rejects %s, and changes nothing", async (_name, bytes) => {
    expect(JSON.parse(await say(bytes)).error.code).toBe("INVALID_ARGUMENT");
    expect(await helper.existing(PLACES)).toEqual(before);
  });

  it.each([
    ["installK3s", { version: "--help", program: { path: "program", sha256: "0".repeat(64) }, images: null }],
    [
      "installK3s",
      { version: "v1.37.2+k3s1", program: { path: "/etc/shadow", sha256: "0".repeat(64) }, images: null },
    ],
    ["saveK3sSnapshot", "--etcd-s3"],
    ["saveK3sSnapshot", "../../etc"],
    ["createAgentToken", "1h --print-join-command"],
    ["setClock", 4e12],
    ["readHotspotLeases", "wlan0/../other"],
    ["facts", ["6443 or sport = :22"]],
  ])("rejects an argument that looks like a flag or a path in %s", async (act, argument) => {
    const { error } = await ask({ act, arguments: [argument] });
    expect(error.code).toMatch(/INVALID_ARGUMENT|FAILED_PRECONDITION/);
    expect(await helper.existing(["/usr/local/bin/k3s"])).toEqual([]);
  });

  it("times out a slow caller, and serves others meanwhile", async () => {
    const slow = open();
    slow.write('{"act":');
    expect((await helper.host.k3s()).state).toBe("removed");
    expect(await text(slow)).toBe("");
    // A client that announces a file and never sends it blocks other clients' changes only for a limited time.
    const sending = open();
    const files = { ...helper.files, program: { ...helper.files.program, path: "program" }, images: null };
    sending.write(`${JSON.stringify({ act: "installK3s", arguments: [files] })}\n{"bytes":1000}\n`);
    await helper.host.removeK3s();
    expect(await helper.existing(["/usr/local/bin/k3s"])).toEqual([]);
  });

  it("rejects callers beyond its connection limit", async () => {
    const waiting = Array.from({ length: TIMES.maxConnections }, open);
    await expect(helper.host.k3s()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    for (const socket of waiting) socket.destroy();
    await expect.poll(() => helper.host.k3s().catch(() => undefined)).toMatchObject({ state: "removed" });
  });

  it("rejects a file that exceeds the size limit for K3s files", async () => {
    const socket = open();
    const files = { ...helper.files, program: { ...helper.files.program, path: "program" }, images: null };
    socket.write(`${JSON.stringify({ act: "installK3s", arguments: [files] })}\n{"bytes":1e12}\n`);
    expect(await text(socket)).toContain("INVALID_ARGUMENT");
  });

  it("does not follow a symlink at a path that it writes", async () => {
    const precious = join(helper.directory, "precious");
    writeFileSync(precious, "as it was");
    await helper.put("/usr/local/bin/other", "");
    symlinkSync(precious, join(helper.root, "/usr/local/bin/k3s.unfinished"));
    await helper.host.installK3s(helper.files);
    await helper.host.removeK3s();
    expect(readFileSync(precious, "utf8")).toBe("as it was");
  });

  it("makes one change at a time", async () => {
    const { host, files, newerFiles } = helper;
    await Promise.all([
      host.installK3s(files),
      host.installK3s(newerFiles),
      host.removeK3s(),
      host.installK3s(files),
    ]);
    const { version, sha256 } = await host.k3s();
    expect([files, newerFiles].map((one) => [one.version, one.program.sha256])).toContainEqual([
      version,
      sha256,
    ]);
  });

  it("logs one journal line per action, without secrets", async () => {
    await helper.host.installK3s(helper.files);
    await helper.access.write("/etc/rancher/k3s/k3s.yaml", "secret", 0o600);
    for (let time = 0; time < 2; time++) {
      await helper.host.k3s();
      expect(await helper.host.kubeconfig()).toBe("secret");
    }
    await helper.host.saveK3sSnapshot("a\nb").catch(() => undefined);
    expect(helper.journal).toEqual([
      `installK3s ${helper.files.version}, SHA-256 ${helper.files.program.sha256}: done`,
      "k3s: done",
      "kubeconfig: done",
      expect.stringMatching(/^saveK3sSnapshot: refused or failed: .*Invalid snapshot name/),
    ]);
    expect(helper.journal.join("")).not.toContain("\n");
  });

  it("does not start with two actions of the same name", () => {
    const components = { access: () => helper.access, journal: () => undefined, onIdle: () => undefined };
    expect(() => new HelperServer({ ...components, allowList: [hostActions, hostActions] })).toThrow(
      "Duplicate root action",
    );
  });

  it("is named in the error when it is not available", async () => {
    const host = helperClient(hostActions, { socket: join(helper.directory, "nowhere.sock") });
    await expect(host.facts()).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringContaining("needs the root helper"),
    });
  });
});
