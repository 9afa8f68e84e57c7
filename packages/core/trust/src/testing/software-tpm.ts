import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const TOOLS = ["tpm2_createprimary", "tpm2_create", "tpm2_load", "tpm2_unseal"];

/** Whether Debian's `swtpm` and `tpm2-tools` are installed. Always true in CI, where tests must not be skipped. */
export function hasSoftwareTpm(): boolean {
  if (process.env["CI"] === "true") return true;
  try {
    execFileSync("sh", ["-c", `command -v swtpm ${TOOLS.join(" ")}`], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

/**
 * Starts a private software TPM 2.0 (libtpms). Wrapper scripts emulate the kernel's resource manager, which unloads a
 * program's objects when it exits.
 *
 * @param directory an empty directory whose path is short enough for a socket
 * @returns the environment that points programs at it, and a function that stops it
 */
export async function startSoftwareTpm(directory: string) {
  const socket = join(directory, "tpm");
  const tools = join(directory, "tools");
  mkdirSync(tools, { recursive: true });
  for (const tool of TOOLS) {
    const path = execFileSync("sh", ["-c", `command -v ${tool}`], { encoding: "utf8" }).trim();
    const script = `#!/bin/sh\n${path} "$@"\ncode=$?\ntpm2_flushcontext --transient-object\nexit $code\n`;
    writeFileSync(join(tools, tool), script, { mode: 0o755 });
  }
  const child = spawn(
    "swtpm",
    [
      ...["socket", "--tpm2", "--tpmstate", `dir=${directory}`, "--flags", "not-need-init,startup-clear"],
      ...["--server", `type=unixio,path=${socket}`, "--ctrl", `type=unixio,path=${socket}.ctrl`],
    ],
    { stdio: "ignore" },
  );
  const ended = new Promise((resolve) => child.once("exit", resolve));
  const env = { PATH: `${tools}:${process.env["PATH"]}`, TPM2TOOLS_TCTI: `swtpm:path=${socket}` };
  execFileSync(
    "sh",
    ["-c", "for try in $(seq 100); do tpm2_getcap properties-fixed && exit; sleep 0.1; done; exit 1"],
    { env, stdio: "ignore" },
  );
  return {
    env,
    async stop() {
      child.kill();
      await ended;
    },
  };
}
