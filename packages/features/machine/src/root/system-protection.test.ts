import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RootAccess } from "@pi-controller/hosts";
import { type LocalFiles, localFiles } from "@pi-controller/hosts";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { protectSystem, systemProtection } from "./system-protection.ts";

const SETTINGS = "/boot/firmware/pi-controller.yaml";
const COMMAND_LINE = "/boot/firmware/cmdline.txt";
const INIT = "init=/usr/lib/pi-controller-read-only-root/init";
const PROBLEM = "/run/pi-controller-read-only-root";

describe("system partition protection", () => {
  let root: string;
  let files: LocalFiles;
  let access: RootAccess;
  /** Stands in for the program that applies the card's settings. */
  let takeSettings: () => Promise<void>;
  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), "pi-controller-protection-"));
    files = localFiles({ root });
    takeSettings = async () => {
      const isWanted = (await files.read(SETTINGS))?.includes("\nread-only-root: yes");
      await files.write(COMMAND_LINE, `root=/dev/sda2${isWanted ? ` ${INIT}` : ""}\n`, 0o644);
    };
    const run = async (program: string, args: readonly string[]) => {
      expect([program, ...args]).toEqual(["systemctl", "start", "pi-controller-card.service"]);
      await takeSettings();
      return { exitCode: 0, stdout: "", stderr: "" };
    };
    access = Object.assign(files, { simulated: true, run });
    await files.write("/usr/lib/pi-controller/read-only-root.sh", "", 0o755);
    await files.write(COMMAND_LINE, "root=/dev/sda2\n", 0o644);
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("is written to the card's file, and takes effect at the next boot", async () => {
    await files.write(SETTINGS, "name: pi-a\r\n#read-only-root: yes\r\n", 0o644);
    const off = { available: true, protected: false, afterRestart: false, problem: null };
    expect(await systemProtection(access)).toEqual(off);
    await protectSystem(access, true);
    expect(await files.read(SETTINGS)).toBe("name: pi-a\r\nread-only-root: yes\r\n");
    expect(await systemProtection(access)).toEqual({ ...off, afterRestart: true });
    await protectSystem(access, false);
    expect(await files.read(SETTINGS)).toBe("name: pi-a\r\nread-only-root: no\r\n");
    expect(await systemProtection(access)).toEqual(off);
  });

  it("reports whether it is active, or why not", async () => {
    await files.write(COMMAND_LINE, `root=/dev/sda2 ${INIT}`, 0o644);
    await files.write("/.pi-controller/system/usr", "", 0o644);
    await files.write("/.pi-controller/data/whole", "", 0o644);
    const on = { available: true, protected: true, afterRestart: true, problem: null };
    expect(await systemProtection(access)).toEqual(on);
    await files.write("/.pi-controller/data/writable", "", 0o644);
    expect(await systemProtection(access)).toEqual({ ...on, afterRestart: false });
    await files.remove("/.pi-controller");
    await files.write(PROBLEM, "the card is too small, or too full\n", 0o644);
    expect(await systemProtection(access)).toEqual({
      ...on,
      protected: false,
      problem: "the card is too small, or too full",
    });
    await protectSystem(access, false);
    expect(await systemProtection(access)).toMatchObject({ protected: false, afterRestart: false });
  });

  it("reports errors in the file, and refuses machines without a card", async () => {
    takeSettings = () =>
      files.write(
        "/boot/firmware/pi-controller-errors.txt",
        "pi-controller.yaml, line 1: read-only-root could not be set: cmdline.txt names another program\r\n",
        0o644,
      );
    await expect(protectSystem(access, true)).rejects.toThrow("cmdline.txt names another program");
    expect(await files.exists(SETTINGS)).toBe(false);
    await files.write(SETTINGS, "{name: pi-a}\n", 0o644);
    await expect(protectSystem(access, true)).rejects.toThrow("cmdline.txt names another program");
    expect(await files.read(SETTINGS)).toBe("{name: pi-a}\n");
    await files.write(SETTINGS, "n\0a\0", 0o644);
    await expect(protectSystem(access, true)).rejects.toThrow("not in UTF-8");
    await files.remove(COMMAND_LINE);
    expect((await systemProtection(access)).available).toBe(false);
    await expect(protectSystem(access, true)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });
});
