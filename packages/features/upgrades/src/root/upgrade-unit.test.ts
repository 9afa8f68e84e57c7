import { spawnSync } from "node:child_process";
import { lstatSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startSimulatedMachine, writePeerPackage } from "@pi-controller/hosts/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { upgradeActions } from "./index.ts";
import { upgradePeer } from "./upgrade-peer.ts";
import { UPGRADE_SCRIPT } from "./upgrade-unit.ts";

describe("the upgrade script", () => {
  let folder: string;
  const put = (name: string, text: string, mode = 0o644) => writeFileSync(join(folder, name), text, { mode });
  const read = (name: string) => readFileSync(join(folder, name), "utf8").trim();
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "upgrade-unit-"));
    mkdirSync(join(folder, "bin"));
    // Version 2 cannot be installed.
    put("bin/dpkg", `#!/bin/sh\necho "$3" >>"${folder}/calls"\ncase $3 in */2.deb) exit 1 ;; esac\n`, 0o755);
    put("bin/systemctl", `#!/bin/sh\necho "systemctl $1" >>"${folder}/calls"\n`, 0o755);
    put("upgrade.sh", UPGRADE_SCRIPT);
    put("calls", "");
    put("from", "1\n");
    put("to", "2\n");
    put("limit", "5\n");
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));
  const run = () => {
    const env = { PATH: `${join(folder, "bin")}:${process.env["PATH"]}` };
    return spawnSync("/bin/sh", [join(folder, "upgrade.sh")], { env, timeout: 30_000 }).status;
  };

  it("keeps retrying a rollback until it succeeds, even if the disk is full", () => {
    put("state", "installing\n");
    // A directory at this path makes writes to it fail.
    mkdirSync(join(folder, "state.new"));
    expect(run()).toBe(1);
    expect(read("calls")).not.toContain("disable");
    rmdirSync(join(folder, "state.new"));
    expect(run()).toBe(0);
    expect(read("state")).toBe("returned");
    expect(read("calls").split("\n").slice(-2)).toEqual([join(folder, "1.deb"), "systemctl disable"]);
  });

  it("does not install an upgrade that was already cancelled", () => {
    put("state", "installing\n");
    put("undo", "The upgrade was rolled back\n");
    expect(run()).toBe(0);
    expect(read("calls")).not.toContain("2.deb");
    expect(read("reason")).toBe("The upgrade was rolled back");
  });

  it("only disables its unit if no upgrade was started", () => {
    expect(run()).toBe(0);
    expect(read("calls")).toBe("systemctl disable");
  });
});

it("enables the unit before recording the upgrade, so that it resumes after a power cut", async () => {
  const machine = await startSimulatedMachine([upgradeActions]);
  const { access, directory, root } = machine;
  const peerPackage = writePeerPackage(directory, { version: "0.2.0", processor: process.arch });
  const unit = join(root, "etc/systemd/system/multi-user.target.wants/pi-controller-upgrade.service");
  const enabled: boolean[] = [];
  const watched = new Proxy(access, {
    get(target, name) {
      if (name !== "write") {
        const value: unknown = Reflect.get(target, name);
        return typeof value === "function" ? value.bind(target) : value;
      }
      return (...[path, text, mode]: Parameters<typeof access.write>) => {
        if (path.endsWith("/state")) enabled.push(lstatSync(unit, { throwIfNoEntry: false }) !== undefined);
        return target.write(path, text, mode);
      };
    },
  });
  const upgrade = {
    version: "0.2.0",
    package: peerPackage,
    before: null,
    withinMs: 60_000,
    needsMesh: false,
  };
  await upgradePeer(watched, { id: "1", ...upgrade });
  expect(enabled).toEqual([true]);
  await machine.stop();
});
