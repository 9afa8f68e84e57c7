// Features: all
// Runs every command of pictl against a real node that must refuse it.
import { afterAll, beforeAll, expect, it } from "vitest";
import type { CommandLine, Place } from "../../support/exit-codes/command-lines.ts";
import {
  asAdmin,
  localLines,
  NO_RATE_LIMITS,
  onNode,
  succeed,
  wrongCodes,
} from "../../support/exit-codes/real-node.ts";
import { startMesh } from "../../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let peer: PeerProcess;
let admin: Place;

beforeAll(async () => {
  [peer] = await startMesh(cleanup, 1, { flags: NO_RATE_LIMITS });
  admin = asAdmin(peer, cleanup);
});

/** A login that may only list the nodes, so that commands get past the lookup of a node's name. */
async function weakLogin(name: string): Promise<Place> {
  const scope = [{ verbs: ["list"], resources: ["nodes"] }];
  const { body } = await peer.send("POST", "/api/v2/api-tokens", {
    name,
    scope,
    expiresInDays: 1,
    password: peer.access.password,
  });
  expect(body).toHaveProperty("token");
  return { ...admin, env: { ...admin.env, PICTL_TOKEN: (body as { readonly token: string }).token } };
}

function needsMoreRights({ procedure }: CommandLine): boolean {
  if (procedure === undefined) return true;
  const { right } = procedure;
  return (
    typeof right === "object" && !("verb" in right && right.verb === "list" && right.resource === "nodes")
  );
}

it("exits with 4 from every command that needs a right that the user lacks", async () => {
  const lines = localLines.filter(needsMoreRights).map((line) => onNode(line, "pi-a"));
  expect(
    await wrongCodes(lines, { situation: "no right", codes: [4], place: await weakLogin("weak") }),
  ).toEqual([]);
});

it("exits with 5 from every command for a node that does not exist", async () => {
  const lines = localLines.filter(({ args }) => args.includes("kitchen"));
  expect(await wrongCodes(lines, { situation: "no node", codes: [5], place: admin })).toEqual([]);
});

/** Whether the command names something other than a node. */
function namesObject({ args, procedure }: CommandLine): boolean {
  const names =
    procedure === undefined
      ? Number(/^\w[\w-]*( |$)/.test(args))
      : (procedure.http?.path.match(/\{/g) ?? []).length;
  return names > (/^(kitchen|boiler)/.test(args) ? 1 : 0);
}

it("exits with 5 from every command for an object that does not exist", async () => {
  const isCreating = ({ procedure }: CommandLine) => procedure?.saves?.isCreated === true;
  const lines = localLines
    .filter((line) => namesObject(line) && !isCreating(line))
    .map((line) => onNode(line, "pi-a"));
  expect(await wrongCodes(lines, { situation: "no object", codes: [5], place: admin })).toEqual([]);
});

it("exits with 4 from every command once the login has ended", async () => {
  const place = await weakLogin("ended");
  await succeed("account api-tokens revoke ended", admin);
  expect(await wrongCodes(localLines, { situation: "ended login", codes: [4], place })).toEqual([]);
});
