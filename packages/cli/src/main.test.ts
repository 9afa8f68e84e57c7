import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, fchmodSync, fstatSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";

const program = fileURLToPath(new URL("main.ts", import.meta.url));
const NODE_ID = `12D3KooW${"a".repeat(44)}`;

/** Runs on a pseudo-terminal that reports no width, created by script(1) from Debian's bsdutils. */
function onConsole(args: readonly string[], env: NodeJS.ProcessEnv = {}): ChildProcessWithoutNullStreams {
  const command = [process.execPath, program, ...args].join(" ");
  return spawn("script", ["-qec", command, "/dev/null"], { env: { ...process.env, ...env } });
}

describe("pictl", () => {
  it("exits silently when its output pipe is closed", async () => {
    const child = spawn(process.execPath, [program, "--help"], { stdio: ["ignore", "pipe", "pipe"] });
    child.stdout.destroy();
    const [errors, [code]] = await Promise.all([text(child.stderr), once(child, "exit")]);
    expect({ errors, code }).toEqual({ errors: "", code: 0 });
  });

  it("runs when the compile cache directory cannot be created", async () => {
    const env = { ...process.env, XDG_CACHE_HOME: "/proc/nothing" };
    const child = spawn(process.execPath, [program, "--help"], { stdio: ["ignore", "pipe", "inherit"], env });
    expect(await text(child.stdout)).toContain("Usage: pictl");
  });

  it("shows tables on a serial console", async () => {
    const directory = mkdtempSync(join(tmpdir(), "pictl-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const file = join(directory, "config.json");
    const login = { rootCertificate: null, userName: "mona", token: "pic_1", tokenExpiresAt: "2100-01-01" };
    const contexts = { home: { ...login, urls: ["https://pi-a.local:8080"] } };
    writeFileSync(file, JSON.stringify({ current: "home", contexts }));
    const child = onConsole(["contexts"], { PICTL_CONFIG: file });
    expect(await text(child.stdout)).toContain("home *  mona");
  });

  it.each([
    ["clusters kubeconfig home", "", "600"],
    ["backups create-kit", "", "600"],
    ["apps download wiki 4f2a9c1e project/.env", "", "600"],
    ["clusters kubeconfig home", "an earlier line of a log", "644"],
    ["clusters list", "", "644"],
  ])("%s into a file that has %j leaves it with mode %s", async (typed, content, mode) => {
    const directory = mkdtempSync(join(tmpdir(), "pictl-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const output = openSync(join(directory, "output"), "a");
    onTestFinished(() => closeSync(output));
    writeFileSync(output, content);
    fchmodSync(output, 0o644);
    // The unknown context ends the command before it connects to anything.
    const args = [program, ...typed.split(" "), "--context", "unknown"];
    const env = { PICTL_CONFIG: join(directory, "config.json") };
    await once(spawn(process.execPath, args, { stdio: ["ignore", output, "ignore"], env }), "exit");
    expect((fstatSync(output).mode & 0o777).toString(8)).toBe(mode);
  });

  it("exits with 130 on Ctrl-C at a prompt", async () => {
    const child = onConsole(["nodes", "remove", NODE_ID]);
    child.stdout.on("data", (shown: Buffer) => {
      if (shown.includes("Continue?")) child.stdin.write("\u0003");
    });
    expect(await once(child, "exit")).toEqual([130, null]);
  });
});
