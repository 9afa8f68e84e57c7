import type { RootAccess } from "@pi-controller/hosts";
import { describe, expect, it } from "vitest";
import { resolveLimits } from "../runner/limits.ts";
import { type RunSpec, runSpecSchema } from "../runner/run-spec.ts";
import { placesOf } from "./places.ts";
import { startRun } from "./runs.ts";

const SPEC: RunSpec = {
  id: "terminal-1",
  program: { kind: "app-shell", app: "wiki", service: "web" },
  env: { TERM: "xterm" },
  limits: resolveLimits(),
  inputs: [],
  outputs: [],
  asRoot: false,
  terminal: { columns: 80, rows: 24 },
  hasPins: false,
};

/** Starts the run on a machine that does not allow root jobs. */
async function start({ containers = "wiki-web-2 bbb\nwiki-web-1 aaa\n", isAllowed = true, shells = ["sh"] }) {
  const files = new Map([["/etc/pi-controller/apps.yaml", `allow-apps: ${isAllowed}\n`]]);
  const commands: string[] = [];
  const access: Pick<RootAccess, "exists" | "read" | "remove" | "run" | "write"> = {
    exists: async (path) => files.has(path),
    read: async (path) => files.get(path),
    write: async (path, text) => void files.set(path, text),
    remove: async (path) => void files.delete(path),
    async run(program, args) {
      commands.push([program, ...args].join(" "));
      const exitCode = args[0] === "exec" && !shells.includes(args[2] ?? "") ? 127 : 0;
      return { exitCode, stdout: program === "stat" ? "0 644" : containers, stderr: "" };
    },
  };
  await startRun(access as RootAccess, SPEC);
  return { commands, fields: files.get(`${placesOf(SPEC.id).live}/spec`)?.split("\0") ?? [] };
}

describe("a shell in an app's container", () => {
  it.each([
    [["bash", "sh"], "bash"],
    [["sh"], "sh"],
  ])("with %j runs %s in the first replica", async (shells, expected) => {
    const { fields } = await start({ shells });
    expect(fields.filter((field) => field.startsWith("arg=")).slice(-2)).toEqual([
      "arg=aaa",
      `arg=${expected}`,
    ]);
  });

  it("looks only at containers with the app's label", async () => {
    const { commands } = await start({});
    expect(commands.find((line) => line.startsWith("docker container ls"))).toContain(
      "--filter=label=io.pi-controller.app=wiki ",
    );
  });

  it("gives the run's environment to the shell, and not to Docker's client", async () => {
    const { fields } = await start({});
    expect(fields.filter((field) => field.includes("TERM="))).toEqual(["arg=--env=TERM=xterm"]);
  });

  it.each([
    [{ isAllowed: false }, "does not allow apps"],
    [{ containers: "" }, "Service web of app wiki is not running"],
    [{ shells: [] }, "has neither bash nor sh"],
  ])("is refused with %j", async (machine, message) => {
    await expect(start(machine)).rejects.toThrow(message);
  });

  it.each([
    { asRoot: true },
    { terminal: undefined },
    { program: { ...SPEC.program, service: "--privileged" } },
    { program: { ...SPEC.program, args: ["id"] } },
  ])("has no valid spec with %j", (change) => {
    expect(runSpecSchema.safeParse(SPEC).success).toBe(true);
    expect(runSpecSchema.safeParse({ ...SPEC, ...change }).success).toBe(false);
  });
});
