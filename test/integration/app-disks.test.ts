// Features: apps
// Apps on disks that fill up, go missing and lose power.
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
} from "node:fs";
import { dirname } from "node:path";
import { describe, expect, it } from "vitest";
import {
  abandonMissingParts,
  activate,
  checkActivation,
} from "../../packages/features/apps/src/root/activation.ts";
import { discard, keep, save, withScratch } from "../../packages/features/apps/src/root/kept.ts";
import { inspectMounts } from "../../packages/features/apps/src/root/mount-list.ts";
import { activationFile } from "../../packages/features/apps/src/root/places.ts";
import {
  acceptLoss,
  findDataProblem,
  noteMounts,
  noteUse,
  requireData,
} from "../../packages/features/apps/src/root/presence.ts";
import { scratchFor } from "../../packages/features/apps/src/root/stores.ts";
import { DiskSite, keptLabel } from "../../packages/features/apps/src/testing/disk-site.ts";
import { capabilities, skipWithout } from "../capabilities.ts";

const SAVED = keptLabel(1);
const UNDO = { kept: SAVED.id, setAside: keptLabel(2) };
const REDO = { kept: keptLabel(2).id, setAside: keptLabel(3) };
const FILES = ["./library/photo", "./config/settings", "db/rows"];
const withDisks = describe.skipIf(skipWithout(capabilities.mounts));

const remove = (path: string): void => rmSync(path, { recursive: true });
const readAll = (site: DiskSite): string => [...new Set(FILES.map((file) => site.read(file)))].join();

function writeAll(site: DiskSite, text: string): void {
  for (const file of FILES) site.write(file, text);
}

function allocate(site: DiskSite, path: string, size: string): void {
  site.write(path, "");
  execFileSync("fallocate", ["--length", size, site.pathOf(path)]);
}

/** An app that has run, with its library behind a link to a USB disk. */
async function photoApp(): Promise<{ site: DiskSite; usb: string }> {
  const site = new DiskSite();
  const usb = site.addDisk();
  site.link("./library", `${usb}/library`);
  for (const file of FILES) site.declare(dirname(file));
  writeAll(site, "old");
  await noteMounts(site);
  return { site, usb };
}

async function usesOf(site: DiskSite, source: string): Promise<string | undefined> {
  return (await inspectMounts(site)).find((mount) => mount.source === source)?.uses.join();
}

withDisks("the copy before a change", () => {
  it("leaves out a photo library", async () => {
    const site = new DiskSite();
    allocate(site, `${site.declare("./library")}/photos`, "300M");
    site.write("./library/Thumbs.db", "");
    expect((await save(site.data, SAVED)).bytes).toBeLessThan(1e6);
  });

  it("includes a large database", async () => {
    const site = new DiskSite();
    allocate(site, `${site.declare("db")}/17/main/PG_VERSION`, "300M");
    expect(await usesOf(site, "db")).toContain("rollback");
  });

  it("needs no room on the card for a volume on an SSD", async () => {
    const site = new DiskSite();
    site.addDisk(site.folder, 2);
    site.write("./compose.yaml", "");
    site.addDisk(`${site.root}/docker`);
    site.write(`${site.declare("db")}/rows`, "x".repeat(4e6));
    await save(site.data, SAVED);
    await activate(site.data, UNDO);
    expect(site.read("db/rows")).toHaveLength(4e6);
  });

  it("names a full disk before it stops the app", async () => {
    const { site, usb } = await photoApp();
    allocate(site, "./library/film", "40M");
    await expect(save(site.data, SAVED)).rejects.toThrow(`free disk space at ${usb}`);
    expect(site.stops).toBe(0);
  });

  it("is removed from a disk that was missing when it was discarded", async () => {
    const { site, usb } = await photoApp();
    await save(site.data, SAVED);
    const plugIn = site.unplug(usb);
    await discard(site.data, SAVED.id);
    plugIn();
    await withScratch(site.data, async () => {});
    expect(readdirSync(usb)).toEqual(["library"]);
  });
});

