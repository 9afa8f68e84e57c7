import type { RootAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { runHooks } from "./hooks.ts";
import type { ContainerStatus, Hooks } from "./results.ts";

const ID = "3f9c01ab".repeat(8);
const EXITED = `Error response from daemon: container ${ID} is not running`;

function failuresOf(kind: Hooks[number]["kind"], stderr: string): Promise<string[]> {
  const access = {
    write: async () => {},
    remove: async () => {},
    run: async () => ({ exitCode: 1, stdout: "", stderr }),
  } as unknown as RootAccess;
  const hook = { command: ["flush"], environment: {}, privileged: false, user: "", working_dir: "" };
  const container = { id: ID, service: "db", isCommand: false } as ContainerStatus;
  return runHooks(access, { hooks: [{ service: "db", kind, hook }], kind }, [container]);
}

it.each([EXITED, `Error response from daemon: No such container: ${ID}`])(
  "skips the pre_stop hook of a container that has just ended: %s",
  async (stderr) => expect(await failuresOf("pre_stop", stderr)).toEqual([]),
);

it("reports a pre_stop hook that fails by itself", async () => {
  expect(await failuresOf("pre_stop", "mysql is not running")).toHaveLength(1);
});

it("reports the post_start hook of a container that has exited", async () => {
  expect(await failuresOf("post_start", EXITED)).toHaveLength(1);
});
