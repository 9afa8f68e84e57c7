import type { RootAccess } from "@pi-controller/hosts";
import { describe, expect, it } from "vitest";
import { installPeer } from "./install-peer.ts";

const done = { exitCode: 0, stdout: "", stderr: "" };

/** A fake Debian machine that records files and commands, and runs nothing. */
function machine(answers: Readonly<Record<string, Partial<typeof done>>> = {}) {
  const files = new Map<string, string>();
  const commands: string[] = [];
  let installed = false;
  const access: RootAccess = {
    simulated: true,
    async run(program, args) {
      const command = [program, ...args].join(" ");
      commands.push(command);
      if (program === "apt-get") installed = true;
      if (command.startsWith("dpkg --purge")) installed = false;
      const usual: Readonly<Record<string, string>> = {
        dpkg: "arm64\n",
        "dpkg-query": installed ? "installed" : "",
        df: "Avail\n9000000000\n",
      };
      return { ...done, stdout: usual[program] ?? "", ...answers[program] };
    },
    read: async (path) => files.get(path),
    exists: async (path) => files.has(path),
    readPart: async (path) => Buffer.from(files.get(path) ?? ""),
    write: async (path, text) => void files.set(path, text),
    remove: async (path) => void files.delete(path),
    copyIn: async ({ path }, target) => void files.set(target, path),
  };
  return { access, files, commands, isInstalled: () => installed };
}

const installation = (steps: string[] = []) => ({
  packageFor: async (architecture: string) => ({ path: `peer-${architecture}.deb`, sha256: "0".repeat(64) }),
  joinToken: "a secret",
  onStep: (step: string) => void steps.push(step),
});

describe("installing the peer on another machine", () => {
  it("runs each stage in order and leaves the join token for the new peer", async () => {
    const { access, files, isInstalled } = machine();
    const steps: string[] = [];
    await installPeer(access, installation(steps));
    expect(steps).toEqual(["check", "copy", "install", "start"]);
    expect(isInstalled()).toBe(true);
    expect([...files]).toEqual([["/boot/join-token", "a secret"]]);
  });

  it.each(["apt-get", "systemctl"])("uninstalls everything when %s fails", async (program) => {
    const { access, files, isInstalled } = machine({ [program]: { exitCode: 100, stderr: "E: no\n" } });
    await expect(installPeer(access, installation())).rejects.toThrow("E: no");
    expect(isInstalled()).toBe(false);
    expect([...files]).toEqual([]);
  });

  it.each([
    ["a 32-bit system", { dpkg: { stdout: "armhf\n" } }, "64-bit"],
    ["a peer already installed", { "dpkg-query": { stdout: "installed" } }, "already installed"],
    [
      "another program on its port",
      { ss: { stdout: 'tcp LISTEN 0 9 *:8080 *:* users:(("nginx",pid=1,fd=3))' } },
      "nginx",
    ],
    ["a full disk", { df: { stdout: "Avail\n1000\n" } }, "free"],
  ])("changes nothing on a machine with %s", async (_name, answers, words) => {
    const { access, files, commands } = machine(answers);
    await expect(installPeer(access, installation())).rejects.toThrow(words);
    expect([...files]).toEqual([]);
    expect(commands.join("\n")).not.toMatch(/apt-get|purge|systemctl/);
  });
});