withDisks("a large folder at an absolute path", () => {
  it.each([
    ["waits for the owner's choice", false, ""],
    ["stays in the backups if it has grown there", true, "backup"],
  ])("%s", async (_title, hasGrown, uses) => {
    const site = new DiskSite();
    const source = site.declare(`${site.root}/films`);
    if (hasGrown) await noteMounts(site);
    allocate(site, `${source}/film`, "1100M");
    await noteMounts(site);
    expect(await usesOf(site, source)).toBe(uses);
  });
});

withDisks("replacing an app's data", { timeout: 300_000 }, () => {
  /** The copy is from before the library went to its own disk, so it has to be copied there. */
  async function migratedApp(): Promise<{ site: DiskSite }> {
    const site = new DiskSite();
    for (const file of FILES) site.declare(dirname(file));
    writeAll(site, "old");
    await save(site.data, SAVED);
    site.addDisk("./library");
    return { site };
  }

  it.each([
    ["renames", photoApp],
    ["copies", migratedApp],
  ])("loses nothing wherever it is interrupted while it %s", async (_how, create) => {
    for (let allowed = 0, isDone = false; !isDone; allowed++) {
      const { site } = await create();
      await save(site.data, SAVED);
      writeAll(site, "new");
      let left = allowed;
      site.onRun = () => {
        if (left-- <= 0) throw new Error("power cut");
      };
      await activate(site.data, UNDO).catch((error: unknown) => expect(String(error)).toContain("power cut"));
      isDone = left >= 0;
      site.onRun = () => {};
      await activate(site.data, UNDO);
      expect(readAll(site)).toBe("old");
      await activate(site.data, REDO);
      expect(readAll(site)).toBe("new");
    }
  });

  it.each([1, 2])("keeps the files that somebody saves after phase %i", async (done) => {
    const { site, usb } = await photoApp();
    await save(site.data, SAVED);
    const journal = activationFile(site.folder);
    site.onRun = () => {
      if (existsSync(journal) && (JSON.parse(site.read(journal)) as { done: number }).done === done)
        throw new Error("power cut");
    };
    await expect(activate(site.data, UNDO)).rejects.toThrow("power cut");
    site.onRun = () => {};
    for (const name of ["photo", "letter"]) site.write(`./library/${name}`, "meanwhile");
    await activate(site.data, UNDO);
    expect(readAll(site)).toBe("old");
    expect(execFileSync("grep", ["-rh", "meanwhile", usb], { encoding: "utf8" })).toBe(
      "meanwhile\n".repeat(2),
    );
  });

  it("does not follow a link that the app has put in the place of an inner mount", async () => {
    const { site, usb } = await photoApp();
    site.write(`${site.declare("./config/themes")}/dark`, "old");
    await save(site.data, SAVED);
    remove(site.pathOf("./config/themes"));
    site.write(`${site.link("./config/themes", `${usb}/private`)}/letter`, "mine");
    const uses = await usesOf(site, "./config/themes");
    await activate(site.data, UNDO);
    expect(readdirSync(`${usb}/private`)).toEqual(["letter"]);
    expect([uses, site.read("./config/themes/dark")]).toEqual(["", "old"]);
  });

  it("waits for a disk that went missing halfway", async () => {
    const { site, usb } = await photoApp();
    await save(site.data, SAVED);
    writeAll(site, "new");
    site.onRun = () => {
      if (!existsSync(site.pathOf("./library/photo"))) throw new Error("power cut");
    };
    await expect(activate(site.data, UNDO)).rejects.toThrow("power cut");
    site.onRun = () => {};
    const plugIn = site.unplug(usb);
    await expect(activate(site.data, UNDO)).rejects.toThrow("Mount it again");
    plugIn();
    await activate(site.data, UNDO);
    expect(readAll(site)).toBe("old");
  });

  it("rolls back the other mounts once the owner has given up a disk", async () => {
    const { site, usb } = await photoApp();
    await save(site.data, SAVED);
    writeAll(site, "new");
    site.unplug(usb);
    await expect(activate(site.data, UNDO)).rejects.toThrow("Mount its disk");
    await abandonMissingParts(site.data, SAVED.id);
    await activate(site.data, UNDO);
    expect(site.read("db/rows")).toBe("old");
  });

  it("keeps a linked library of which a backup has only the link", async () => {
    const { site } = await photoApp();
    cpSync(site.pathOf("."), `${site.data.kept}/${SAVED.id}/project`, { recursive: true });
    site.write(`${site.data.kept}/${SAVED.id}/summary.json`, JSON.stringify({ ...SAVED, bytes: 1 }));
    writeAll(site, "new");
    await activate(site.data, UNDO);
    expect([site.read("./config/settings"), site.read("./library/photo")]).toEqual(["old", "new"]);
  });

  it("brings back the link to a library that was left out", async () => {
    const { site, usb } = await photoApp();
    site.installed.choices["./library"] = [];
    await save(site.data, SAVED);
    rmSync(site.pathOf("./library"));
    await activate(site.data, UNDO);
    expect(readlinkSync(site.pathOf("./library"))).toBe(`${usb}/library`);
  });

  it("is refused while another container writes to a folder around it", async () => {
    const { site, usb } = await photoApp();
    await save(site.data, SAVED);
    site.others.push({ name: "samba", app: null, isRunning: true, isReadOnly: false, path: usb });
    await expect(checkActivation(site.data, SAVED.id)).rejects.toThrow("Stop them first: samba");
  });

  it("refuses received data for a path that the app does not mount", async () => {
    const { site, usb } = await photoApp();
    site.write(`${usb}/private/letter`, "mine");
    await withScratch(site.data, async () => {
      const parts = [];
      for (const name of ["project", `host${usb}/private`])
        parts.push({ name, path: await scratchFor(site.data, name) });
      await keep(site.data, parts, SAVED);
    });
    await expect(activate(site.data, UNDO)).rejects.toMatchObject({ code: "DATA_LOSS" });
    expect(site.read(`${usb}/private/letter`)).toBe("mine");
  });
});

