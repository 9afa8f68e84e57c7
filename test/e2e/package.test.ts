// Features: pins, backups, logs, nodes, jobs
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TargetView } from "@pi-controller/backups/contract";
import type { GpioView } from "@pi-controller/pins/contract";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { runtimeFlags } from "../../scripts/build.ts";
import { becomesMember, claimMesh, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { repositoryRoot, run } from "../../scripts/processes.ts";
import { capabilities, emulator, skipWithout } from "../capabilities.ts";
import { EXCHANGE } from "../kernel/guest/request.ts";
import { json } from "../support/acts.ts";
import { askFrom } from "../support/from-host.ts";
import { statusByHttps } from "../support/https-status.ts";
import { runInKernel } from "../support/kernel.ts";
import {
  askOver,
  commandOver,
  install,
  PORT,
  shownCode,
  statusOf,
} from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { logIn } from "../support/machines/machine-mesh.ts";
import { debianSystem, OLDEST_RELEASE } from "../support/machines/system.ts";
import { Cleanup, PeerProcess, withCleanup } from "../support/peer-process.ts";
import { makeKit, resetCodeIn } from "../support/reset-code.ts";
import { waitFor } from "../support/wait.ts";

const PREPARED_WITHIN_MS = 900_000;
const HELPER_SOCKET = "pi-controller-helper.socket";
const PROGRAM = "usr/lib/pi-controller";
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

async function succeed(...command: readonly string[]): Promise<void> {
  expect(await run(command, { stdio: ["ignore", "ignore", "inherit"] })).toBe(0);
}

async function pageOf(machine: Machine, from: Pick<Machine, "host">): Promise<string> {
  return (await askFrom(from.host, `https://${machine.host.address}:${PORT}/`)).text;
}

describe.skipIf(skipWithout(capabilities.otherProcessor))("the package for the other architecture", () => {
  it(
    "contains a working peer and all native modules",
    async () => {
      const other = ownArchitecture() === "arm64" ? "amd64" : "arm64";
      const directory = cleanup.temporaryDirectory();
      const [file = ""] = await makePackages([other]);
      await succeed("dpkg-deb", "--extract", file, directory);
      const program = join(directory, PROGRAM);
      const emulated = [...emulator, join(program, "node")];
      // Loaded from a neighbouring file, so that they are resolved as the peer resolves them.
      const [level] = globSync("chunks/prebuilds/*/*.node", { cwd: program });
      const parts = JSON.stringify([
        "i2c-bus",
        "spi-device",
        "koffi",
        "pigpio/build/Release/pigpio.node",
        `./${level}`,
      ]);
      const loader = join(program, "load.cjs");
      writeFileSync(loader, `for (const name of ${parts}) require(name);`);
      await succeed(...emulated, loader);
      const peer = cleanup.peer(
        await PeerProcess.start({
          name: "pi-a",
          dataDirectory: join(directory, "data"),
          program: [...emulated, ...runtimeFlags, join(program, "peer.mjs")],
          flags: ["--no-mdns"],
        }),
      );
      expect(await statusByHttps(peer.url)).toBe(200);
    },
    PREPARED_WITHIN_MS,
  );
});

describe.skipIf(skipWithout(capabilities.kernel))("the package, under a kernel with GPIO", () => {
  it(
    "generates software PWM",
    async () => {
      const directory = cleanup.temporaryDirectory();
      const [file = ""] = await makePackages([ownArchitecture()]);
      await succeed("dpkg-deb", "--extract", file, directory);
      // Made here: hashing passwords takes the guest half a minute.
      const peer = cleanup.peer(
        await PeerProcess.start({
          name: "pi-a",
          dataDirectory: join(directory, "data"),
          program: [join(directory, PROGRAM, "pi-controller")],
          flags: ["--no-mdns"],
          // npm sets NODE to its own Node, but the package includes one.
          env: { NODE: "" },
        }),
      );
      const access = await peer.claim("garden");
      expect(await peer.kill("SIGTERM")).toBe(0);
      const { exitCode, output } = await runInKernel({
        script: join(repositoryRoot, "test/kernel/installed-peer.ts"),
        args: [join(EXCHANGE, PROGRAM, "pi-controller"), join(EXCHANGE, "data"), JSON.stringify(access)],
        exchangeDirectory: directory,
        withinMs: 300_000,
      });
      expect(exitCode, output).toBe(0);
    },
    PREPARED_WITHIN_MS,
  );
});

describe.skipIf(skipWithout(capabilities.machines))("the package on Debian 12", () => {
  it("installs, serves its page and is set up", { timeout: PREPARED_WITHIN_MS }, () =>
    withCleanup(async (ownCleanup) => {
      const [file = ""] = await makePackages([ownArchitecture()]);
      const lan = await MachineLan.start(ownCleanup, { system: await debianSystem([], OLDEST_RELEASE) });
      const [pi, laptop] = [await lan.boot("pi-a"), { host: lan.addHost("laptop") }];
      expect(await pi.run(["cat", "/etc/debian_version"])).toMatch(/^12\./);
      await install(pi, file);
      expect(await pi.run(["dpkg-query", "--status", "pi-controller"])).toMatch(/^Depends: .*nftables/m);
      expect(await pageOf(pi, laptop)).toContain("<title>");
      await claimMesh(askOver(laptop, pi), { code: await shownCode(pi), meshName: "garden" });
      await expect
        .poll(() => statusOf(pi), { interval: 1_000 })
        .toContain("pi-a is a node of the mesh garden");
    }),
  );
});

// first-mesh.test.ts covers the installation itself, a second node and upgrades.
describe.skipIf(skipWithout(capabilities.machines))("the installed package", () => {
  let file: string;
  let one: Machine;
  let laptop: Pick<Machine, "host">;
  let access: MeshAccess;
  beforeAll(async () => {
    [file = ""] = await makePackages([ownArchitecture()]);
    const lan = await MachineLan.start(cleanup);
    one = await lan.boot("pi-a");
    laptop = { host: lan.addHost("laptop") };
    one.host.cut();
    await install(one, file);
    one.host.plug();
  });

  const mainPid = (machine: Machine) =>
    machine.run(["systemctl", "show", "pi-controller", "--property=MainPID", "--value"]);
  /** The text above the login prompt, which agetty shows only on a terminal. */
  const issueOf = (machine: Machine) =>
    machine.run(["script", "--quiet", "--command", "agetty --show-issue", "/dev/null"]);
  const meshOf = async (machine: Machine) =>
    (await askOver(laptop, machine)("/api/v2/session")).body as { state: string; meshName: string };

  it("shows setup instructions only to root, its group, the console and users who log in", async () => {
    const code = await shownCode(one);
    const url = `https://${one.host.address}:${PORT}`;
    await expect.poll(() => statusOf(one), { interval: 1_000 }).toContain(url);
    const asUser = (group: string) =>
      one.run(["setpriv", "--reuid=1234", `--regid=${group}`, "--clear-groups", "pi-controller", "status"]);
    expect(await asUser("pi-controller")).toContain(code);
    const others = await asUser("nogroup");
    expect(others).not.toContain(code);
    expect(others).toContain("sudo pi-controller status");
    // It was installed without a network, so the address appears a little later.
    await expect.poll(() => issueOf(one), { interval: 500 }).toContain(url);
    expect(await issueOf(one)).toContain(code);
    expect(readFileSync(one.path("/run/pi-controller/notice"), "utf8")).toContain(code);
  });

  it("removes the set-up code from the console once it is set up", async () => {
    access = await claimMesh(askOver(laptop, one), { code: await shownCode(one), meshName: "garden" });
    await expect.poll(() => issueOf(one), { interval: 500 }).not.toContain("Set-up code");
  });

  it.each(["sdk.tgz", "pictl.tgz"])("hands out %s", async (fileName) => {
    const answer = await askFrom(
      laptop.host,
      `https://${one.host.address}:${PORT}/api/v2/clients/${fileName}`,
      {
        headers: { authorization: `Bearer ${access.apiToken}` },
      },
    );
    expect(answer).toMatchObject({ status: 200, headers: { "content-type": "application/gzip" } });
  });

  it("lets only members of its Unix group use pictl without logging in", async () => {
    await one.run(["useradd", "--create-home", "--groups", "pi-controller-admin", "mona"]);
    await one.run(["useradd", "--create-home", "nemo"]);
    const nodesFor = (user: string) =>
      one.attempt(["runuser", "--login", user, "--command", "pictl get nodes --output name"]);
    expect(await nodesFor("mona")).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^pi-a\n?$/),
    });
    expect(await nodesFor("nemo")).toMatchObject({ code: 4, stderr: expect.stringContaining("pictl login") });
  });

  it("reads the journal through a group that only its service has, and redacts set-up codes", async () => {
    const command = commandOver(askOver(laptop, one), access);
    const { items } = await command<NodePage>("GET", "nodes?name=pi-a");
    const page = await command("GET", `nodes/${items[0]?.id}/journal?unit=pi-controller&search=setupCode`);
    expect(page).toHaveProperty("items.0.message", expect.stringContaining('"setupCode":"(secret)"'));
    expect(await one.run(["id", "pi-controller"])).not.toContain("systemd-journal");
  });

  it("runs in its own slice, with priority over other services", async () => {
    const show = (unit: string, property: string) =>
      one.run(["systemctl", "show", `--property=${property}`, unit]);
    expect(await show("pi-controller", "ControlGroup")).toContain(
      "/pi_controller.slice/pi-controller.service",
    );
    expect(await show("pi_controller.slice", "CPUWeight")).toContain("CPUWeight=1000");
  });

  it("collects metrics, drives pins and opens devices despite its unit's restrictions", async () => {
    const command = commandOver(askOver(laptop, one), access);
    const { items } = await command<NodePage>("GET", "nodes?name=pi-a");
    const id = items[0]?.id;
    const metrics = await waitFor("metrics", async () =>
      JSON.stringify(await command("GET", `nodes/${id}/metrics`)),
    );
    for (const name of ["cpu", "memory", "disk"]) expect(metrics.toLowerCase()).toContain(name);
    // The fake devices have no driver, so an open that the unit allows fails with ENXIO rather than EPERM.
    await one.run(["mknod", "--mode=660", "/dev/i2c-1", "c", "89", "1"]);
    await one.run(["chgrp", "i2c", "/dev/i2c-1"]);
    const probe = "[Service]\nExecStartPre=-/bin/sh -c 'exec 3<>/dev/i2c-1'\n";
    await one.run(["mkdir", "-p", "/run/systemd/system/pi-controller.service.d"]);
    writeFileSync(one.path("/run/systemd/system/pi-controller.service.d/probe.conf"), probe);
    await one.run(["systemctl", "daemon-reload"]);
    // The machine has no header.
    writeFileSync(one.path("/etc/pi-controller/config.yaml"), "gpio-driver: simulated\n");
    await one.run(["systemctl", "restart", "pi-controller"]);
    const log = await one.run(["journalctl", "--unit=pi-controller", "--output=cat"]);
    expect(log).toMatch(/\/dev\/i2c-1: No such device/);

    await becomesMember(askOver(laptop, one));
    const mode = { kind: "output", initial: "low" };
    const held = await command<GpioView>("POST", "pins", { node: id, resource: "GPIO17", mode });
    expect(held.observed.value).toMatchObject({ level: "low" });
    await command("PUT", `pins/${held.id}`, { token: held.token, value: { level: "high" } });
    expect((await command<GpioView>("GET", `pins/${held.id}`)).observed.value).toMatchObject({
      level: "high",
    });
    await command("DELETE", `pins/${held.id}?token=${held.token}`);
  });

  it("writes backups to drives below /mnt and /media, and says why it cannot write elsewhere", async () => {
    const command = commandOver(askOver(laptop, one), access);
    const { items } = await command<NodePage>("GET", "nodes?name=pi-a");
    const targets = `nodes/${items[0]?.id}/backup-targets`;
    const add = (place: string) =>
      command<{ target: TargetView }>("POST", targets, { kind: "folder", place });
    const passesTest = async (place: string) =>
      command("DELETE", `${targets}/${(await add(place)).target.id}`);
    const plugIn = (at: string) => one.run(["mount", "--mkdir", "-t", "tmpfs", "stick", at]);

    // One drive is there when the service starts, and the other one comes later.
    await plugIn("/media/usb");
    await one.run(["systemctl", "restart", "pi-controller"]);
    await becomesMember(askOver(laptop, one));
    await passesTest("/media/usb/backups");
    await expect(add("/mnt/backups")).rejects.toThrow("The drive is not mounted");
    await plugIn("/mnt");
    await passesTest("/mnt/backups");
    await one.run(["test", "-d", "/mnt/backups", "-a", "-d", "/media/usb/backups"]);
    await one.run(["umount", "/mnt", "/media/usb"]);
    await expect(add("/media/usb")).rejects.toThrow("The drive is not mounted");

    await one.run(["install", "--directory", "--owner=pi-controller", "/srv/backups", "/home/backups"]);
    for (const place of ["/srv/backups", "/home/backups"])
      await expect(add(place)).rejects.toThrow("sandbox");
    await expect(add("/var/tmp/backups")).rejects.toThrow("systemd empties");
  });

  it("names the root helper as the reason why a job cannot start", async () => {
    const pictl = await logIn(one, access);
    await pictl("run", "--", "true");
    await one.run(["systemctl", "stop", HELPER_SOCKET]);
    onTestFinished(async () => {
      await one.run(["systemctl", "start", HELPER_SOCKET]);
    });
    await expect(pictl("run", "--", "true")).rejects.toThrow("could not start: This needs the root helper");
  });

  it("gets its root helper back after systemd has given up on it", async () => {
    const socketIs = async (state: string) =>
      (await one.attempt(["systemctl", "is-active", HELPER_SOCKET])).stdout.trim() === state;
    await waitFor("the helper has started too often", async () => {
      await one.attempt([
        "sh",
        "-c",
        "for _ in $(seq 6); do systemctl restart pi-controller-helper || break; done",
      ]);
      return socketIs("failed");
    });
    await waitFor("its socket is open again", () => socketIs("active"));
    const pictl = await logIn(one, access);
    expect(await pictl("run", "--", "echo", "back")).toBe("pi-a | back");
  });

  it("restarts as the same member after a kill and after a reboot", async () => {
    const before = await mainPid(one);
    await one.run(["systemctl", "kill", "--signal=KILL", "pi-controller"]);
    await waitFor("it is started again", async () => !["0", before].includes(await mainPid(one)));
    await one.reboot();
    await becomesMember(askOver(laptop, one));
    expect(await meshOf(one)).toMatchObject({ state: "member", meshName: "garden" });
  });

  it("explains what is wrong when the service is not running", async () => {
    writeFileSync(one.path("/etc/pi-controller/config.yaml"), "port: eighty\n");
    await one.attempt(["systemctl", "restart", "pi-controller"]);
    const { code, stdout, stderr } = await one.attempt(["pi-controller", "status"]);
    expect(`${stdout}${stderr}`).toContain("port");
    expect(code).not.toBe(0);
    writeFileSync(one.path("/etc/pi-controller/config.yaml"), "");
    await one.run(["systemctl", "restart", "pi-controller"]);
  });

  it("keeps its mesh when it is removed and installed again", async () => {
    await one.run(["apt-get", "remove", "--yes", "pi-controller"]);
    await expect(pageOf(one, laptop)).rejects.toThrow("ECONNREFUSED");
    expect(existsSync(one.path("/var/lib/pi-controller/identity.key"))).toBe(true);
    await install(one, file);
    await becomesMember(askOver(laptop, one));
  });

  it("resets a password with a code from root, or from the boot partition", async () => {
    const ask = askOver(laptop, one);
    await becomesMember(ask);
    const request = {
      kitKey: await makeKit(commandOver(ask, access), access.password),
      newPassword: access.password,
    };
    const reset = (resetCode: string) => ask("/api/v2/recovery", json("POST", { ...request, resetCode }));
    expect(await reset(resetCodeIn(await one.run(["pi-controller", "recover"])))).toMatchObject({
      status: 200,
    });

    await one.run(["systemctl", "stop", "pi-controller"]);
    await one.run([
      "sh",
      "-c",
      "mkdir -p /boot/firmware && echo green teapot 4711 >/boot/firmware/reset-code.txt",
    ]);
    await one.run(["systemctl", "start", "pi-controller"]);
    await becomesMember(ask);
    expect(await reset("green teapot 4711")).toMatchObject({ status: 200 });
    expect(await one.run(["ls", "/boot/firmware"])).not.toContain("reset-code");
  });

  it("leaves its mesh on root's command", async () => {
    await one.run(["systemctl", "stop", "pi-controller"]);
    await one.run(["pi-controller", "--leave"]);
    await one.run(["systemctl", "start", "pi-controller"]);
    expect(await shownCode(one)).toMatch(/^[0-9A-Z-]{23}$/);
  });

  it("leaves nothing behind when it is purged", async () => {
    await one.run(["apt-get", "purge", "--yes", "pi-controller"]);
    const left = [
      "/var/lib/pi-controller",
      "/etc/pi-controller",
      "/usr/lib/pi-controller",
      "/var/cache/pi-controller",
    ];
    expect(left.filter((path) => existsSync(one.path(path)))).toEqual([]);
  });
});
