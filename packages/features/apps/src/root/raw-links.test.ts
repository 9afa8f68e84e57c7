import { mkdirSync, readlinkSync, symlinkSync } from "node:fs";
import { expect, it } from "vitest";
import { temporaryFolder } from "../testing/folder-data.ts";
import { findRawLinks, mendRawLinks } from "./raw-links.ts";

const TARGET = "caf\xe9";
const DAMAGED = "caf\uFFFD";

it("lists only the links whose targets are not UTF-8, outside the skipped folders", async () => {
  const root = temporaryFolder();
  for (const folder of ["album", "cache"]) {
    mkdirSync(`${root}/${folder}`);
    symlinkSync(Buffer.from(TARGET, "latin1"), `${root}/${folder}/raw`);
    symlinkSync("café", `${root}/${folder}/plain`);
  }
  expect(await findRawLinks([root], [`${root}/cache`], 1_000)).toEqual([
    { path: `${root}/album/raw`, target: TARGET },
  ]);
});

it("lists as many links as fit, instead of failing the backup", async () => {
  const root = temporaryFolder();
  for (const name of ["a", "b", "c"]) symlinkSync(Buffer.from(TARGET, "latin1"), `${root}/${name}`);
  const length = Buffer.byteLength(JSON.stringify({ path: `${root}/a`, target: TARGET })) + 1;
  expect(await findRawLinks([root], [], 2 * length)).toHaveLength(2);
});

it("leaves a listed link alone that had another target when restic saved it", async () => {
  const root = temporaryFolder();
  symlinkSync("tea", `${root}/link`);
  await mendRawLinks(root, [{ path: "/link", target: TARGET }]);
  expect(readlinkSync(`${root}/link`)).toBe("tea");
});

// The low bytes of the last one's first characters spell "../outside/".
it.each(["/../outside/link", "/door/link", "/\u012E\u012E\u012Foutside\u012Flink"])(
  "does not mend the link %s, which is outside the restored folder",
  async (path) => {
    const root = temporaryFolder();
    for (const folder of ["restored", "outside"]) mkdirSync(`${root}/${folder}`);
    symlinkSync(DAMAGED, `${root}/outside/link`);
    symlinkSync("../outside", `${root}/restored/door`);
    await mendRawLinks(`${root}/restored`, [{ path, target: TARGET }]);
    expect(readlinkSync(`${root}/outside/link`, "buffer")).toEqual(Buffer.from(DAMAGED));
  },
);