withDisks("an app", () => {
  const losses: Record<string, (site: DiskSite) => void> = {
    "its volume was removed": (site) => remove(dirname(site.pathOf("db"))),
    "its volume was removed and filled anew"(site) {
      remove(dirname(site.pathOf("db")));
      site.write("db/rows", "fresh");
    },
    "its folder was removed": (site) => remove(site.pathOf("./config")),
    "its folder was emptied": (site) => remove(site.pathOf("./library/photo")),
  };

  describe.each(Object.entries(losses))("after %s", (_title, lose) => {
    it("is held until the owner accepts the loss", async () => {
      const { site } = await photoApp();
      lose(site);
      await noteMounts(site);
      await expect(requireData(site)).rejects.toThrow("pictl apps restore");
      expect(await acceptLoss(site)).toHaveLength(1);
      await requireData(site);
    });

    it("is released by a restore, and held again if that is rolled back", async () => {
      const { site } = await photoApp();
      await save(site.data, SAVED);
      lose(site);
      await activate(site.data, UNDO);
      expect([readAll(site), await findDataProblem(site)]).toEqual(["old", undefined]);
      await activate(site.data, REDO);
      expect(await findDataProblem(site)).toMatchObject({ kind: "vanished" });
    });
  });

  it("is held until its disk returns, even if the card has files at that place", async () => {
    const { site, usb } = await photoApp();
    const plugIn = site.unplug(usb);
    site.write(`${usb}/library/stray`, "");
    await expect(requireData(site)).rejects.toThrow(`is missing from ${usb}`);
    plugIn();
    await requireData(site);
  });

  it("is held if a disk inside one of its mounts is missing", async () => {
    const { site } = await photoApp();
    site.addDisk("./config/archive");
    await noteMounts(site);
    site.unplug("./config/archive");
    expect(await findDataProblem(site)).toMatchObject({ kind: "disk" });
  });

  it("can run without a linked disk that is gone for good", async () => {
    const { site, usb } = await photoApp();
    site.unplug(usb);
    await acceptLoss(site);
    await requireData(site);
    expect(readdirSync(site.pathOf("./library"))).toEqual([]);
  });

  it("is restarted if its disk was reconnected while it ran", async () => {
    const { site, usb } = await photoApp();
    mkdirSync(site.gate);
    await noteUse(site);
    site.write(`${site.addDisk(usb)}/library/photo`, "old");
    utimesSync(`${usb}/library/photo`, 0, 0);
    await expect(requireData(site)).rejects.toThrow("was reconnected");
    remove(site.gate);
    await requireData(site);
  });

  it("does not start for the first time on a disk of /etc/fstab that is not mounted", async () => {
    const site = new DiskSite();
    site.fstab = `# USB\nLABEL=data ${site.root}/my\\040disk/ ext4 nofail 0 2\n`;
    site.declare(`${site.root}/my disk/photos`);
    await expect(requireData(site)).rejects.toThrow("nothing is mounted there");
  });

  it("runs after the owner has moved a folder to a disk and linked it", async () => {
    const { site, usb } = await photoApp();
    cpSync(site.pathOf("./config"), `${usb}/config`, { recursive: true });
    renameSync(site.pathOf("./config"), `${site.root}/old`);
    site.link("./config", `${usb}/config`);
    expect(await findDataProblem(site)).toBeUndefined();
  });

  it("is held if Docker has recreated a folder, and the app has filled it anew", async () => {
    const { site, usb } = await photoApp();
    const { birthtimeMs } = statSync(site.pathOf("./library"));
    // The kernel's clock for files ticks only every few milliseconds.
    for (
      let tries = 0;
      tries < 1_000 && statSync(site.pathOf("./library")).birthtimeMs === birthtimeMs;
      tries++
    ) {
      remove(`${usb}/library`);
      site.write(`${usb}/library/index`, "fresh");
    }
    expect(await findDataProblem(site)).toMatchObject({ kind: "vanished" });
  });

  it("still runs once the owner has given up a disk that only /etc/fstab knows", async () => {
    const site = new DiskSite();
    site.fstab = `LABEL=old ${site.root}/old ext4 nofail 0 2\n`;
    const source = site.declare(`${site.root}/old/photos`);
    expect(await acceptLoss(site)).toEqual([source]);
    await requireData(site);
  });

  it("still runs after a boot has cleared its RAM disk", async () => {
    const site = new DiskSite();
    site.fstab = `tmpfs ${site.addDisk(site.pathOf("./ram"))} tmpfs size=64m 0 0\n`;
    site.write(`${site.declare("./ram/clips")}/clip`, "");
    await noteMounts(site);
    remove(site.pathOf("./ram/clips"));
    expect(await findDataProblem(site)).toBeUndefined();
  });

  it.each([
    ["a folder that it only reads was built anew", true, (site: DiskSite) => site.write("./next/page", "")],
    [
      "its empty folder was cloned to a new card",
      false,
      (site: DiskSite) => utimesSync(site.pathOf("./next"), 0, 0),
    ],
  ])("still runs after %s", async (_title, isReadOnly, fill) => {
    const { site, usb } = await photoApp();
    const path = site.pathOf(site.declare("./library/site", isReadOnly));
    mkdirSync(path);
    await noteMounts(site);
    site.link("./next", `${usb}/next`);
    fill(site);
    renameSync(`${usb}/next`, path);
    expect(await findDataProblem(site)).toBeUndefined();
  });

  it("may empty its inbox", async () => {
    const site = new DiskSite();
    site.write(`${site.declare("./consume")}/scan`, "");
    await noteMounts(site);
    remove(site.pathOf("./consume/scan"));
    expect(await findDataProblem(site)).toBeUndefined();
  });
});
