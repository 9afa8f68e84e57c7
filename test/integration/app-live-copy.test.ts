// Features: apps
// Changes real files during and between the two passes of a move.
import { execFileSync } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { DiskSite, keptLabel } from "../../packages/features/apps/src/testing/disk-site.ts";
import { copyLive } from "../../packages/features/apps/src/testing/live-copy.ts";
import { capabilities, skipWithout } from "../capabilities.ts";

const TOOLS = `
fill() { head -c $2 /dev/urandom > $1; }
poke() { printf x$2 | dd of=$1 bs=1 seek=$2 conv=notrunc status=none; }
mark() { python3 -c 'import os, sys; [os.setxattr(f, "user.a", b"1") for f in sys.argv[1:]]' "$@"; }
unmark() { python3 -c 'import os, sys; [os.removexattr(f, "user.a") for f in sys.argv[1:]]' "$@"; }
`;
const DESCRIBE = `{ find . -printf '%p %y %U:%G %m %Ts %l\\n' -type f -printf '%p %n %T@\\n' -exec cksum {} +
  find . ! -type l -exec python3 -c 'import os, sys; [print(ascii(f), os.listxattr(f)) for f in sys.argv[1:]]' {} +; } | sort`;

const shell = (cwd: string, script: string): string =>
  execFileSync("sh", ["-ec", TOOLS + script], { cwd, encoding: "latin1" });

function twoNodes(setUp: string) {
  const [from, to] = [new DiskSite(), new DiskSite()];
  const run = (script: string): void => void shell(from.pathOf("."), script);
  const arrived = `${to.data.kept}/${keptLabel(1).id}/project`;
  run(`mkdir -p a/b still; fill a/b/photo 2M; fill still/photo 2M; echo one > a/note; ${setUp}`);
  /** @returns the bytes that were sent while the app was down */
  async function move(change: string, firstPass = {}): Promise<number> {
    const between = (): void => {
      expect(from.stops).toBe(0);
      run(change);
    };
    const bytes = await copyLive(from.data, to.data, between, firstPass);
    expect(shell(arrived, DESCRIBE)).toBe(shell(from.pathOf("."), DESCRIBE));
    return bytes;
  }
  const afterListing = (script: string): void => {
    from.onRun = (program) => (program === "sync" ? run(script) : undefined);
  };
  return { from, to, afterListing, arrived, move, run };
}

describe.skipIf(skipWithout(capabilities.mounts))("a move", { timeout: 60_000 }, () => {
  it.each([
    ["deletions", "fill db 17M", "rm -r a/b db"],
    ["renames", "fill db 17M", "mv a z; mv db z/b/db; mv z/note a"],
    [
      "changes of type",
      "ln -s still l",
      "rm -r l a/b a/note; mkdir l a/note; echo > l/x; ln -s ../still a/b",
    ],
    ["hard links", "ln still/photo a/same; fill db 17M", "mv a z; ln z/note new; ln db z/db"],
    ["owners and modes", "fill db 17M", "chown 999:70 . a a/note db; chmod 4750 db a/b"],
    [
      "extended attributes",
      "fill db 17M; mark db a a/note still/photo",
      "unmark a a/note; mark a/b; poke db 5",
    ],
    ["a write that keeps the size and time", "touch -d @9 a/note", "echo two > a/note; touch -d @9 a/note"],
    ["a clock that went back", "touch -d '+9 years' a/note", "echo two > a/note; touch -d @1 a/note"],
    ["a database that grows", "fill db 17000001", "poke db 9000000; poke db 19000000"],
    [
      "a database that shrinks",
      "fill db 20M",
      "truncate -s 17000001 db; dd if=/dev/zero of=db bs=256k count=1 conv=notrunc status=none",
    ],
    ["odd names", "mkfifo pipe; touch -- -C 'x\\n' ' a\n b '", "echo > 'x\\n'; echo > ./-C"],
    [
      "nothing, with long and foreign names",
      "fill a/$(printf %0200d 1) 2M; ln a/0* b; fill a/é 2M; fill a/$(printf '\\351') 2M",
      "",
    ],
    ["nothing, with a sparse file", "fill thin 2M; truncate -s 9M thin", ""],
  ])("sends only the difference after %s", async (_name, setUp, change) => {
    expect(await twoNodes(setUp).move(change)).toBeLessThan(1e6);
  });

  it("drops an extended attribute that a large file has lost", async () => {
    expect(await twoNodes("fill db 17M; mark db").move("unmark db")).toBeGreaterThan(17e6);
  });

  it("keeps the holes of sparse files", async () => {
    const { arrived, move } = twoNodes("truncate -s 99M thin; fill db 17M; truncate -s 30M db");
    await move("poke thin 5000000; poke db 25000000");
    expect((statSync(`${arrived}/thin`).blocks + statSync(`${arrived}/db`).blocks) * 512).toBeLessThan(19e6);
  });

  it("copes with files that vanish during the first pass", async () => {
    const { afterListing, move } = twoNodes("fill db 17M");
    afterListing("rm -r a/b db; echo > a/b; echo two > a/note");
    expect(await move("")).toBeLessThan(1e6);
  });

  it.each([
    ["renamed", "mv a z", ""],
    ["renamed, with a link in its place", "mv a z; ln -s z a", ""],
    ["swapped for a similar one", "mv a z; mv ../twin a", "rm -r a; mv z a"],
    ["swapped for a link to a similar one", "mv a z; ln -s ../twin a", "rm a; mv z a"],
  ])("copies a folder that is %s during the first pass", async (_name, during, after) => {
    const { afterListing, move } = twoNodes("ln a/b/photo same");
    afterListing(`cp -a a ../twin; echo two > ../twin/note; touch -r a/note ../twin/note; ${during}`);
    expect(await move(after)).toBeLessThan(3e6);
  });

  it("fails if another container has begun to write to the data", async () => {
    const { from, to } = twoNodes("");
    const samba = { name: "samba", app: null, isRunning: true, isReadOnly: false, path: from.pathOf("./a") };
    await expect(copyLive(from.data, to.data, () => void from.others.push(samba))).rejects.toThrow("samba");
  });

  it("keeps nothing if the copy differs from the original", async () => {
    const { move, to } = twoNodes("");
    await expect(move(`rm ${to.folder}/scratch/*/first/a/note`)).rejects.toThrow("differs from the original");
    expect(readdirSync(to.folder)).toEqual(["project"]);
  });

  it("fails before the app stops if the destination's disk fills up", async () => {
    const { move, to } = twoNodes("fill db 17M");
    to.addDisk(".", 8);
    await expect(move("false")).rejects.toThrow("The transfer of the app's data failed");
  });
});

describe.skipIf(skipWithout(capabilities.mounts))("an interrupted move", { timeout: 120_000 }, () => {
  it.each([
    ["many files", "for n in $(seq 30); do fill a/$n 1M; done", "poke a/1 5"],
    ["a large file", "fill db 30M", "poke db 5"],
  ])("of %s copies everything when it is repeated", async (_name, setUp, change) => {
    const { move, run } = twoNodes(setUp);
    await expect(move("", { breaksAfter: 20e6 })).rejects.toThrow("transfer");
    run(change);
    expect(await move("")).toBeLessThan(1e6);
  });

  it("leaves nothing behind, and does not stop the app", async () => {
    const { from, move, to } = twoNodes("fill db 30M");
    await expect(move("", { breaksAfter: 20e6 })).rejects.toThrow("transfer");
    expect(readdirSync(to.folder)).toEqual(["project"]);
    expect(from.stops).toBe(0);
  });
});
