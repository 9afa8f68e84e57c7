import { describe, expect, it } from "vitest";
import type { RootAccess } from "../root-access.ts";
import { enableMemoryCgroup } from "./memory-cgroup.ts";

const PATH = "/boot/firmware/cmdline.txt";

/** @returns cmdline.txt after the memory cgroup was enabled on a Pi where it is off */
async function afterEnabling(content: string): Promise<string | undefined> {
  const files = new Map([
    ["/sys/fs/cgroup/cgroup.controllers", "cpu io pids\n"],
    ["/proc/cmdline", "cgroup_disable=memory root=/dev/sda2\n"],
    [PATH, content],
  ]);
  const access: Pick<RootAccess, "read" | "write"> = {
    read: async (path) => files.get(path),
    write: async (path, text) => void files.set(path, text),
  };
  await enableMemoryCgroup(access as RootAccess);
  return files.get(PATH);
}

describe("enabling the memory cgroup", () => {
  it.each([
    ["no line break", "root=/dev/sda2", "root=/dev/sda2 cgroup_enable=memory\n"],
    ["Windows line breaks", "root=/dev/sda2 \r\n", "root=/dev/sda2 cgroup_enable=memory\r\n"],
    [
      "a note on line 2",
      "root=/dev/sda2\n# was: quiet\n",
      "root=/dev/sda2 cgroup_enable=memory\n# was: quiet\n",
    ],
    [
      "the parameter on line 2",
      "root=/dev/sda2\ncgroup_enable=memory\n",
      "root=/dev/sda2 cgroup_enable=memory\ncgroup_enable=memory\n",
    ],
    ["the parameter on line 1", "cgroup_enable=memory root=/dev/sda2", "cgroup_enable=memory root=/dev/sda2"],
  ])("puts the parameter exactly once on line 1 of a file with %s", async (_what, before, after) => {
    expect(await afterEnabling(before)).toBe(after);
  });

  it("refuses a file whose first line is not a kernel command line", async () => {
    await expect(afterEnabling("This file has moved.\nroot=/dev/sda2\n")).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
    });
  });
});
