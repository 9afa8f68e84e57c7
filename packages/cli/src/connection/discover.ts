import { connect } from "node:net";
import { type Column, plainText, type Terminal, tableText, UsageError } from "@pi-controller/cli-kit";
import type { FoundPages } from "@pi-controller/mesh/browse-pages";
import { systemClock, systemRandom } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/** Long enough for a hundred nodes to answer. */
const LISTEN_MS = 2_000;
const CONNECT_WITHIN_MS = 300;

type Page = FoundPages["pages"][number];

const columns: readonly Column<Page>[] = [
  { title: "Mesh", of: ({ meshName }) => meshName ?? "(not set up yet)" },
  { title: "Node", of: ({ nodeName }) => nodeName },
  { title: "Address", of: ({ urls }) => urls[0] },
];

/** Discovers the nodes of all meshes on the local network. */
export async function findPages(): Promise<FoundPages> {
  const { browsePages } = await import("@pi-controller/mesh/browse-pages");
  const { pages, problems } = await browsePages(
    { clock: systemClock(), random: systemRandom() },
    { forMs: LISTEN_MS },
  );
  const sortKey = ({ meshName, nodeName }: Page) => `${meshName ?? "\uffff"}\n${nodeName}`;
  return { pages: pages.toSorted((one, other) => (sortKey(one) < sortKey(other) ? -1 : 1)), problems };
}

export function pageTable(pages: readonly Page[], width?: number): Promise<string> {
  return tableText(pages, columns, width);
}

/**
 * Picks the node to log in to if no address is given: this machine's own, or one that the user chooses from the network.
 *
 * @param find replaces the network in tests
 * @throws UsageError without a terminal to choose on; MeshError UNAVAILABLE when there is none
 */
export async function chooseAddress(
  ownPeer: string,
  terminal: Terminal,
  find: () => Promise<FoundPages> = findPages,
): Promise<string> {
  if (await answers(new URL(ownPeer))) return ownPeer;
  terminal.note("Looking for nodes on your network...\n");
  const { pages, problems } = await find();
  for (const problem of problems) terminal.note(`${plainText(problem)}\n`);
  const meshes = pages.filter(({ meshName }) => meshName !== null);
  if (meshes.length === 0) {
    const [unclaimed] = pages;
    if (unclaimed !== undefined) {
      throw new UsageError(`${unclaimed.nodeName} is not set up yet: open ${unclaimed.urls[0]} in a browser`);
    }
    const advice = "If you know the address of one: pictl login ADDRESS";
    throw new MeshError("UNAVAILABLE", `No nodes found on this network.\n${advice}`);
  }
  if (!terminal.isInteractive) {
    throw new UsageError(`Specify one of these nodes: pictl login ADDRESS\n${await pageTable(meshes)}`);
  }
  const numbered = [{ title: "", of: (page: Page) => meshes.indexOf(page) + 1 }, ...columns];
  terminal.note(await tableText(meshes, numbered, terminal.columns));
  const answer = (await terminal.ask("Which one? [1] ")).trim() || "1";
  const chosen = /^\d+$/.test(answer) ? meshes[Number(answer) - 1] : undefined;
  if (chosen?.urls[0] === undefined)
    throw new UsageError(`“${answer}” must be a number from 1 to ${meshes.length}`);
  return chosen.urls[0];
}

function answers({ hostname, port }: URL): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: hostname, port: Number(port), timeout: CONNECT_WITHIN_MS });
    socket.once("connect", () => resolve(true));
    for (const event of ["error", "timeout"]) socket.once(event, () => resolve(false));
    for (const event of ["connect", "timeout"]) socket.once(event, () => socket.destroy());
  });
}
