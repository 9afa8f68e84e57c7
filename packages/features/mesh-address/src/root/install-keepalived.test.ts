import type { ProgramResult } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { installKeepalived } from "./install-keepalived.ts";

/** @param results by program, or by apt's command */
function machine(results: Readonly<Record<string, Partial<ProgramResult>>>) {
  const commands: string[] = [];
  const run = async (program: string, args: readonly string[]): Promise<ProgramResult> => {
    const command = args.find((arg) => arg === "update" || arg === "install") ?? program;
    commands.push(command);
    return { exitCode: 0, stdout: "", stderr: "", ...results[command] };
  };
  return { commands, run };
}

it.each([
  [0, []],
  [127, ["update", "install"]],
])("runs apt only if keepalived is missing (exit code %i)", async (exitCode, expected) => {
  const access = machine({ keepalived: { exitCode } });
  await installKeepalived(access);
  expect(access.commands.slice(1)).toEqual(expected);
});

it("blames the network if an offline machine does not know the package", async () => {
  const offline = machine({
    keepalived: { exitCode: 127 },
    update: {
      stdout:
        "Err:1 http://deb.debian.org/debian trixie InRelease\n  Temporary failure resolving 'deb.debian.org'",
    },
    install: { exitCode: 100, stderr: "E: Unable to locate package keepalived" },
  });
  await expect(installKeepalived(offline)).rejects.toThrow(
    /^keepalived could not be installed: .*Check the network/,
  );
});
