import { deployApp, moveApp, restoreApp, undoApp, updateApp } from "../contract/index.ts";
import { AppMesh, idOf, WIKI, wikiFiles } from "./app-mesh.ts";
import type { Write } from "./app-world.ts";
import type { Scenario } from "./fault-sweep.ts";

const AT_C = { at: "c" };
/** The node that runs the app, the one that takes the request, and one that can only be the coordinator. */
const ALL = ["a", "b", "c"];

const withWiki = (seed: number) => AppMesh.withWiki({}, seed);

function isBackedUp(write: Write, _last: Write, { world }: AppMesh): boolean {
  return [...world.repositories.values()].flat().at(-1)?.data.includes(write) === true;
}

/** An update keeps all data, and going back drops what the new image has written. */
function update(tag: "2" | "broken"): Scenario {
  return {
    prepare: withWiki,
    begin: (mesh) => mesh.begin(deployApp, { ...WIKI, files: wikiFiles(tag) }, AT_C),
    nodes: ALL,
    needs: ({ image }) => image.name === "wiki:1",
    forbids: ({ image }, last) => image.isBroken || (last.image.name === "wiki:1" && image !== last.image),
  };
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  "a move": {
    prepare: withWiki,
    begin: (mesh) => mesh.begin(moveApp, { ...WIKI, node: idOf("b") }, AT_C),
    nodes: ALL,
    needs: ({ node }) => node === "a",
  },
  "a restore": {
    async prepare(seed) {
      const mesh = await withWiki(seed);
      await mesh.backUp();
      mesh.powerOff("a");
      return mesh;
    },
    begin: (mesh) => mesh.begin(restoreApp, { ...WIKI, node: idOf("b") }, AT_C),
    nodes: ["b", "c"],
    needs: isBackedUp,
  },
  "an update": update("2"),
  "a broken update": update("broken"),
  "an update of images": {
    async prepare(seed) {
      const mesh = await withWiki(seed);
      mesh.world.push("wiki:1");
      return mesh;
    },
    begin: (mesh) => mesh.begin(updateApp, WIKI, AT_C),
    nodes: ALL,
    needs: ({ image }, _last, { world }) => image === world.writes[0]?.image,
  },
  "an undo": {
    async prepare(seed) {
      const mesh = await withWiki(seed);
      await mesh.up({ files: wikiFiles("2") });
      return mesh;
    },
    begin: (mesh) => mesh.begin(undoApp, WIKI, AT_C),
    nodes: ALL,
    needs: ({ serial }) => serial === 0,
    forbids: ({ image }, last) => last.image.name === "wiki:1" && image !== last.image,
  },
};
