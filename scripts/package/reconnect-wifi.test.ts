import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { repositoryRoot } from "../processes.ts";

const SCRIPT = join(repositoryRoot, "packaging/files/usr/lib/pi-controller/reconnect-wifi.sh");
const PROFILES = [
  "cable:802-3-ethernet:yes:no",
  "manual:802-11-wireless:no:no",
  "out-of-range:802-11-wireless:yes:no",
  "home:802-11-wireless:yes:no",
  "office:802-11-wireless:yes:no",
];

/** Runs the script with a stand-in for nmcli, as no Wi-Fi adapter is available. @returns the profiles that it tried */
function attempts(state: string, autoconnect: "yes" | "no"): readonly string[] {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-wifi-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const nmcli = `#!/bin/sh
    case "$*" in
      *"device status") printf '%s\\n' eth0:ethernet:disconnected 'wlan0:wifi:${state}' p2p-dev-wlan0:wifi-p2p:disconnected ;;
      *"device show wlan0") echo ${autoconnect} ;;
      *"connection show") printf '%s\\n' ${PROFILES.join(" ")} ;;
      *"connection up"*) echo "$6 on $8" >> tried; [ "$6" != out-of-range ] ;;
    esac`;
  writeFileSync(join(directory, "nmcli"), nmcli, { mode: 0o755 });
  writeFileSync(join(directory, "tried"), "");
  execFileSync(SCRIPT, { cwd: directory, env: { PATH: `${directory}:/usr/bin:/bin` } });
  return readFileSync(join(directory, "tried"), "utf8").split("\n").slice(0, -1);
}

it("tries the automatic Wi-Fi profiles until one connects", () => {
  expect(attempts("disconnected", "yes")).toEqual(["out-of-range on wlan0", "home on wlan0"]);
});

it.each(["connected", "connecting (configuring)", "unavailable", "unmanaged"])(
  "leaves an adapter alone that is %s",
  (state) => expect(attempts(state, "yes")).toEqual([]),
);

it("leaves an adapter alone that the user has disconnected", () => {
  expect(attempts("disconnected", "no")).toEqual([]);
});
