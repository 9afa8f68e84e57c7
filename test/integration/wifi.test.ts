import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type NetworkManager, startNetworkManager } from "../support/network-manager.ts";
import { Cleanup } from "../support/peer-process.ts";

const LIBRARY = fileURLToPath(new URL("../../packaging/files/usr/lib", import.meta.url));
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf([capabilities.namespaces, capabilities.networkManager].some(skipWithout))("Wi-Fi", () => {
  let manager: NetworkManager;

  beforeAll(async () => {
    manager = await startNetworkManager(cleanup, join(LIBRARY, "NetworkManager/conf.d"));
    const add = (name: string, ...settings: string[]) =>
      manager.nmcli("connection", "add", "con-name", name, ...settings);
    const addWifi = (name: string, priority: number, autoconnect = "yes") =>
      add(
        name,
        "type",
        "wifi",
        "ssid",
        name,
        "autoconnect",
        autoconnect,
        "connection.autoconnect-priority",
        `${priority}`,
      );
    await add("cable", "type", "ethernet", "connection.autoconnect-priority", "9");
    await addWifi("manual", 9, "no");
    await addWifi("attic", -5);
    await addWifi("home", 1);
    await addWifi("out-of-range", 10);
  });

  /**
   * Runs the reconnect script. The kernel has no Wi-Fi, so a wrapper around nmcli presents the loopback interface as an adapter
   * in the given state, and decides which activations succeed.
   *
   * @returns the profiles that the script tried
   */
  async function attempts(state: string, autoconnect = "yes"): Promise<readonly string[]> {
    await manager.nmcli("device", "set", "lo", "autoconnect", autoconnect);
    const directory = cleanup.temporaryDirectory();
    const wrapper = `#!/bin/sh
      PATH=${manager.env.PATH}
      case "$*" in
        *"device status") nmcli "$@" | sed 's/:loopback:.*/:wifi:${state}/'; echo eth0:ethernet:disconnected ;;
        *"connection up"*)
          name=$(nmcli --get-values connection.id connection show "$5" "$6")
          echo "$name on $8" >> tried
          [ "$name" != out-of-range ] ;;
        *) exec nmcli "$@" ;;
      esac`;
    writeFileSync(join(directory, "nmcli"), wrapper, { mode: 0o755 });
    writeFileSync(join(directory, "tried"), "");
    const env = { ...manager.env, PATH: `${directory}:${manager.env.PATH}` };
    await promisify(execFile)(join(LIBRARY, "pi-controller/reconnect-wifi.sh"), { cwd: directory, env });
    return readFileSync(join(directory, "tried"), "utf8").split("\n").slice(0, -1);
  }

  it("has power saving off by default, in settings that NetworkManager understands", async () => {
    await expect
      .poll(manager.log)
      .toMatch(/\[connection-pi-controller\].*\n.*match-device=type:wifi\n.*wifi\.powersave=2\n/);
    expect(manager.log()).not.toMatch(/unknown key/);
    await manager.nmcli("connection", "modify", "manual", "wifi.powersave", "2");
    expect(
      await manager.nmcli("--get-values", "802-11-wireless.powersave", "connection", "show", "manual"),
    ).toBe("disable\n");
  });

  it("tries the automatic profiles by priority until one connects", async () => {
    expect(await attempts("disconnected")).toEqual(["out-of-range on lo", "home on lo"]);
  });

  it.each(["connected", "connecting (configuring)", "unavailable", "unmanaged"])(
    "leaves an adapter alone that is %s",
    async (state) => expect(await attempts(state)).toEqual([]),
  );

  it("leaves an adapter alone that the user has disconnected", async () => {
    expect(await attempts("disconnected", "no")).toEqual([]);
  });
});
