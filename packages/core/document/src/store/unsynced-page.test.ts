import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom, type UnsyncedPage, unsyncedPageFile } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { afterEach, describe, expect, it } from "vitest";
import { SimulatedDisk } from "../testing/simulated-disk.ts";
import { SimulatedFile } from "../testing/simulated-file.ts";

const folders: string[] = [];
function newPath(): string {
  const folder = mkdtempSync(join(tmpdir(), "unsynced-page-"));
  folders.push(folder);
  return join(folder, "page");
}
afterEach(() => {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
});

const textOf = async (page: UnsyncedPage) => Buffer.from(await page.read()).toString();

/** Contract tests for every page. `make` provides the page as successive processes of one machine see it. */
function describeContract(name: string, make: () => { next(): UnsyncedPage }): void {
  describe(`${name} as an UnsyncedPage`, () => {
    it("is empty when it is new", async () => {
      const page = make().next();
      expect(await textOf(page)).toBe("");
      await page.close();
    });

    it("returns the last write, even after a restart", async () => {
      const machine = make();
      const page = machine.next();
      await page.write(Buffer.from("first"));
      await page.sync();
      await page.write(Buffer.from("other"));
      expect(await textOf(page)).toBe("other");
      await page.close();
      const next = machine.next();
      expect(await textOf(next)).toBe("other");
      await next.close();
    });

    it("keeps the old tail when a shorter write overwrites it", async () => {
      const page = make().next();
      await page.write(Buffer.from("a long text"));
      await page.write(Buffer.from("A"));
      expect(await textOf(page)).toBe("A long text");
      await page.close();
    });

    it("does not share memory with the caller's buffers", async () => {
      const page = make().next();
      const bytes = Buffer.from("text");
      await page.write(bytes);
      bytes.fill("x");
      (await page.read()).fill(0);
      expect(await textOf(page)).toBe("text");
      await page.close();
    });

    it("can be closed at any time and used again", async () => {
      const page = make().next();
      await page.close();
      await page.write(Buffer.from("text"));
      await page.close();
      await page.close();
      expect(await textOf(page)).toBe("text");
      await page.close();
    });
  });
}

describeContract("A file", () => {
  const path = newPath();
  return { next: () => unsyncedPageFile({ path }) };
});
describeContract("A simulated file", () => {
  const disk = new SimulatedDisk({ clock: new VirtualClock(), random: seededRandom(1) });
  return { next: () => new SimulatedFile({ disk }, { name: "page" }) };
});

describe("the file of an unsynced page", () => {
  it("is readable only by its owner", async () => {
    const path = newPath();
    const page = unsyncedPageFile({ path });
    await page.write(Buffer.from("text"));
    await page.close();
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  it("rejects reads and writes if it cannot be opened", async () => {
    const page = unsyncedPageFile({ path: join(newPath(), "nowhere") });
    await expect(page.read()).rejects.toMatchObject({ code: "ENOENT" });
    await expect(page.write(Buffer.from("text"))).rejects.toMatchObject({ code: "ENOENT" });
    await page.close();
  });
});
